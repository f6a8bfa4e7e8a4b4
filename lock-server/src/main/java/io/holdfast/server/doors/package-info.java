/** Runs the front doors of other protocols: their ports, their clients, and the way of their commands to the leader. */
@NullMarked
package io.holdfast.server.doors;

import org.jspecify.annotations.NullMarked;
