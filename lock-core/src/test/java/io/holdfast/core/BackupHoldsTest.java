package io.holdfast.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.model.FeatureLevel;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.HoldMode;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.Limits;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.ReplayLevels;
import io.holdfast.core.view.HoldView;
import io.holdfast.core.view.TokenStatus;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** What is held in a backup keeps others out after a restore, but never answers a new request (invariant I2). */
class BackupHoldsTest {
    private static final Duration TTL = Duration.ofSeconds(30);

    private TestStore store = TestStore.raised();

    @Test
    void a_session_gets_no_lock_and_no_renewal_and_its_holds_expire() {
        TestStore.Client old = store.session(TTL);
        old.tries("job");
        old.tries("done");
        store = store.fromBackup().restored();
        TestStore.Client fresh = store.session(TTL.multipliedBy(2));

        for (String name : List.of("job", "other")) {
            assertThat(store.run(new Command.Acquire(old.owner, new LockName(name), old.request(), 0, 0, "")))
                    .isEqualTo(new Outcome.NoSuchSession());
        }
        assertThat(store.run(new Command.OpenSession(old.id, store.table.clockNanos(), TTL.toNanos(), "")))
                .isEqualTo(new Outcome.NoSuchSession());
        assertThat(store.run(new Command.RenewSessions(List.of(old.id, fresh.id))))
                .isEqualTo(new Outcome.SessionsRenewed(List.of(old.id)));
        assertThat(store.run(old.releasing("done"))).isInstanceOf(Outcome.Released.class);
        assertThat(fresh.tries("job").holds()).isFalse();

        store.pass(TTL);
        assertThat(fresh.tries("job").holds()).isTrue();
    }

    @Test
    void the_token_of_a_hold_from_a_backup_is_not_current_but_a_later_one_is() {
        long old = store.tries("job", "A", TTL).token();
        store = store.fromBackup();
        long fresh = store.tries("other", "A", TTL).token();
        store = store.restored();

        assertThat(store.check("job", old)).isEqualTo(new TokenStatus.Stale(new FencingToken(old)));
        assertThat(store.table.lock(new LockName("job"), 0).orElseThrow().holders())
                .singleElement()
                .matches(HoldView::isFromBackup);
        assertThat(store.check("other", fresh)).isInstanceOf(TokenStatus.Current.class);
    }

    @Test
    void a_one_shot_owner_can_only_release_its_hold() {
        store.tries("handed", "A", TTL);
        store.run(store.handingOff("handed", "A", "B", TTL));
        Command retry = store.tries("kept", "A", TTL).command;
        store = store.fromBackup();

        assertThat(List.of(store.run(retry), store.tries("handed", "B", TTL).answer))
                .hasOnlyElementsOfType(Outcome.OwnerBusy.class);
        assertThat(List.of(store.renew("kept", "A"), store.convert("kept", "A", HoldMode.EXCLUSIVE)))
                .hasOnlyElementsOfType(Outcome.NotHeld.class);
        assertThat(store.release("kept", "A")).isInstanceOf(Outcome.Released.class);
        assertThat(store.tries("kept", "A", TTL).holds()).isTrue();
        assertThat(store.renew("kept", "A")).isInstanceOf(Outcome.Renewed.class);
    }

    @Test
    void a_waiter_leaves_the_queue_and_gets_no_lock() {
        store.tries("job", "A", TTL);
        store.waits("job", "B", Duration.ofDays(400));
        store = store.fromBackup().restored();

        TestStore.SentAcquire fresh = store.waits("job", "C", TTL);
        assertThat(store.queue("job")).hasSize(1);
        store.release("job", "A");

        assertThat(fresh.holds()).isTrue();
    }

    @Test
    void more_waiters_than_one_entry_expires_get_no_lock_either() {
        store.tries("job", "A", TTL);
        for (int i = 0; i <= Limits.DEFAULT.expiryBatch(); i++) {
            store.tries("other-" + i, "A", TTL);
            store.waits("other-" + i, "B", TTL);
        }
        store.waits("job", "B", TTL);
        store = store.fromBackup();

        store.release("job", "A");

        assertThat(store.lock("job")).isEmpty();
    }

    @Test
    void an_upgrade_after_the_restore_removes_no_waiter() {
        store = atLevel9();
        store.tries("job", "A", TTL);
        store.waits("job", "B", TTL);
        store = store.fromBackup();

        store.run(new Command.RaiseFeatureLevel(FeatureLevel.NEWEST));
        store.release("job", "A");

        assertThat(store.holder("job")).contains("B");
    }

    @Test
    void at_feature_level_9_a_waiter_cannot_renew_the_lock_that_it_gets_after_the_restore() {
        store = atLevel9();
        store.tries("job", "A", TTL);
        Command waiting = store.waits("job", "B", TTL).command;
        store = store.fromBackup();

        store.release("job", "A");

        assertThat(store.renew("job", "B")).isInstanceOf(Outcome.NotHeld.class);
        assertThat(store.run(waiting)).isInstanceOf(Outcome.OwnerBusy.class);
    }

    @Test
    void at_feature_level_9_a_waiter_whose_retry_is_refused_leaves_the_queue() {
        store = atLevel9();
        store.tries("job", "A", TTL);
        Command waiting = store.waits("job", "B", TTL).command;
        store = store.fromBackup();

        assertThat(store.run(waiting)).isInstanceOf(Outcome.OwnerBusy.class);

        assertThat(store.queue("job")).isEmpty();
    }

    @Test
    void a_late_copy_of_a_refused_acquire_gets_no_lock() {
        store.tries("job", "A", TTL);
        store = store.fromBackup();
        TestStore.SentAcquire refused = store.tries("job", "A", TTL);

        store.release("job", "A");

        assertThat(refused.again()).isInstanceOf(Outcome.OwnerBusy.class);
    }

    @Test
    void a_session_is_no_target_of_a_hand_off() {
        TestStore.Client old = store.session(TTL);
        store = store.fromBackup();
        store.tries("job", "A", TTL);

        assertThat(store.run(store.handingOff("job", new LeaseOwner.OneShot("A"), old.owner, Duration.ZERO)))
                .isEqualTo(new Outcome.NoSuchTarget());
    }

    private static TestStore atLevel9() {
        TestStore old = new TestStore();
        old.run(new Command.RaiseFeatureLevel(ReplayLevels.COUNTED_RESTORES));
        return old;
    }
}
