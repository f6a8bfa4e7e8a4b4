/** Limits what clients can use of a node: connections, buffers and requests per second. */
@NullMarked
package io.holdfast.server.net;

import org.jspecify.annotations.NullMarked;
