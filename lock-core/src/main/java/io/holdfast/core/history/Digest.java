package io.holdfast.core.history;

import io.holdfast.core.command.Event;
import io.holdfast.core.command.LoggedEvent;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.FinishedRequest;
import io.holdfast.core.model.HoldMode;
import io.holdfast.core.model.HoldTerms;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.RequestId;
import io.holdfast.core.model.RequestIdentity;
import io.holdfast.core.model.SessionId;

/**
 * A 64-bit hash of the state, the same on every node and in every run. It detects accidental differences, not
 * manipulation.
 *
 * @see <a href="https://doi.org/10.1145/2714064.2660195">Steele, Lea, Flood: Fast splittable pseudorandom number
 *     generators</a>, the source of the mixing function
 */
public final class Digest {
    private long state = 0x9E37_79B9_7F4A_7C15L;

    public Digest add(long value) {
        state = mix(state ^ value) + 0x9E37_79B9_7F4A_7C15L;
        return this;
    }

    /** Distributes each input bit over the lower half of the result. */
    static long mix(long bits) {
        long z = bits * 0xBF58_476D_1CE4_E5B9L;
        z = (z ^ (z >>> 27)) * 0x94D0_49BB_1331_11EBL;
        return z ^ (z >>> 31);
    }

    public Digest add(String text) {
        add(text.length());
        for (int i = 0; i < text.length(); i++) {
            add(text.charAt(i));
        }
        return this;
    }

    public Digest add(LeaseOwner owner) {
        return switch (owner) {
            case LeaseOwner.OneShot one -> add(1).add(one.id());
            case LeaseOwner.OfSession one -> add(2).add(one.session());
        };
    }

    public Digest add(HoldTerms terms) {
        return add(terms.mode()).add(terms.value()).add(terms.lockDelayNanos());
    }

    private Digest add(HoldMode mode) {
        return switch (mode) {
            case HoldMode.Exclusive it -> add(1);
            case HoldMode.Shared it -> add(2);
            case HoldMode.Permits it -> add(3).add(it.permits()).add(it.capacity());
        };
    }

    public Digest add(SessionId session) {
        return add(session.high()).add(session.low());
    }

    public Digest add(RequestIdentity request) {
        return switch (request) {
            case RequestIdentity.Numbered one -> add(1).add(one.number());
            case RequestIdentity.Identified one -> add(2).add(one.id());
        };
    }

    public Digest add(RequestId id) {
        return add(id.high()).add(id.low());
    }

    public Digest add(FinishedRequest finished) {
        add(finished.answer().name()).add(finished.token());
        // Older versions have no content.
        return finished.content() == 0 ? this : add(finished.content());
    }

    public Digest add(LoggedEvent it) {
        add(it.ordinal()).add(it.logIndex()).add(it.leaseTimeNanos());
        // Below feature level 3 there is no wall time, and the digest must be equal to that of older versions.
        if (it.wallTimeMillis() != 0) {
            add(it.wallTimeMillis());
        }
        add(it.event().getClass().getSimpleName());
        return switch (it.event()) {
            case Event.Acquired e ->
                add(e.name(), e.owner(), e.label(), e.token()).add(e.mode()).add(e.value());
            case Event.ValueChanged e ->
                add(e.name(), e.owner(), e.label(), e.token()).add(e.value());
            case Event.Converted e ->
                add(e.name(), e.owner(), e.label(), e.token())
                        .add(e.before().value())
                        .add(e.mode());
            case Event.HandedOff e ->
                add(e.name(), e.from(), e.fromLabel(), e.before())
                        .add(e.name(), e.to(), e.toLabel(), e.token())
                        .add(e.mode())
                        .add(e.value());
            case Event.Revoking e ->
                add(e.name(), e.owner(), e.label(), e.token())
                        .add(e.deadlineNanos())
                        .add(e.reason())
                        .add(e.by());
            case Event.HoldEnded e ->
                add(e.name(), e.owner(), e.label(), e.token()).add(e.how().name());
            case Event.PermitsReleased e ->
                add(e.name(), e.owner(), e.label(), e.token()).add(e.permits()).add(e.left());
            case Event.Queued e ->
                add(e.name().value()).add(e.owner()).add(e.label()).add(e.mode());
            case Event.LeftQueue e ->
                add(e.name().value()).add(e.owner()).add(e.label()).add(e.how().name());
            case Event.SessionOpened e -> add(e.session()).add(e.label());
            case Event.SessionEnded e ->
                add(e.session()).add(e.label()).add(e.how().name());
        };
    }

    private Digest add(LockName name, LeaseOwner owner, String label, FencingToken token) {
        return add(name.value()).add(owner).add(label).add(token.value());
    }

    public long value() {
        return state;
    }
}
