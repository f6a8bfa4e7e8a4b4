/** The principals and their permissions, as a part of the replicated state. */
@NullMarked
package io.holdfast.server.grpc.principal;

import org.jspecify.annotations.NullMarked;
