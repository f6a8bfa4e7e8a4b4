/** The results as tables or as JSON. */
@NullMarked
package io.holdfast.bench.report;

import org.jspecify.annotations.NullMarked;
