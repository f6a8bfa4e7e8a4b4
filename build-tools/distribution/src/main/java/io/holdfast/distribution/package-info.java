/** Builds the packages to install. */
@NullMarked
package io.holdfast.distribution;

import org.jspecify.annotations.NullMarked;
