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
 * <p>A process can lose a lock without noticing it, for example if it is frozen for longer than its lease. Therefore
 * pass the token to each resource that the lock protects. The resource must refuse a token that is lower than the
 * highest one it has seen; the package {@code io.holdfast.guard} does that.
 *
 * <p>Subpackages of {@code io.holdfast.client.internal} are not part of the API, and can change with each version.
 */
@NullMarked
package io.holdfast.client;

import org.jspecify.annotations.NullMarked;
