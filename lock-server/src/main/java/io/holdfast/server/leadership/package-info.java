/** Decides which member can become the leader, and when a member with a priority asks for it. */
@NullMarked
package io.holdfast.server.leadership;

import org.jspecify.annotations.NullMarked;
