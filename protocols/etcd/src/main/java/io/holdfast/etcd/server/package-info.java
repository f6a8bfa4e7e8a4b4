/** Serves the gRPC API and the JSON gateway of etcd on one port, and turns their calls into commands. */
@NullMarked
package io.holdfast.etcd.server;

import org.jspecify.annotations.NullMarked;
