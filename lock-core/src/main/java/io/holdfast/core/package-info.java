/**
 * The lock table: applies log entries and returns outcomes and events. Pure code: no clock, thread, I/O or random
 * numbers.
 */
@NullMarked
package io.holdfast.core;

import org.jspecify.annotations.NullMarked;
