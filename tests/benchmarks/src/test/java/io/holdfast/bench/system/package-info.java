@NullMarked
package io.holdfast.bench.system;

import org.jspecify.annotations.NullMarked;
