/** The replicated state of the Redis keyspace and its snapshot records: keys, scripts, waiters and settings. */
@NullMarked
package io.holdfast.redis.keyspace.store;

import org.jspecify.annotations.NullMarked;
