/** Calculates the period to which a start of a job belongs, so that nodes need not evaluate schedules or time zones. */
@NullMarked
package io.holdfast.cli.schedule;

import org.jspecify.annotations.NullMarked;
