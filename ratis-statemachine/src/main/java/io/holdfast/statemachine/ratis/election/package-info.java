/** Keeps elections possible where Ratis alone would leave a cluster without a leader. */
@NullMarked
package io.holdfast.statemachine.ratis.election;

import org.jspecify.annotations.NullMarked;
