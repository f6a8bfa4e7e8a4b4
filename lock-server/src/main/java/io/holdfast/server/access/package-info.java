/** Decides who can do what: principals, the permissions that each request needs, and the audit log. */
@NullMarked
package io.holdfast.server.access;

import org.jspecify.annotations.NullMarked;
