/**
 * Storage guards: with them, a resource refuses the late write of a client whose lease has expired.
 *
 * <p>Each remembers the newest fencing token that a resource has seen and refuses an older one, in the same step in
 * which it writes. They do not depend on the client: they take a bare token, or any
 * {@link io.holdfast.guard.FencingHold}. For SQL databases, begin with {@code LockedTransactions}, which takes the lock
 * and runs the transaction with one call. Use {@link io.holdfast.guard.FencedUpdate} for a table that has a column for
 * the token, {@link io.holdfast.guard.PostgresFence} for a transaction of PostgreSQL under a lock that you hold,
 * {@link io.holdfast.guard.RedisFence} for Redis, {@link io.holdfast.guard.FencedObject} for objects in a store like
 * S3, {@link io.holdfast.guard.FencingFilter} before an HTTP service, {@link io.holdfast.guard.FencedResource} for what
 * lives in memory.
 */
@NullMarked
package io.holdfast.guard;

import org.jspecify.annotations.NullMarked;
