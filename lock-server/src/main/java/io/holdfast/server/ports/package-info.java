/** Runs the ports of other protocols: their listeners, their clients, and the way of their commands to the leader. */
@NullMarked
package io.holdfast.server.ports;

import org.jspecify.annotations.NullMarked;
