/** Routes each request to the node that leads. */
@NullMarked
package io.holdfast.server.routing;

import org.jspecify.annotations.NullMarked;
