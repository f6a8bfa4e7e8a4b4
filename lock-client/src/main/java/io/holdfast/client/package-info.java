/**
 * The Java client. Start with {@link io.holdfast.client.HoldfastClient}, which takes a lock like this:
 *
 * <pre>{@code
 * try (HeldLock lock = client.tryLock("orders/42", Duration.ofSeconds(5))) {
 *     if (lock != null) {
 *         write(order, lock.token());
 *     }
 * }
 * }</pre>
 *
 * <p>Most programs need only these types:
 *
 * <ul>
 *   <li>{@link io.holdfast.client.HoldfastClient} is the connection to the cluster, one for each process.
 *   <li>{@link io.holdfast.client.ClientBuilder} sets its addresses, TLS and access token.
 *   <li>{@link io.holdfast.client.LockRequest} names a lock, its TTL, and how long to wait for it.
 *   <li>{@link io.holdfast.client.HeldLock} is a lock that is held and renewed, with its token.
 *   <li>{@link io.holdfast.client.HoldfastLock} is the same as a reentrant {@link java.util.concurrent.locks.Lock}.
 *   <li>{@link io.holdfast.client.Locks} has locks for transactions, read and write locks, semaphores and sets.
 *   <li>{@link io.holdfast.client.RenewalTerms} ends the lock of a worker that hangs.
 *   <li>{@link io.holdfast.client.Election} chooses one leader among processes.
 *   <li>{@link io.holdfast.client.HoldfastException} has all errors as nested classes.
 *   <li>{@link io.holdfast.guard.FencedUpdate} lets a database refuse the write of an earlier holder.
 * </ul>
 *
 * <p>The other types are for sessions, watches, leases that you renew yourself, and the administration of a cluster.
 *
 * <p>A process can lose a lock without noticing it, for example if it is frozen for longer than its lease. Therefore
 * pass the token to each resource that the lock protects. The resource must refuse a token that is lower than the
 * highest one it has seen; the package {@code io.holdfast.guard} does that.
 *
 * <p>Subpackages of {@code io.holdfast.client.internal} are not part of the API, and can change with each version.
 */
@NullMarked
package io.holdfast.client;

import org.jspecify.annotations.NullMarked;
