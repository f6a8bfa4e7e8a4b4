/** Lets one client use two limits of a port at a time, and checks that the quiet clients of all ports are served. */
@NullMarked
package io.holdfast.jepsen.neighbour;

import org.jspecify.annotations.NullMarked;
