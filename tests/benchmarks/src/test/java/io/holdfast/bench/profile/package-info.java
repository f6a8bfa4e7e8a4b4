@NullMarked
package io.holdfast.bench.profile;

import org.jspecify.annotations.NullMarked;
