/** The data that Redis clients see: a deterministic keyspace whose keys expire by lease time, and its commands. */
@NullMarked
package io.holdfast.redis.keyspace;

import org.jspecify.annotations.NullMarked;
