package io.holdfast.core.history;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.LockTable;
import io.holdfast.core.command.Command;
import io.holdfast.core.model.Bounds;
import io.holdfast.core.model.HoldMode;
import io.holdfast.core.model.HoldTerms;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.Limit;
import io.holdfast.core.model.Limits;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.Position;
import io.holdfast.core.model.ReplayLevels;
import io.holdfast.core.model.RequestId;
import io.holdfast.core.model.RequestIdentity;
import io.holdfast.core.model.RequestedLock;
import io.holdfast.core.model.SessionId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/** States that differ in one value have different digests. Each pair of logs leads to two such states. */
class DigestTest {
    private static final long SECOND = 1_000_000_000;
    private static final LockName K = new LockName("k");
    private static final SessionId S = new SessionId(1, 1);
    private static final LeaseOwner A = new LeaseOwner.OneShot("A");
    private static final LeaseOwner OF_S = new LeaseOwner.OfSession(S);
    private static final List<Command> TICK = List.of();

    @TestFactory
    Stream<DynamicTest> digests_differ_if_states_differ_in() {
        return Stream.of(
                pair("lease time", List.of(), List.of(at(1, TICK))),
                pair("feature level", one(raise(2)), one(raise(3))),
                pair("name", one(acquire(A, "k", id(1))), one(acquire(A, "kk", id(1)))),
                pair("owner", one(acquire(A, "k", id(1))), one(acquire(new LeaseOwner.OneShot("B"), "k", id(1)))),
                pair("request of a hold", one(acquire(A, "k", id(1))), one(acquire(A, "k", id(2)))),
                pair("number of a hold", session(acquire(OF_S, "k", n(1))), session(acquire(OF_S, "k", n(2)))),
                pair(
                        "another request of a hold",
                        session(acquire(OF_S, "k", n(1)), acquire(OF_S, "k", n(2))),
                        session(acquire(OF_S, "k", n(1)), acquire(OF_S, "k", n(1)))),
                pair("label", one(acquire(A, "k", id(1), 0, "x")), one(acquire(A, "k", id(1), 0, "y"))),
                pair("TTL", one(acquire(A, "k", id(1)), renew(5)), one(acquire(A, "k", id(1)), renew(6))),
                pair(
                        "deadline of a lease",
                        List.of(at(0, List.of(acquire(A, "k", id(1)))), at(1, List.of(renew(0)))),
                        List.of(at(0, List.of(acquire(A, "k", id(1)))), at(1, TICK))),
                pair("wait deadline", queued(waiter("B", 1, 7, "")), queued(waiter("B", 1, 8, ""))),
                pair("request of a waiter", queued(waiter("B", 1, 7, "")), queued(waiter("B", 2, 7, ""))),
                pair("label of a waiter", queued(waiter("B", 1, 7, "")), queued(waiter("B", 1, 7, "y"))),
                pair(
                        "order of a queue",
                        queued(waiter("B", 1, 7, ""), waiter("C", 2, 7, "")),
                        queued(waiter("C", 2, 7, ""), waiter("B", 1, 7, ""))),
                pair("session", one(open(S, 10, "")), one(open(new SessionId(1, 2), 10, ""))),
                pair("TTL of a session", one(open(S, 10, "")), one(open(S, 11, ""))),
                pair("label of a session", one(open(S, 10, "")), one(open(S, 10, "x"))),
                pair("confirmed answers", session(giveUp(n(3, 0))), session(giveUp(n(3, 2)))),
                pair("the number of an unconfirmed answer", session(giveUp(n(2))), session(giveUp(n(3)))),
                pair("an unconfirmed answer", session(giveUp(n(2))), session(release(n(2)))),
                pair("a finished request", one(giveUp(id(1))), one(giveUp(id(2)))),
                pair("the answer to a finished request", one(giveUp(id(1))), one(release(id(1)))),
                pair(
                        "the finish time of a request",
                        List.of(at(1, List.of(giveUp(id(1)))), at(2, TICK)),
                        List.of(at(1, TICK), at(2, List.of(giveUp(id(1)))))),
                pair(
                        "the limit of the history",
                        List.of(at(1, List.of(giveUp(id(1)))), at(2, List.of(giveUp(id(2)))), at(3, TICK)),
                        List.of(at(1, TICK), at(2, List.of(giveUp(id(2)))), at(3, TICK))),
                pair(
                        "the session that ended",
                        one(open(S, 10, ""), new Command.CloseSession(S)),
                        one(open(new SessionId(1, 2), 10, ""), new Command.CloseSession(new SessionId(1, 2)))),
                pair(
                        "the last token",
                        session(acquire(OF_S, "k", n(1)), release(n(2, 1)), giveUp(n(3, 2))),
                        session(giveUp(n(1)), giveUp(n(2, 1)), giveUp(n(3, 2)))),
                pair(
                        "the last sequence number",
                        List.of(at(1, List.of(open(S, 10, ""), new Command.CloseSession(S))), at(99, TICK)),
                        List.of(at(1, TICK), at(99, TICK))));
    }

    @TestFactory
    Stream<DynamicTest> from_level_2_on_digests_also_differ_if_states_differ_in() {
        return Stream.of(
                pair("mode", raised(acquire("A", 1, HoldTerms.PLAIN)), raised(acquire("A", 1, HoldTerms.SHARED))),
                pair("permits", raised(acquire("A", 1, permits(1, 3))), raised(acquire("A", 1, permits(2, 3)))),
                pair("capacity", raised(acquire("A", 1, permits(1, 3))), raised(acquire("A", 1, permits(1, 2)))),
                pair(
                        "another shared hold",
                        raised(acquire("A", 1, HoldTerms.SHARED), acquire("B", 2, HoldTerms.SHARED)),
                        raised(acquire("A", 1, HoldTerms.SHARED), giveUp(id(2)))),
                pair(
                        "value",
                        raised(acquire("A", 1, HoldTerms.PLAIN.withValue("v"))),
                        raised(acquire("A", 1, HoldTerms.PLAIN.withValue("w")))),
                pair("lock-delay", raised(acquire("A", 1, delay(1))), raised(acquire("A", 1, delay(2)))),
                pair("a running lock-delay", paused(1), paused(2)),
                pair("request of a set", raised(acquireAll("A", 1)), raised(acquireAll("A", 2))),
                pair(
                        "a set and its parts",
                        raised(acquireAll("A", 1)),
                        raised(acquire("A", 1, HoldTerms.PLAIN), giveUp(id(3)))),
                pair(
                        "wall time",
                        timed(1, acquire("A", 1, HoldTerms.PLAIN)),
                        timed(2, acquire("A", 1, HoldTerms.PLAIN))),
                pair("wall time of the last entry", timed(1), timed(2)),
                pair("principal", ofPrincipal("shop"), ofPrincipal("mail")),
                pair(
                        "mode of a waiter",
                        raised(acquire("A", 1, HoldTerms.PLAIN), acquire("B", 2, HoldTerms.PLAIN)),
                        raised(acquire("A", 1, HoldTerms.PLAIN), acquire("B", 2, HoldTerms.SHARED))));
    }

    private record At(long seconds, long wallTimeMillis, List<Command> commands) {}

    private DynamicTest pair(String difference, List<At> one, List<At> other) {
        return DynamicTest.dynamicTest(difference, () -> {
            assertThat(digest(one)).isEqualTo(digest(one)).matches("[0-9a-f]{16}");
            assertThat(digest(one)).isNotEqualTo(digest(other));
        });
    }

    @Test
    void a_digest_does_not_depend_on_the_applied_index() {
        LockTable one = new LockTable(Limits.DEFAULT);
        LockTable other = new LockTable(Limits.DEFAULT);
        for (int i = 1; i <= 3; i++) {
            one.apply(new Position(i, SECOND), List.of(raise(i)));
        }
        other.apply(new Position(7, SECOND), List.of(raise(3)));
        assertThat(one.digest()).isEqualTo(other.digest());
    }

    private static String digest(List<At> log) {
        LockTable table = new LockTable(new Limits(
                Map.of(Limit.LEASES, 9, Limit.WAITERS_PER_LOCK, 9, Limit.LOCKS_PER_SESSION, 9),
                9,
                1,
                60 * SECOND,
                9,
                1_000,
                1 << 20));
        for (int i = 0; i < log.size(); i++) {
            At at = log.get(i);
            table.apply(new Position(i + 1, at.seconds * SECOND, at.wallTimeMillis), at.commands);
        }
        return table.digest();
    }

    private static At at(long seconds, List<Command> commands) {
        return new At(seconds, 0, commands);
    }

    private static List<At> one(Command... commands) {
        return List.of(at(0, List.of(commands)));
    }

    private static List<At> raised(Command... commands) {
        return List.of(at(0, List.of(raise(2))), at(0, List.of(commands)));
    }

    private static List<At> ofPrincipal(String principal) {
        Command open = new Command.OpenSession(S, 0, 10 * SECOND, "", "", "", principal);
        return List.of(at(0, List.of(raise(ReplayLevels.PRINCIPALS))), at(0, List.of(open)));
    }

    private static List<At> timed(long wallTimeMillis, Command... commands) {
        return List.of(at(0, List.of(raise(3))), new At(0, wallTimeMillis, List.of(commands)));
    }

    private static Command acquire(String owner, long id, HoldTerms terms) {
        return new Command.Acquire(
                new LeaseOwner.OneShot(owner), K, id(id), 10 * SECOND, Bounds.WAIT_FOREVER, "", terms, false, "");
    }

    private static Command acquireAll(String owner, long id) {
        List<RequestedLock> requestedLocks =
                List.of(new RequestedLock(K, HoldTerms.PLAIN), new RequestedLock(new LockName("l"), HoldTerms.PLAIN));
        return new Command.AcquireAll(
                new LeaseOwner.OneShot(owner), requestedLocks, id(id), 10 * SECOND, 0, "", false, "");
    }

    private static HoldTerms delay(long seconds) {
        return new HoldTerms(HoldMode.EXCLUSIVE, "", seconds * SECOND);
    }

    /** Only a lock-delay remains. */
    private static List<At> paused(long seconds) {
        return List.of(at(0, List.of(raise(2))), at(0, List.of(acquire("A", 1, delay(seconds)))), at(10, TICK));
    }

    private static HoldTerms permits(int permits, int capacity) {
        return new HoldTerms(new HoldMode.Permits(permits, capacity));
    }

    private static List<At> session(Command... commands) {
        return List.of(at(0, List.of(open(S, 10, ""))), at(0, List.of(commands)));
    }

    private static List<At> queued(Command... commands) {
        return List.of(at(0, List.of(acquire(A, "k", id(100)))), at(0, List.of(commands)));
    }

    private static Command.Acquire acquire(LeaseOwner owner, String name, RequestIdentity request) {
        return acquire(owner, name, request, 0, "");
    }

    private static Command.Acquire acquire(
            LeaseOwner owner, String name, RequestIdentity request, long wait, String label) {
        return new Command.Acquire(owner, new LockName(name), request, 10 * SECOND, wait * SECOND, label);
    }

    private static Command.Acquire waiter(String owner, long id, long wait, String label) {
        return acquire(new LeaseOwner.OneShot(owner), "k", id(id), wait, label);
    }

    private static Command.RenewHold renew(long ttl) {
        return new Command.RenewHold(new LeaseOwner.OneShot("A"), K, Optional.empty(), ttl * SECOND);
    }

    private static Command raise(int level) {
        return new Command.RaiseFeatureLevel(level);
    }

    private static Command.OpenSession open(SessionId id, long ttl, String label) {
        return new Command.OpenSession(id, 0, ttl * SECOND, label);
    }

    private static Command.GiveUp giveUp(RequestIdentity request) {
        return new Command.GiveUp(request instanceof RequestIdentity.Numbered ? OF_S : A, K, request);
    }

    private static Command.Release release(RequestIdentity request) {
        return new Command.Release(
                request instanceof RequestIdentity.Numbered ? OF_S : A, K, request, Optional.empty());
    }

    private static RequestIdentity id(long id) {
        return new RequestIdentity.Identified(new RequestId(0, id), 0);
    }

    private static RequestIdentity n(long number) {
        return n(number, 0);
    }

    private static RequestIdentity n(long number, long seenUpTo) {
        return new RequestIdentity.Numbered(number, seenUpTo);
    }
}
