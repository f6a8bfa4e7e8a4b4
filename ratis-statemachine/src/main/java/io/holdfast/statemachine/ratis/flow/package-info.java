/** Decides when a leader sends what, and what the replies prove. It has no thread and no connection. */
@NullMarked
package io.holdfast.statemachine.ratis.flow;

import org.jspecify.annotations.NullMarked;
