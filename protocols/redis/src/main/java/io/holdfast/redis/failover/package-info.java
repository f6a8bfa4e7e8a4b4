/** Lets Redis clients find a working node: the replies of a Sentinel, of a Redis Cluster, and about replication. */
@NullMarked
package io.holdfast.redis.failover;

import org.jspecify.annotations.NullMarked;
