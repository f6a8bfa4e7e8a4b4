/** What a node offers to a port for another protocol, and what such a port implements. */
@NullMarked
package io.holdfast.port;

import org.jspecify.annotations.NullMarked;
