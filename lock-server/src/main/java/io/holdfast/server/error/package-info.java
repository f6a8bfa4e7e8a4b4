/** Converts each failure of a request to an error of the public API. */
@NullMarked
package io.holdfast.server.error;

import org.jspecify.annotations.NullMarked;
