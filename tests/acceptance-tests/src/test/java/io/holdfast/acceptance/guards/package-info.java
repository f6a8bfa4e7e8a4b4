/** The rules that every storage guard keeps, each stated once and run with real libraries and databases. */
@NullMarked
package io.holdfast.acceptance.guards;

import org.jspecify.annotations.NullMarked;
