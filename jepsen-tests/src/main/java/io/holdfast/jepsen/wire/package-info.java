/** Clients for the protocols of all ports that use no client library. */
@NullMarked
package io.holdfast.jepsen.wire;

import org.jspecify.annotations.NullMarked;
