/** The results as tables, JSON and plots. */
@NullMarked
package io.holdfast.bench.report;

import org.jspecify.annotations.NullMarked;
