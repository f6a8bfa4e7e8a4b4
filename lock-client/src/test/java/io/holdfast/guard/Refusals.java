package io.holdfast.guard;

import java.util.Optional;
import java.util.OptionalLong;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;

/** Tells how a guarded write has ended. */
final class Refusals {
    private Refusals() {}

    /** The fields of a {@link StaleTokenException}. */
    record Stale(String resource, long token, OptionalLong newest) {}

    static Optional<Stale> refusalOf(ThrowingCallable write) {
        try {
            write.call();
            return Optional.empty();
        } catch (StaleTokenException e) {
            return Optional.of(new Stale(e.resource(), e.token(), e.newest()));
        } catch (RuntimeException e) {
            throw e;
        } catch (Throwable e) {
            throw new IllegalStateException(e);
        }
    }

    static boolean isAccepted(ThrowingCallable write) {
        return refusalOf(write).isEmpty();
    }
}
