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
 * Remembers the span with which the latest holder of each lock has asked for it, so that the span of a waiter can link
 * to it. Thread safe.
 *
 * <p>Only the leader has this knowledge, and only in its memory. So tracing adds nothing to the log, and a change of
 * the leader loses links, but nothing else.
 */
final class HolderTraces {
    /** About 2 MB. A hold that expires is not removed, so the oldest entry makes room for a new one. */
    private static final int MAX_LOCKS = 8_192;

    private static final Pattern TRACEPARENT = Pattern.compile("00-[0-9a-f]{32}-[0-9a-f]{16}-[0-9a-f]{2}");

    private record Span(LockName name, FencingToken token, String traceparent) {}

    // Guarded by itself.
    private final SequencedMap<String, Span> byName = new LinkedHashMap<>();

    static boolean isValid(String traceparent) {
        return !traceparent.isEmpty() && TRACEPARENT.matcher(traceparent).matches();
    }

    /**
     * {@return the span of a holder that a request will wait for} The grant that ends a wait does not name that holder.
     * This reads the state only if a lock of the request is known to be held.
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
