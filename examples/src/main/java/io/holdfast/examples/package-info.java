/**
 * Programs that use locks, one in each package below, and their settings. The package {@code stage} runs them in
 * stories with faults.
 */
@NullMarked
package io.holdfast.examples;

import org.jspecify.annotations.NullMarked;
