/** Decides who is served next, and who gets memory: see {@code docs/contributors/overload.md}. */
@NullMarked
package io.holdfast.server.overload;

import org.jspecify.annotations.NullMarked;
