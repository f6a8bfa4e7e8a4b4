/** The acceptance test: the manual's recipes on the setup that it recommends for production. */
@NullMarked
package io.holdfast.acceptance.production;

import org.jspecify.annotations.NullMarked;
