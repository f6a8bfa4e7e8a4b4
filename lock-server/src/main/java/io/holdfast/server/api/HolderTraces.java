package io.holdfast.server.api;

import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.RequestedLock;
import io.holdfast.core.view.HoldView;
import io.holdfast.core.view.TokenStatus;
import io.holdfast.server.proposer.ReplicatedStore;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.regex.Pattern;

/**
 * Remembers, for each lock, the tracing span of the request that acquired it last, so that the span of a waiter can
 * link to the span of the holder. Thread safe.
 *
 * <p>Only the leader keeps these spans, and only in memory. Tracing therefore adds nothing to the Raft log. After a
 * change of the leader, the links to earlier holders are missing, which has no other effect.
 */
final class HolderTraces {
    /**
     * The most locks whose span is kept, which takes about 2 MB. Beyond this limit, the oldest entry is dropped. That
     * is also how the entries of expired holds disappear, because an expiry does not remove them.
     */
    private static final int MAX_LOCKS = 8_192;

    private static final Pattern TRACEPARENT = Pattern.compile("00-[0-9a-f]{32}-[0-9a-f]{16}-[0-9a-f]{2}");

    private record Span(LockName name, FencingToken token, String traceparent) {}

    // Guarded by itself.
    private final SequencedMap<String, Span> byName = new LinkedHashMap<>();

    static boolean isValid(String traceparent) {
        return !traceparent.isEmpty() && TRACEPARENT.matcher(traceparent).matches();
    }

    /**
     * {@return the span of a holder that a request will have to wait for} The holder must be looked up before the wait,
     * because the grant that ends the wait does not name the previous holder. The lock table is read only if a span is
     * remembered for one of the requested locks.
     */
    Optional<String> ahead(Command.Once acquire, ReplicatedStore store) {
        List<LockName> names = acquire instanceof Command.AcquireAll all
                ? all.locks().stream().map(RequestedLock::name).toList()
                : List.of(acquire.name());
        List<Span> known = names.stream().flatMap(name -> find(name).stream()).toList();
        if (known.isEmpty()) {
            return Optional.empty();
        }
        return store.readStale(table -> known.stream()
                        .filter(it -> table.checkToken(it.name, it.token) instanceof TokenStatus.Current)
                        .findFirst()
                        .filter(_ -> table.wouldWait(acquire)))
                .value()
                .map(Span::traceparent);
    }

    /**
     * Remembers the span of a request if it was granted.
     *
     * @return the span of the holder that the outcome names
     */
    Optional<String> note(Outcome outcome, String traceparent) {
        Optional<HoldView> holder = Optional.empty();
        switch (outcome) {
            case Outcome.Granted it -> remember(it.hold(), traceparent);
            case Outcome.GrantedAll it -> it.holds().forEach(hold -> remember(hold, traceparent));
            case Outcome.Queued it -> holder = it.holder();
            case Outcome.Held it -> holder = it.holder();
            default -> {}
        }
        return holder.flatMap(hold -> find(hold.name()).filter(it -> it.token.equals(hold.token())))
                .map(Span::traceparent);
    }

    /** Forgets the holds that a release has ended. */
    void noteRelease(List<String> names, Outcome outcome) {
        if (outcome instanceof Outcome.Released released) {
            synchronized (byName) {
                for (String name : names) {
                    byName.computeIfPresent(name, (_, span) -> span.token.equals(released.token()) ? null : span);
                }
            }
        }
    }

    private Optional<Span> find(LockName name) {
        synchronized (byName) {
            return Optional.ofNullable(byName.get(name.value()));
        }
    }

    private void remember(HoldView hold, String traceparent) {
        synchronized (byName) {
            byName.putLast(hold.name().value(), new Span(hold.name(), hold.token(), traceparent));
            if (byName.size() > MAX_LOCKS) {
                byName.pollFirstEntry();
            }
        }
    }
}
