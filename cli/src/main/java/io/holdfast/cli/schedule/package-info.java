/** Calculates the period to which a start of a job belongs, so that nodes need no calendar. */
@NullMarked
package io.holdfast.cli.schedule;

import org.jspecify.annotations.NullMarked;
