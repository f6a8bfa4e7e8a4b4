/** A node in memory, on which the tests of the ports run. */
@NullMarked
package io.holdfast.support.port;

import org.jspecify.annotations.NullMarked;
