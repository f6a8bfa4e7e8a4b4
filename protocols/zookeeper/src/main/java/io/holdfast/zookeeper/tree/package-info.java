/** The data that ZooKeeper clients see: a deterministic tree with sessions, whose ephemeral nodes are locks. */
@NullMarked
package io.holdfast.zookeeper.tree;

import org.jspecify.annotations.NullMarked;
