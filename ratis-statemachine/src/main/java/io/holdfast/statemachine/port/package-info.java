/** The ports on which nodes listen. */
@NullMarked
package io.holdfast.statemachine.port;

import org.jspecify.annotations.NullMarked;
