package io.holdfast.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.command.Command;
import io.holdfast.core.command.Event;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.image.StoreImage;
import io.holdfast.core.jobs.JobKeyspace;
import io.holdfast.core.model.Bounds;
import io.holdfast.core.model.EndReason;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.Limits;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.Position;
import io.holdfast.core.model.RequestId;
import io.holdfast.core.model.RequestIdentity;
import io.holdfast.core.model.SessionId;
import java.lang.reflect.Field;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Many owners wait for one lock. An operation on one of them must not read the others. */
@Tag("slow")
class LongQueueTest {
    private static final int OTHERS = 10_000;
    private static final long SECOND = 1_000_000_000;
    private static final LockName K = new LockName("k");
    private static final LockName MINE = new LockName("mine");
    private static final LeaseOwner.OfSession ASKER = new LeaseOwner.OfSession(new SessionId(7, 7));

    private final State state = new State(Limits.DEFAULT, StoreImage.NEW);
    private final RequestHistory history = new RequestHistory(state);
    private final GrantOperations grants = new GrantOperations(state, history);
    private final LeaseTable leases = new LeaseTable(state, grants);
    private final Requests requests = new Requests(state, grants, leases, history, new DeadlockDetector(state));
    private long index;
    private long ids;

    /**
     * The first waiter, one in the middle that times out, one whose lease ends, and one that gives up. All others must
     * not be accessed.
     */
    @BeforeEach
    void queue() throws ReflectiveOperationException {
        String jobs = JobKeyspace.TYPE.id();
        KeyspaceHolds holds = new KeyspaceHolds(jobs, state, grants, leases);
        state.keyspaces.put(jobs, JobKeyspace.TYPE.loader(holds).finish());
        move(0);
        state.raiseFeatureLevel(2, 0);
        leases.open(new Command.OpenSession(ASKER.session(), 0, Bounds.MAX_TTL_BELOW_LEVEL_9_NANOS, ""));
        run(acquire(ASKER, MINE, 0, Bounds.WAIT_FOREVER));
        run(acquire(
                new LeaseOwner.OneShot("waits for mine"),
                MINE,
                Bounds.MAX_TTL_BELOW_LEVEL_9_NANOS,
                Bounds.WAIT_FOREVER));
        run(acquire(owner("holder"), K, Bounds.MAX_TTL_BELOW_LEVEL_9_NANOS, 0));
        run(acquire(owner("first"), K, Bounds.MAX_TTL_BELOW_LEVEL_9_NANOS, Bounds.WAIT_FOREVER));
        run(acquire(owner("second"), K, Bounds.MAX_TTL_BELOW_LEVEL_9_NANOS, Bounds.WAIT_FOREVER));
        addWaiters("a");
        run(acquire(owner("times out"), K, Bounds.MAX_TTL_BELOW_LEVEL_9_NANOS, SECOND));
        run(acquire(owner("expires"), K, SECOND, Bounds.WAIT_FOREVER));
        run(acquire(owner("gives up"), K, Bounds.MAX_TTL_BELOW_LEVEL_9_NANOS, Bounds.WAIT_FOREVER));
        addWaiters("b");
        for (QueuedWaiter waiter : lock().queue.all()) {
            if (waiter.lease.owner().toString().startsWith("other")) {
                forbidAccess(waiter);
            }
        }
        state.takeEvents();
    }

    private void addWaiters(String part) {
        for (int i = 0; i < OTHERS / 2; i++) {
            run(acquire(owner("other " + part + i), K, Bounds.MAX_TTL_BELOW_LEVEL_9_NANOS, Bounds.WAIT_FOREVER));
        }
    }

    /** Fails on each access. */
    private static void forbidAccess(QueuedWaiter waiter) throws ReflectiveOperationException {
        for (String name : List.of("lease", "requested")) {
            Field field = QueuedWaiter.class.getDeclaredField(name);
            field.setAccessible(true);
            field.set(waiter, null);
        }
    }

    @Test
    void an_access_to_the_marked_waiters_fails() {
        assertThat(lock().queue.all()).hasSize(OTHERS + 5);
        assertThat(lock().queue.all().stream().filter(it -> it.lease == null)).hasSize(OTHERS);
    }

    @Test
    void a_release_grants_the_lock_to_one_waiter_without_reading_the_others() {
        run(new Command.Release(owner("holder"), K, request(), Optional.empty()));
        assertThat(state.takeEvents())
                .extracting(event -> event.getClass().getSimpleName())
                .containsExactly("HoldEnded", "Acquired");
        assertThat(holder().lease.owner()).isEqualTo(owner("first"));
    }

    @Test
    void the_end_of_a_lease_grants_the_lock_to_one_waiter_without_reading_the_others() {
        leases.setTtl(holder().lease, SECOND);
        state.deadlines.move(holder().lease, SECOND / 2);
        move(SECOND / 2);
        leases.expireDue();
        assertThat(state.takeEvents())
                .extracting(event -> event.getClass().getSimpleName())
                .containsExactly("HoldEnded", "Acquired");
    }

    @Test
    void giving_up_in_the_middle_of_a_queue_reads_no_other_waiter() {
        QueuedWaiter waiter = Objects.requireNonNull(lock().queue.of(owner("gives up")));
        run(new Command.GiveUp(owner("gives up"), K, waiter.requests.get(0)));
        assertThat(state.takeEvents())
                .containsExactly(new Event.LeftQueue(K, owner("gives up"), "", EndReason.GAVE_UP));
    }

    @Test
    void a_timeout_or_an_expiry_in_the_middle_of_a_queue_reads_no_other_waiter() {
        move(SECOND);
        leases.expireDue();
        assertThat(state.takeEvents())
                .containsExactlyInAnyOrder(
                        new Event.LeftQueue(K, owner("times out"), "", EndReason.TIMED_OUT),
                        new Event.LeftQueue(K, owner("expires"), "", EndReason.EXPIRED));
        assertThat(lock().queue.size()).isEqualTo(OTHERS + 3);
    }

    @Test
    void a_further_waiter_joins_a_long_queue_without_reading_the_others() {
        Command.Acquire acquire = acquire(owner("last"), K, Bounds.MAX_TTL_BELOW_LEVEL_9_NANOS, Bounds.WAIT_FOREVER);
        assertThat(run(acquire)).isInstanceOf(Outcome.Queued.class);
        assertThat(run(acquire)).isInstanceOf(Outcome.Queued.class);
        assertThat(requests.currentOutcome(acquire)).isInstanceOf(Outcome.Queued.class);
    }

    @Test
    void a_session_that_blocks_others_joins_a_queue_without_visiting_its_waiters() {
        assertThat(run(acquire(ASKER, K, 0, Bounds.WAIT_FOREVER)))
                .as("checked for deadlock")
                .isInstanceOf(Outcome.Queued.class);
    }

    @Test
    void a_hand_off_to_a_waiter_in_the_middle_reads_no_other_waiter() {
        run(new Command.HandOff(
                owner("holder"),
                K,
                request(),
                Optional.empty(),
                owner("gives up"),
                Bounds.MAX_TTL_BELOW_LEVEL_9_NANOS,
                ""));
        assertThat(state.takeEvents()).hasSize(1);
    }

    private Hold holder() {
        return Objects.requireNonNull(lock().holders.first());
    }

    private Lock lock() {
        return Objects.requireNonNull(state.lock(K));
    }

    private void move(long nanos) {
        state.advanceTo(new Position(++index, nanos));
    }

    private Outcome run(Command.Once command) {
        return requests.run(command);
    }

    private Command.Acquire acquire(LeaseOwner owner, LockName name, long ttl, long wait) {
        return new Command.Acquire(owner, name, request(), ttl, wait, "");
    }

    private RequestIdentity request() {
        return new RequestIdentity.Identified(new RequestId(0, ++ids), 0);
    }

    private static LeaseOwner.OneShot owner(String id) {
        return new LeaseOwner.OneShot(id);
    }
}
