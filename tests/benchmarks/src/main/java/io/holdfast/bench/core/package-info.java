/** Microbenchmarks of what no network and no cluster is needed for. */
@NullMarked
package io.holdfast.bench.core;

import org.jspecify.annotations.NullMarked;
