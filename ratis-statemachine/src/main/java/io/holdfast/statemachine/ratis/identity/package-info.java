/** The id of the cluster to which this node belongs. */
@NullMarked
package io.holdfast.statemachine.ratis.identity;

import org.jspecify.annotations.NullMarked;
