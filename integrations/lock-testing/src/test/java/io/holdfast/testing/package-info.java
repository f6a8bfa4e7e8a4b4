/** Tests of the test kit. */
@NullMarked
package io.holdfast.testing;

import org.jspecify.annotations.NullMarked;
