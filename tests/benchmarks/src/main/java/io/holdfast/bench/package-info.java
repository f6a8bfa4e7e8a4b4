/** The {@code holdfast-bench} command: lock services side by side, and Holdfast's core alone. */
@NullMarked
package io.holdfast.bench;

import org.jspecify.annotations.NullMarked;
