/** The rules that every port keeps, each stated once and run with the real client of each protocol. */
@NullMarked
package io.holdfast.acceptance.ports;

import org.jspecify.annotations.NullMarked;
