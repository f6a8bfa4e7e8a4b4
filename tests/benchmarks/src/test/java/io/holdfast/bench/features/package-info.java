@NullMarked
package io.holdfast.bench.features;

import org.jspecify.annotations.NullMarked;
