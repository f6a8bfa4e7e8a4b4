/**
 * The Redis protocol on a port: requests, replies, subscriptions and transactions. It contains no rules about locks.
 */
@NullMarked
package io.holdfast.redis.server;

import org.jspecify.annotations.NullMarked;
