/** The workloads, which are the same for every lock service. */
@NullMarked
package io.holdfast.bench.load;

import org.jspecify.annotations.NullMarked;
