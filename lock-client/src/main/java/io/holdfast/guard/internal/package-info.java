/** The transactions of the application, as guards and locks see them. Not part of the API. */
@NullMarked
package io.holdfast.guard.internal;

import org.jspecify.annotations.NullMarked;
