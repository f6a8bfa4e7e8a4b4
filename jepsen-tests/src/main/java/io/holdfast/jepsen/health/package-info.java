/** Records what nodes and {@code holdfast doctor} say about the health of a cluster, and what requests experience. */
@NullMarked
package io.holdfast.jepsen.health;

import org.jspecify.annotations.NullMarked;
