/** Times each feature through each interface, beside the best other lock service. */
@NullMarked
package io.holdfast.bench.features;

import org.jspecify.annotations.NullMarked;
