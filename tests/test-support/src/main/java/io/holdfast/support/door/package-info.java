/** A node in memory, on which the tests of the doors run. */
@NullMarked
package io.holdfast.support.door;

import org.jspecify.annotations.NullMarked;
