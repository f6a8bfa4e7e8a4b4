package io.holdfast.core;

import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.history.ExpiringIdMap;
import io.holdfast.core.history.FinishedRequests;
import io.holdfast.core.history.RequestContent;
import io.holdfast.core.model.EndReason;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.FinishedRequest;
import io.holdfast.core.model.HoldMode;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.ReplayLevels;
import io.holdfast.core.model.RequestId;
import io.holdfast.core.model.RequestIdentity;
import io.holdfast.core.model.RequestedLock;
import io.holdfast.core.view.HoldView;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Remembers how each request ended and answers its retries, so that no request has two effects (invariant I6).
 *
 * <p>Requests of a session are found by number, all others by id. The static methods work on the list of requests that
 * one hold or waiter answers.
 */
final class RequestHistory {
    /** One hold or waiter answers at most this many requests at a time. */
    static final int MAX_OPEN_REQUESTS = 64;

    private final State state;

    RequestHistory(State state) {
        this.state = state;
    }

    static boolean contains(List<RequestIdentity> requests, RequestIdentity request) {
        for (RequestIdentity one : requests) {
            if (one.isSameAs(request)) {
                return true;
            }
        }
        return false;
    }

    /** Adds a request, and removes those whose answers the client has already received. */
    static List<RequestIdentity> add(
            List<RequestIdentity> requests, RequestIdentity added, LeaseState.@Nullable OfSession session) {
        return Stream.concat(requests.stream().filter(one -> !isAnswered(one, session)), Stream.of(added))
                .toList();
    }

    static List<RequestIdentity> remove(List<RequestIdentity> requests, RequestIdentity request) {
        return requests.stream().filter(one -> !one.isSameAs(request)).toList();
    }

    /** Whether the client has reported that it received the answer to this request. */
    static boolean isAnswered(RequestIdentity request, LeaseState.@Nullable OfSession session) {
        return session != null
                && request instanceof RequestIdentity.Numbered numbered
                && session.answers.isForgotten(numbered.number());
    }

    /** Remembers how a request ended: a numbered request in its session, any other in the store. */
    void remember(@Nullable LeaseState lease, RequestIdentity request, FinishedRequest finished) {
        switch (request) {
            case RequestIdentity.Identified one ->
                state.finished.of(one, state.featureLevel()).remember(one.id(), finished, state.clockNanos());
            case RequestIdentity.Numbered one -> {
                if (lease instanceof LeaseState.OfSession session) {
                    session.answers.remember(one.number(), finished);
                    state.dirty.changed(session);
                }
            }
        }
    }

    /** Remembers how a command ended, together with what it asked for. */
    void remember(@Nullable LeaseState lease, Command command, RequestIdentity request, FinishedRequest finished) {
        int content = state.featureLevel() < ReplayLevels.REQUEST_CONTENTS ? 0 : RequestContent.hash(command);
        remember(lease, request, new FinishedRequest(finished.answer(), finished.token(), content));
    }

    /** Whether an answer belongs to a request that had the same id but asked for something else. */
    static boolean isOfOtherRequest(FinishedRequest finished, Command command) {
        return finished.content() != 0 && finished.content() != RequestContent.hash(command);
    }

    /** Whether the owner holds or waits for one of the command's locks with its id, but has asked for other terms. */
    boolean isIdInUse(Command.Once command) {
        if (command instanceof Command.GiveUp || command instanceof Command.GiveUpAll) {
            return false; // they have the id of their acquire
        }
        RequestIdentity request = command.request();
        for (LockName name : command.names()) {
            Lock lock = state.lock(name);
            Hold hold = lock == null ? null : lock.holders.of(command.owner());
            if (hold != null && contains(hold.requests, request)) {
                return !asksFor(command, hold.terms.mode(), hold.lease);
            }
            if (hold != null && hold.set != null && contains(hold.set.requests, request)) {
                return !(command instanceof Command.AcquireAll all
                        && hasTtl(hold.lease, all.ttlNanos())
                        && hold.set.wasGrantedAs(all.locks()));
            }
            QueuedWaiter waiter = lock == null ? null : lock.queue.of(command.owner());
            if (waiter != null && contains(waiter.requests, request)) {
                return !asksFor(command, waiter);
            }
        }
        return false;
    }

    private boolean asksFor(Command.Once command, HoldMode mode, LeaseState lease) {
        return switch (command) {
            case Command.Acquire it -> it.terms().mode().equals(mode) && hasTtl(lease, it.ttlNanos());
            case Command.Convert it -> it.mode().equals(mode);
            default -> false;
        };
    }

    private boolean asksFor(Command.Once command, QueuedWaiter waiter) {
        return switch (command) {
            case Command.Acquire it ->
                waiter.matches(List.of(new RequestedLock(it.name(), it.terms())))
                        && hasTtl(waiter.lease, it.ttlNanos());
            case Command.AcquireAll it -> waiter.matches(it.locks()) && hasTtl(waiter.lease, it.ttlNanos());
            default -> false;
        };
    }

    /** The requests of a session have no TTL of their own. Only feature level 9 compares the TTL of other requests. */
    private boolean hasTtl(LeaseState lease, long ttlNanos) {
        return state.featureLevel() >= ReplayLevels.LONGER_TTL_STAYS
                || lease instanceof LeaseState.OfSession
                || lease.ttlNanos() == ttlNanos;
    }

    /** Remembers an answer without a token, and returns the outcome that goes with it. */
    Outcome finish(
            @Nullable LeaseState lease, RequestIdentity request, FinishedRequest.Answer answer, Outcome outcome) {
        remember(lease, request, FinishedRequest.of(answer));
        return outcome;
    }

    /**
     * Finds the answer to a request that has finished, and forgets the answers that the client of the session has
     * received.
     *
     * @return empty if the request is new or still waiting
     */
    Optional<Outcome> answerRetry(Command.Once command, LeaseState.@Nullable OfSession session) {
        if (session != null && command.request() instanceof RequestIdentity.Numbered numbered) {
            if (isAnswered(numbered, session)) {
                return Optional.of(new Outcome.AlreadyAnswered());
            }
            if (session.answers.forgetUpTo(numbered.seenUpTo())) {
                state.dirty.changed(session);
            }
        }
        return find(command, session);
    }

    /** Finds the answer to a request that has finished. Changes nothing. */
    Optional<Outcome> find(Command.Once command, LeaseState.@Nullable OfSession session) {
        Optional<FinishedRequest> finished = switch (command.request()) {
            case RequestIdentity.Identified identified -> state.finished.find(identified.id());
            // Only sessions number their requests. The API server refuses a number from any other owner.
            case RequestIdentity.Numbered numbered ->
                session == null ? Optional.empty() : session.answers.find(numbered.number());
        };
        return finished.map(it -> {
            if (isOfOtherRequest(it, command)) {
                return new Outcome.OtherRequest();
            }
            Lock lock = state.lock(command.name());
            return outcomeOf(it, command.name(), lock, lock == null ? null : lock.holders.of(command.owner()));
        });
    }

    /**
     * Converts a remembered answer into an outcome, with the current holder of the lock.
     *
     * @param lock the lock, if it exists now
     * @param hold the current hold of the owner that sent the request, if it has one
     */
    Outcome outcomeOf(FinishedRequest finished, LockName name, @Nullable Lock lock, @Nullable Hold hold) {
        long clockNanos = state.clockNanos();
        long token = finished.token();
        Optional<HoldView> holder = lock == null ? Optional.empty() : lock.holder(clockNanos);
        return switch (finished.answer()) {
            case WAS_RELEASED -> new Outcome.Ended(EndReason.RELEASED, finished.knownToken());
            case HAS_EXPIRED -> new Outcome.Ended(EndReason.EXPIRED, finished.knownToken());
            case TIMED_OUT -> new Outcome.Ended(EndReason.TIMED_OUT, finished.knownToken());
            case GAVE_UP -> new Outcome.Ended(EndReason.GAVE_UP, finished.knownToken());
            case HELD -> new Outcome.Held(holder);
            case OWNER_BUSY -> new Outcome.OwnerBusy(holder);
            case RELEASED -> new Outcome.Released(new FencingToken(token));
            case NOT_HELD -> new Outcome.NotHeld(holder);
            case WAS_CONVERTED -> new Outcome.Ended(EndReason.CONVERTED, finished.knownToken());
            case OTHER_MODE -> new Outcome.OtherMode(holder);
            case NOT_ALONE -> new Outcome.NotAlone(lock == null ? 0 : lock.holders.size());
            case OTHER_KIND -> new Outcome.OtherKind(name, lock == null ? 0 : lock.capacity);
            case PART_OF_SET -> new Outcome.PartOfSet(name);
            case FEWER_PERMITS -> new Outcome.FewerPermits(hold == null ? 0 : hold.permits());
            case PERMITS_RELEASED -> new Outcome.PermitsReleased(new FencingToken(token), viewIfSame(hold, token));
            case WAS_HANDED_OFF -> new Outcome.Ended(EndReason.HANDED_OFF, finished.knownToken());
            case WAS_REVOKED -> new Outcome.Ended(EndReason.REVOKED, finished.knownToken());
            case HANDED_OFF -> new Outcome.HandedOff(new FencingToken(token));
            case NO_SUCH_TARGET -> new Outcome.NoSuchTarget();
            case TARGET_BUSY -> new Outcome.TargetBusy();
            case REVOKED -> revoked(lock, token);
            case DEADLOCK -> new Outcome.Deadlock(List.of());
            // The id belongs to a request of another kind. No client uses one id for both.
            case LIMIT_SET, EXECUTED -> new Outcome.AlreadyAnswered();
            case PROCLAIMED -> new Outcome.Proclaimed(new FencingToken(token), viewIfSame(hold, token));
        };
    }

    /** While the hold still exists, the answer shows how much of its grace period is left. */
    private Outcome revoked(@Nullable Lock lock, long token) {
        Hold hold = lock == null ? null : lock.holders.of(new FencingToken(token));
        return hold == null
                ? new Outcome.Revoked(new FencingToken(token))
                : new Outcome.Revoking(hold.view(state.clockNanos()));
    }

    /** The hold, if it is still the one that the answer was about. */
    private Optional<HoldView> viewIfSame(@Nullable Hold hold, long token) {
        return Optional.ofNullable(hold)
                .filter(it -> it.token().value() == token)
                .map(it -> it.view(state.clockNanos()));
    }

    /**
     * Refuses a longer list of requests for a hold or waiter if it exceeds a limit.
     *
     * @param what describes the list in the refusal
     */
    Optional<Outcome> refusalOfRequests(
            String principal, List<RequestIdentity> before, List<RequestIdentity> after, String what) {
        if (after.size() > MAX_OPEN_REQUESTS) {
            return Optional.of(new Outcome.LimitReached(what, MAX_OPEN_REQUESTS));
        }
        return after.size() > before.size() ? state.room.refusalIfReserveIsUsed(principal) : Optional.empty();
    }

    /** Refuses a request whose later duplicates could not be recognized, or for whose answer there is no memory. */
    Optional<Outcome> refusalToRemember(RequestIdentity request, LeaseState.@Nullable OfSession session) {
        return refusalToRemember(request, session, false, false);
    }

    /**
     * Does the same for a request that can free memory.
     *
     * @param endsHold whether the request ends a hold, which frees more memory than its answer needs
     * @param isRepeatable whether it names the token and no number of permits, so that a copy has no further effect
     */
    Optional<Outcome> refusalToRemember(
            RequestIdentity request, LeaseState.@Nullable OfSession session, boolean endsHold, boolean isRepeatable) {
        if (request instanceof RequestIdentity.Identified one
                && FinishedRequests.isUndated(one, state.featureLevel())) {
            return endsHold && isRepeatable ? Optional.empty() : refusalOfUndated(one, endsHold);
        }
        // One answer for each session is always possible.
        boolean isFurtherAnswer =
                request instanceof RequestIdentity.Numbered && session != null && session.answers.size() > 0;
        Optional<Outcome> refusal = refusalOfUnrecognizable(request, session);
        return refusal.isEmpty() && isFurtherAnswer && !endsHold
                ? state.room.refusalIfReserveIsUsed(LeaseTable.principalOf(session, ""))
                : refusal;
    }

    /** If an answer was forgotten early, any request without an issue time could be its retry. */
    private Optional<Outcome> refusalOfUndated(RequestIdentity.Identified request, boolean endsHold) {
        ExpiringIdMap<RequestId, FinishedRequest> memory = state.finished.of(request, state.featureLevel());
        int max = state.finished.maxUndated();
        return memory.coversWindow(state.clockNanos()) && (endsHold || memory.size() < max)
                ? Optional.empty()
                : Optional.of(new Outcome.LimitReached("requests without tag.issued_at in one minute", max));
    }

    private Optional<Outcome> refusalOfUnrecognizable(RequestIdentity request, LeaseState.@Nullable OfSession session) {
        int max = state.limits.openRequestsPerSession();
        return switch (request) {
            case RequestIdentity.Identified one ->
                state.finished.of(one, state.featureLevel()).covers(one.issuedAtNanos(), state.clockNanos())
                        ? Optional.empty()
                        : Optional.of(new Outcome.TooLate());
            case RequestIdentity.Numbered one ->
                session == null
                        ? Optional.of(new Outcome.NoSuchSession())
                        : session.answers.size() < max
                                ? Optional.empty()
                                : Optional.of(new Outcome.LimitReached("unacknowledged responses per session", max));
        };
    }
}
