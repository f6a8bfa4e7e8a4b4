/** Serves the connections of ZooKeeper clients: handshake, order of replies, watches and pings. */
@NullMarked
package io.holdfast.zookeeper.server;

import org.jspecify.annotations.NullMarked;
