/** Implements the methods of the public API, for the gRPC port and the HTTP port. */
@NullMarked
package io.holdfast.server.api;

import org.jspecify.annotations.NullMarked;
