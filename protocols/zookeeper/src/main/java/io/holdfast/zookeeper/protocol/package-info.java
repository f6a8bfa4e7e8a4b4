/** The records of the ZooKeeper protocol. Each string has one character for each byte. */
@NullMarked
package io.holdfast.zookeeper.protocol;

import org.jspecify.annotations.NullMarked;
