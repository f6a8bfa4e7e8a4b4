/** Converts requests of the public API to commands, and outcomes and views to responses. */
@NullMarked
package io.holdfast.server.api.convert;

import org.jspecify.annotations.NullMarked;
