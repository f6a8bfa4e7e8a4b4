package io.holdfast.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.image.Image;
import io.holdfast.core.model.Bounds;
import io.holdfast.core.model.HoldMode;
import io.holdfast.core.model.HoldTerms;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.Limits;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.Position;
import io.holdfast.core.model.RequestId;
import io.holdfast.core.model.RequestIdentity;
import io.holdfast.core.model.RequestedLock;
import io.holdfast.core.model.SessionId;
import io.holdfast.core.view.HoldView;
import io.holdfast.core.view.LockView;
import io.holdfast.core.view.SessionView;
import io.holdfast.core.view.WaitForEdge;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * In random histories, a wait is refused as a deadlock if and only if it would never end, although all other owners
 * release what they can.
 */
@Tag("slow")
class DeadlockHistoriesTest {
    private static final long HISTORIES =
            Long.getLong("holdfast.deadlock.histories", Boolean.getBoolean("holdfast.nightly") ? 10_000 : 3_000);
    private static final int SESSIONS = 5;
    private static final int LOCKS = 4;

    private long requests;
    private int refused;
    private int queued;

    @Test
    void a_wait_is_refused_if_and_only_if_it_would_cause_a_deadlock() {
        for (long seed = 1; seed <= HISTORIES; seed++) {
            try {
                run(new Random(seed));
            } catch (AssertionError e) {
                throw new AssertionError("history " + seed + ": " + e.getMessage(), e);
            }
        }
        assertThat(refused).as("refused").isGreaterThan((int) HISTORIES / 4);
        assertThat(queued).as("queued").isGreaterThan((int) HISTORIES);
    }

    private void run(Random random) {
        LockTable table = new LockTable(Limits.DEFAULT);
        apply(table, new Command.RaiseFeatureLevel(2));
        for (int i = 0; i < SESSIONS; i++) {
            apply(table, new Command.OpenSession(new SessionId(0, i), 0, Bounds.MAX_TTL_BELOW_LEVEL_9_NANOS, "s" + i));
        }
        for (int i = 0; i < 20; i++) {
            step(table, random);
        }
    }

    private void step(LockTable table, Random random) {
        int who = random.nextInt(SESSIONS + 1);
        LeaseOwner owner = who == SESSIONS
                ? new LeaseOwner.OneShot("o" + random.nextInt(3))
                : new LeaseOwner.OfSession(new SessionId(0, who));
        LockName name = name(random.nextInt(LOCKS));
        switch (random.nextInt(8)) {
            case 0 -> apply(table, new Command.Release(owner, name, request(), Optional.empty()));
            case 1 -> {
                if (owner instanceof LeaseOwner.OfSession session && random.nextInt(3) == 0) {
                    // Ends one session, so that a new one can start.
                    apply(table, new Command.CloseSession(session.session()));
                }
            }
            case 2, 3 -> ask(table, owner, set(random));
            default -> ask(table, owner, List.of(new RequestedLock(name, new HoldTerms(mode(name, random)))));
        }
    }

    private void ask(LockTable table, LeaseOwner owner, List<RequestedLock> requestedLocks) {
        RequestIdentity request = request();
        LockTable other = copy(table);
        Outcome allowed = apply(other, acquire(owner, requestedLocks, request, true));
        Outcome outcome = apply(table, acquire(owner, requestedLocks, request, false));
        if (!(allowed instanceof Outcome.Queued) || !(owner instanceof LeaseOwner.OfSession session)) {
            assertThat(outcome).isEqualTo(allowed);
            return;
        }
        boolean isNew = isNew(table, owner, requestedLocks, outcome);
        boolean ends = !isNew || endsByItself(other, session.session(), acquire(owner, requestedLocks, request, true));
        assertThat(outcome instanceof Outcome.Deadlock)
                .as(() -> owner + " for " + requestedLocks + ": "
                        + table.waitForGraph(99).edges())
                .isEqualTo(!ends);
        if (ends) {
            queued++;
        } else {
            refused++;
            checkCycle(((Outcome.Deadlock) outcome).cycle(), owner);
        }
    }

    private static boolean isNew(
            LockTable table, LeaseOwner owner, List<RequestedLock> requestedLocks, Outcome outcome) {
        return outcome instanceof Outcome.Deadlock
                || table.explainWait(requestedLocks.get(0).name(), owner, 0)
                                .orElseThrow()
                                .waiter()
                                .logIndex()
                        == table.appliedIndex();
    }

    /** An owner that waits for nothing releases everything, again and again. The session that asks never does. */
    private boolean endsByItself(LockTable table, SessionId asker, Command acquire) {
        boolean hasChanged = true;
        while (hasChanged) {
            hasChanged = false;
            for (SessionView session : table.sessions(Optional.empty(), SESSIONS)) {
                if (!session.session().equals(asker) && session.waits() == 0) {
                    apply(table, new Command.CloseSession(session.session()));
                    hasChanged = true;
                }
            }
            for (LockView lock : table.locks("", "", LOCKS, 0)) {
                for (HoldView hold : lock.holders()) {
                    if (hold.owner() instanceof LeaseOwner.OneShot) {
                        apply(table, new Command.Release(hold.owner(), lock.name(), request(), Optional.empty()));
                        hasChanged = true;
                    }
                }
            }
        }
        Outcome standing = acquire instanceof Command.AcquireAll all
                ? table.currentOutcome(all)
                : table.currentOutcome((Command.Acquire) acquire);
        return !(standing instanceof Outcome.Queued);
    }

    private static void checkCycle(List<WaitForEdge> cycle, LeaseOwner asker) {
        assertThat(cycle.get(0).waiter()).isEqualTo(asker);
        assertThat(cycle.get(cycle.size() - 1).blocker()).isEqualTo(asker);
    }

    private static Command acquire(
            LeaseOwner owner, List<RequestedLock> requestedLocks, RequestIdentity request, boolean allowDeadlock) {
        long ttl = Bounds.MAX_TTL_BELOW_LEVEL_9_NANOS;
        return requestedLocks.size() > 1
                ? new Command.AcquireAll(
                        owner, requestedLocks, request, ttl, Bounds.WAIT_FOREVER, "", allowDeadlock, "")
                : new Command.Acquire(
                        owner,
                        requestedLocks.get(0).name(),
                        request,
                        ttl,
                        Bounds.WAIT_FOREVER,
                        "",
                        requestedLocks.get(0).terms(),
                        allowDeadlock,
                        "");
    }

    private static List<RequestedLock> set(Random random) {
        int first = random.nextInt(LOCKS - 1);
        List<RequestedLock> requestedLocks = new ArrayList<>();
        for (int i = first; i < LOCKS && requestedLocks.size() < 2; i++) {
            requestedLocks.add(new RequestedLock(name(i), new HoldTerms(mode(name(i), random))));
        }
        return requestedLocks;
    }

    /** The last one is a semaphore. */
    private static HoldMode mode(LockName name, Random random) {
        if (name.equals(name(LOCKS - 1))) {
            return new HoldMode.Permits(1 + random.nextInt(3), 3);
        }
        return random.nextInt(3) > 0 ? HoldMode.EXCLUSIVE : HoldMode.SHARED;
    }

    private static LockName name(int i) {
        return new LockName("n" + i);
    }

    private RequestIdentity request() {
        return new RequestIdentity.Identified(new RequestId(1, ++requests), 0);
    }

    private static Outcome apply(LockTable table, Command command) {
        return table.apply(new Position(table.appliedIndex() + 1, 0), List.of(command))
                .outcomes()
                .get(0);
    }

    private static LockTable copy(LockTable table) {
        List<Image> images = new ArrayList<>();
        table.images().forEach(images::add);
        return LockTable.restore(Limits.DEFAULT, table.takeChanges().store(), images);
    }
}
