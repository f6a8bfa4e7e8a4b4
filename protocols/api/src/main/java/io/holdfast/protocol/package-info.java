/** The formats of credentials, which the node and the client must read in the same way. */
@NullMarked
package io.holdfast.protocol;

import org.jspecify.annotations.NullMarked;
