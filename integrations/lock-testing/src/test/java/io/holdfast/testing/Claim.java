package io.holdfast.testing;

import io.holdfast.client.Grant;
import io.holdfast.client.LeaseListener;
import io.holdfast.client.SessionListener;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.LockName;
import io.holdfast.core.view.TokenStatus;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/** Something that tells an application in a {@link ClientHistory} that it holds locks. */
final class Claim {
    /** What the application has, for reports: a lock, a set, a grant, a session. */
    final String kind;

    final ClientHistory.App app;
    final BooleanSupplier isHeld;
    final LongSupplier deadlineNanos;
    final Duration ttl;

    /** The holds that the application relies on while {@link #isHeld} is true. */
    final List<Part> parts = new ArrayList<>();

    /** Whether the client renews it, and must therefore report its loss. */
    boolean isRenewed;

    boolean isClosed;
    Runnable close = () -> {};
    Reports reports = new Reports();
    Optional<CompletableFuture<?>> lostFuture = Optional.empty();

    /**
     * One hold.
     *
     * @param receivedNanos when the application got it, by the clock of its process
     */
    record Part(String name, long token, long receivedNanos) {
        boolean isCurrent(InMemoryHoldfast holdfast) {
            return holdfast.read(table -> table.checkToken(new LockName(name), new FencingToken(token)))
                    instanceof TokenStatus.Current;
        }
    }

    /** Counts the losses that are reported to a listener. */
    static final class Reports implements LeaseListener, SessionListener {
        final List<String> losses = new ArrayList<>();

        @Override
        public void lost(Grant grant, String reason) {
            losses.add(reason);
        }

        @Override
        public void lost(String session, String reason) {
            losses.add(reason);
        }
    }

    Claim(String kind, ClientHistory.App app, BooleanSupplier isHeld, LongSupplier deadlineNanos, Duration ttl) {
        this.kind = kind;
        this.app = app;
        this.isHeld = isHeld;
        this.deadlineNanos = deadlineNanos;
        this.ttl = ttl;
    }

    @Override
    public String toString() {
        return kind + " of " + app + " "
                + parts.stream().map(it -> it.name + "#" + it.token).toList();
    }
}
