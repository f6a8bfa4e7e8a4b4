/** Finds the files of the checkout for tests. */
@NullMarked
package io.holdfast.support;

import org.jspecify.annotations.NullMarked;
