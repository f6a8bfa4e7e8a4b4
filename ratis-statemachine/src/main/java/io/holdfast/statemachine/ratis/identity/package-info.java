/** The id of the cluster to which this node belongs, and whether it has enough of its log to vote. */
@NullMarked
package io.holdfast.statemachine.ratis.identity;

import org.jspecify.annotations.NullMarked;
