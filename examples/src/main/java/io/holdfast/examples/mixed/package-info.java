/** Clients of five protocols that share one lock. */
@NullMarked
package io.holdfast.examples.mixed;

import org.jspecify.annotations.NullMarked;
