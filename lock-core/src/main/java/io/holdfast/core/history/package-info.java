/** Bounded histories of events, finished requests and labels. */
@NullMarked
package io.holdfast.core.history;

import org.jspecify.annotations.NullMarked;
