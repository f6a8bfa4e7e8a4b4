package io.holdfast.core;

import io.holdfast.core.command.Outcome;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.Limits;
import io.holdfast.core.model.RequestIdentity;
import io.holdfast.core.model.SessionId;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The finished requests and ended sessions of the model, in plain lists. */
final class NaiveRequestHistory {
    /** A finished request. It belongs to a session, or to none if it has an id. */
    private record Done(@Nullable SessionId session, RequestIdentity request, Outcome answer, long at) {}

    /** The highest request number that the client of a session has confirmed. */
    private record Seen(SessionId session, long upTo) {}

    private final Limits limits;
    private final List<Done> done = new ArrayList<>();
    private final List<Seen> seen = new ArrayList<>();
    private final List<SessionId> ended = new ArrayList<>();
    private final List<Long> endedAt = new ArrayList<>();
    private long forgottenRequestsUpTo = -1;
    private long forgottenSessionsUpTo = -1;

    NaiveRequestHistory(Limits limits) {
        this.limits = limits;
    }

    void remember(LeaseOwner owner, RequestIdentity request, Outcome answer, long clock) {
        if (request instanceof RequestIdentity.Identified identified) {
            done.removeIf(it -> it.session == null && it.request.isSameAs(identified));
            done.add(new Done(null, identified, answer, clock));
            if (requestsById() > limits.finishedRequests()) {
                Done oldest = done.stream()
                        .filter(it -> it.session == null)
                        .findFirst()
                        .orElseThrow();
                done.remove(oldest);
                forgottenRequestsUpTo = oldest.at;
            }
        } else if (request instanceof RequestIdentity.Numbered numbered
                && owner instanceof LeaseOwner.OfSession session
                && numbered.number() > seenUpTo(session.session())) {
            done.removeIf(it -> session.session().equals(it.session) && it.request.isSameAs(request));
            done.add(new Done(session.session(), request, answer, clock));
        }
    }

    void sessionEnded(SessionId session, long clock) {
        ended.add(session);
        endedAt.add(clock);
        if (ended.size() > limits.finishedRequests()) {
            ended.remove(0);
            forgottenSessionsUpTo = endedAt.remove(0);
        }
    }

    /** The holds of the session have ended too by now. */
    void forget(SessionId session) {
        done.removeIf(it -> session.equals(it.session));
        seen.removeIf(it -> it.session.equals(session));
    }

    boolean hasEnded(SessionId session) {
        return ended.contains(session);
    }

    boolean reachesSession(long issuedAt, long clock) {
        return reaches(issuedAt, clock, forgottenSessionsUpTo);
    }

    private boolean reaches(long issuedAt, long clock, long forgottenUpTo) {
        return issuedAt <= clock && issuedAt >= clock - limits.dedupeWindowNanos() && issuedAt > forgottenUpTo;
    }

    void forgetOld(long clock) {
        done.removeIf(it -> it.session == null && it.at < clock - limits.dedupeWindowNanos());
        while (!ended.isEmpty() && endedAt.get(0) < clock - limits.dedupeWindowNanos()) {
            ended.remove(0);
            endedAt.remove(0);
        }
    }

    /** The client has confirmed these answers. */
    void confirm(SessionId session, long number) {
        seen.add(new Seen(session, number));
        done.removeIf(
                past -> session.equals(past.session) && ((RequestIdentity.Numbered) past.request).number() <= number);
    }

    long seenUpTo(SessionId session) {
        return seen.stream()
                .filter(it -> it.session.equals(session))
                .mapToLong(Seen::upTo)
                .max()
                .orElse(0);
    }

    Optional<Outcome> remembered(LeaseOwner owner, RequestIdentity request) {
        SessionId session = request instanceof RequestIdentity.Numbered && owner instanceof LeaseOwner.OfSession it
                ? it.session()
                : null;
        return done.stream()
                .filter(it -> Objects.equals(it.session, session) && it.request.isSameAs(request))
                .map(Done::answer)
                .findFirst();
    }

    Optional<Outcome> refusalToRemember(LeaseOwner owner, RequestIdentity request, long clock) {
        if (request instanceof RequestIdentity.Identified it) {
            return reaches(it.issuedAtNanos(), clock, forgottenRequestsUpTo)
                    ? Optional.empty()
                    : Optional.of(new Outcome.TooLate());
        }
        SessionId session = ((LeaseOwner.OfSession) owner).session();
        long open = done.stream().filter(it -> session.equals(it.session)).count();
        int most = limits.openRequestsPerSession();
        return open < most
                ? Optional.empty()
                : Optional.of(new Outcome.LimitReached("unacknowledged responses per session", most));
    }

    /** The number of requests remembered by id. */
    long requestsById() {
        return done.stream().filter(it -> it.session == null).count();
    }
}
