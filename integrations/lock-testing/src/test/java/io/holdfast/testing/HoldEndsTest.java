package io.holdfast.testing;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.client.Acquisition;
import io.holdfast.client.Conversion;
import io.holdfast.client.EventStream;
import io.holdfast.client.Grant;
import io.holdfast.client.HeldLock;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.Leader;
import io.holdfast.client.LeaderStream;
import io.holdfast.client.LeaseListener;
import io.holdfast.client.LockEvent;
import io.holdfast.client.LockRequest;
import io.holdfast.client.LockSetAcquisition;
import io.holdfast.client.LockSetGrant;
import io.holdfast.client.LockSetRequest;
import io.holdfast.client.Notice;
import io.holdfast.client.Owner;
import io.holdfast.client.RenewalTerms;
import io.holdfast.client.SessionKeepAlive;
import io.holdfast.client.SessionListener;
import io.holdfast.client.WatchRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.OptionalLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Each way in which a hold can end, as an application sees it (invariant I10). */
@Timeout(60)
class HoldEndsTest {
    private final InMemoryHoldfast holdfast = InMemoryHoldfast.start();
    private final HoldfastClient client = holdfast.client();
    private final HoldfastClient other = holdfast.newClient();
    private final Told told = new Told();

    private static final class Told implements LeaseListener, SessionListener {
        final List<String> all = new ArrayList<>();

        @Override
        public void revoking(Grant grant, Notice notice) {
            all.add("revoking " + notice.reason());
        }

        @Override
        public void revoking(String session, String name, Notice notice) {
            all.add("revoking " + name);
        }

        @Override
        public void lost(Grant grant, String reason) {
            all.add(reason);
        }

        @Override
        public void lost(String session, String reason) {
            all.add(reason);
        }
    }

    @AfterEach
    void close() {
        holdfast.close();
        boolean unused = Thread.interrupted();
    }

    @Test
    void a_set_is_lost_at_the_next_renewal_if_one_lock_is_revoked_and_closing_it_frees_the_rest() throws Exception {
        HeldLock both = client.locks().holdAll(LockSetRequest.of("a", "b"), RenewalTerms.PLAIN, told);
        revoke("b", both.token(), 0);
        holdfast.advance(ofSeconds(4));

        assertThat(both.grants()).noneMatch(Grant::isHeld);
        assertThat(told.all).containsExactly("lock b: the lease has ended in the cluster");
        assertThatThrownBy(both::close).isInstanceOf(HoldfastException.LeaseLost.class);
        assertThat(isFree("a")).isTrue();
    }

    @Test
    void a_lock_is_lost_before_its_grace_period_ends() throws Exception {
        HeldLock lock = client.locks().hold(LockRequest.of("a").withTtl(ofSeconds(30)), RenewalTerms.PLAIN, told);
        revoke("a", lock.token(), 13);
        holdfast.advance(ofSeconds(12));
        assertThat(lock.noticeFuture()).isCompleted();
        assertThat(lock.isHeld()).isTrue();
        assertThat(lock.remaining()).isLessThan(ofSeconds(1));

        holdfast.advance(ofMillis(990));

        assertThat(isFree("a")).isFalse();
        assertThat(lock.isHeld()).isFalse();
        assertThat(told.all).containsExactly("revoking repair", "it was revoked by ops: repair");
    }

    @Test
    void a_session_is_lost_with_a_revoked_lock_among_thousands() throws Exception {
        SessionKeepAlive session = session();
        List<Grant> grants = new ArrayList<>();
        for (int i = 0; i < 2_500; i++) {
            grants.add(granted(client, inSession(session, "lock-" + i)));
        }
        holdfast.advance(ofSeconds(15));
        assertThat(grants).allMatch(Grant::isHeld);

        revoke("lock-2400", grants.get(2_400).token(), 0);
        holdfast.advance(ofSeconds(4));

        assertThat(session.isAlive()).isFalse();
        assertThat(grants).noneMatch(Grant::isHeld);
        assertThat(told.all).containsExactly("lock lock-2400: the lease has ended in the cluster");
    }

    @Test
    void a_session_continues_if_it_releases_a_revoked_lock_in_time() throws Exception {
        SessionKeepAlive session = session();
        Grant revoked = granted(client, inSession(session, "a"));
        Grant kept = granted(client, inSession(session, "b"));
        revoke("a", revoked.token(), 6);
        holdfast.advance(ofSeconds(4));
        assertThat(session.remaining()).isLessThan(ofSeconds(2));

        client.release(revoked);
        holdfast.advance(ofSeconds(30));

        assertThat(session.isAlive()).isTrue();
        assertThat(kept.isHeld()).isTrue();
        assertThat(told.all).containsExactly("revoking a");
    }

    @Test
    void a_renewal_by_the_application_tells_the_grants_of_a_session() throws Exception {
        Owner.Session session =
                new Owner.Session(client.sessions().open(ofSeconds(10), "").id());
        Grant revoked = granted(client, LockRequest.of("a").withOwner(session));
        Grant kept = granted(client, LockRequest.of("b").withOwner(session));
        revoke("a", revoked.token(), 0);
        holdfast.advance(ofSeconds(5));

        assertThat(client.sessions().renew(session.id())).isTrue();

        assertThat(revoked.isHeld()).isFalse();
        assertThat(kept.remaining()).isGreaterThan(ofSeconds(9));
    }

    @Test
    void a_hand_off_a_conversion_and_a_closed_session_end_the_hold_at_once() throws Exception {
        HeldLock lock = client.locks().hold(LockRequest.of("a"), RenewalTerms.PLAIN, told);
        Grant exclusive = granted(client, LockRequest.of("b"));
        SessionKeepAlive session = session();
        Grant ofSession = granted(client, inSession(session, "c"));

        var unused = client.holds()
                .handOff("a", lock.grants().get(0).owner(), OptionalLong.empty(), Owner.random(), ofSeconds(5), "");
        Grant shared = ((Conversion.Converted) client.holds().downgrade(exclusive)).grant();
        client.sessions().close(session.id());

        assertThat(List.of(lock.isHeld(), exclusive.isHeld(), session.isAlive(), ofSession.isHeld()))
                .containsOnly(false);
        assertThat(shared.isHeld()).isTrue();
        holdfast.advance(ofSeconds(30));
        assertThat(told.all).containsExactly("this client has handed it off", "this client has closed the session");
    }

    @Test
    void a_hand_off_of_one_grant_of_a_set_leaves_the_others_to_their_own_renewal() throws Exception {
        LockSetGrant set = ((LockSetAcquisition.Granted) client.acquireAll(LockSetRequest.of("a", "b"))).grant();
        set.grants().forEach(grant -> client.keepAlive(grant, told));

        var unused = client.holds().handOff("a", set.owner(), OptionalLong.empty(), Owner.random(), ofSeconds(5), "");
        holdfast.advance(ofSeconds(30));

        assertThat(set.grants()).extracting(Grant::isHeld).containsExactly(false, true);
        assertThat(told.all).containsExactly("this client has handed it off");
    }

    @Test
    void a_release_by_token_ends_the_own_hold_at_once_and_its_session_continues() throws Exception {
        SessionKeepAlive session = session();
        Grant released = granted(client, inSession(session, "a"));
        Grant kept = granted(client, inSession(session, "b"));

        client.holds().releaseByToken(List.of("a"), released.token(), 0);

        assertThat(isFree("a")).isTrue();
        assertThat(released.isHeld()).isFalse();
        holdfast.advance(ofSeconds(30));
        assertThat(List.of(session.isAlive(), kept.isHeld())).containsOnly(true);
        assertThat(told.all).isEmpty();
    }

    @Test
    void a_session_covers_a_lock_that_was_acquired_with_its_id_in_capitals() throws Exception {
        SessionKeepAlive session = session();
        Owner owner = new Owner.Session(session.id().toUpperCase(Locale.ROOT));

        revoke("a", granted(client, LockRequest.of("a").withOwner(owner)).token(), 0);
        holdfast.advance(ofSeconds(4));

        assertThat(session.isAlive()).isFalse();
    }

    @Test
    void a_refused_conversion_leaves_the_hold_as_it_is() throws Exception {
        HeldLock lock = client.locks().hold(LockRequest.of("a").shared(), RenewalTerms.PLAIN, told);
        var unused = other.locks().hold(LockRequest.of("a").shared());

        assertThat(client.holds().upgrade(lock.grants().get(0))).isEqualTo(new Conversion.NotAlone(2));
        holdfast.advance(ofSeconds(30));

        assertThat(lock.isHeld()).isTrue();
        assertThat(told.all).isEmpty();
    }

    @Test
    void an_interrupted_acquire_leaves_the_session_the_lock_that_it_had_also_in_another_process() throws Exception {
        SessionKeepAlive session = session();
        Grant first = granted(client, inSession(session, "a"));

        for (HoldfastClient second : List.of(client, holdfast.newClient())) {
            interruptDuringNextResponse(second);
            assertThatThrownBy(() -> granted(second, inSession(session, "a"))).isInstanceOf(InterruptedException.class);
            assertThat(isFree("a")).isFalse();
            assertThat(first.isHeld()).isTrue();
        }
    }

    @Test
    void an_interrupted_acquire_releases_a_lock_that_only_it_was_granted() throws Exception {
        SessionKeepAlive session = session();
        interruptDuringNextResponse(client);

        assertThatThrownBy(() -> granted(client, inSession(session, "a"))).isInstanceOf(InterruptedException.class);

        assertThat(other.inspect().history("a", 10).events())
                .extracting(LockEvent::kind)
                .containsExactly(LockEvent.Kind.ACQUIRED, LockEvent.Kind.RELEASED);
        assertThat(session.isAlive()).isTrue();
    }

    @Test
    void an_interrupt_during_a_release_is_no_loss() throws Exception {
        HeldLock lock = client.locks().hold(LockRequest.of("a"));
        interruptDuringNextResponse(client);

        lock.close();

        assertThat(Thread.interrupted()).isTrue();
        assertThat(isFree("a")).isTrue();
    }

    @Test
    void a_release_that_arrives_after_its_caller_gave_up_does_not_end_the_next_grant() throws Exception {
        HoldfastClient impatient = holdfast.newClient(it -> it.timeout(ofSeconds(1)));
        LockRequest request = LockRequest.of("a")
                .withOwner(new Owner.Session(
                        impatient.sessions().open(ofSeconds(60), "").id()));
        Grant first = granted(impatient, request);
        holdfast.of(impatient).spoil(1, ofSeconds(5)::toNanos);
        assertThatThrownBy(() -> impatient.release(first)).isInstanceOf(HoldfastException.Unavailable.class);
        holdfast.of(impatient).spoil(1, () -> 0);

        Grant second = granted(impatient, request);
        holdfast.advance(ofSeconds(10));

        assertThat(second.isHeld()).isTrue();
        assertThat(isFree("a")).isFalse();
    }

    @Test
    void a_grant_that_arrives_after_its_session_was_closed_is_not_held() throws Exception {
        SessionKeepAlive session = session();
        holdfast.of(client).spoil(1, ofMillis(400)::toNanos);
        var unused = holdfast.clock().after(ofMillis(500).toNanos(), () -> {
            holdfast.of(client).spoil(1, () -> 0);
            assertThatThrownBy(() -> {
                        other.sessions().close(session.id()); // as a first attempt whose response was lost
                        client.sessions().close(session.id());
                    })
                    .isInstanceOf(HoldfastException.NoSuchSession.class);
        });

        assertThat(granted(client, inSession(session, "a")).isHeld()).isFalse();
    }

    @Test
    void closing_the_client_reports_each_renewed_lock_and_session_as_lost() throws Exception {
        HeldLock lock = client.locks().hold(LockRequest.of("a"), RenewalTerms.PLAIN.interruptingHolder(), told);
        SessionKeepAlive session = session();

        client.close();

        assertThat(Thread.interrupted()).isTrue();
        assertThat(lock.lostFuture()).isCompleted();
        assertThat(List.of(lock.isHeld(), session.isAlive())).containsOnly(false);
        assertThat(told.all).containsExactly("the client was closed", "the client was closed");
        lock.close(); // no other client can have had the lock yet
    }

    @Test
    void after_a_restore_old_holds_are_lost_and_the_client_continues() throws Exception {
        HeldLock lock = client.locks().hold(LockRequest.of("a"), RenewalTerms.PLAIN, told);
        SessionKeepAlive session = session();
        assertThat(isFree("b")).isTrue();
        InMemoryBackup backup = holdfast.backup();
        holdfast.advance(ofSeconds(100));
        assertThat(isFree("b")).isTrue();

        holdfast.restore(backup);

        assertThat(other.sessions().open(ofSeconds(10), "").id()).isNotEmpty();
        holdfast.advance(ofSeconds(4));
        assertThat(List.of(lock.isHeld(), session.isAlive())).containsOnly(false);
        assertThat(told.all).hasSize(2).allMatch(it -> it.contains("restored"));
        assertThat(granted(client, LockRequest.of("b")).token()).isGreaterThan(lock.token() + (1L << 34));
    }

    @Test
    void after_a_restore_a_watch_reports_the_gap_and_continues_and_an_observer_reads_the_leader_again()
            throws Exception {
        Grant first = granted(other, LockRequest.of("leader").withValue("first"));
        InMemoryBackup backup = holdfast.backup();
        other.release(first);
        var unused = granted(other, LockRequest.of("leader").withValue("second"));
        try (LeaderStream leaders = client.watches().leaders("leader", why -> {});
                EventStream events = client.watches().events(WatchRequest.ofName("a"))) {
            assertThat(leaders.next()).map(Leader::value).contains("second");
            events.begin();

            holdfast.restore(backup);

            assertThatThrownBy(events::next)
                    .isInstanceOfSatisfying(
                            HoldfastException.TooOld.class,
                            gap -> assertThat(gap.isRestore()).isTrue());
            assertThat(leaders.next()).map(Leader::value).contains("first");
            long token = granted(other, LockRequest.of("a")).token();
            assertThat(events.next().token()).isEqualTo(token);
        }
    }

    /** A new client knows no cluster id, and comes back only with its position. */
    @Test
    void a_restored_node_refuses_a_watch_from_before_the_restore() throws Exception {
        long index = granted(other, LockRequest.of("a")).logIndex();
        holdfast.restore(holdfast.backup());

        try (EventStream events =
                client.watches().events(WatchRequest.ofName("a").from(index + 1))) {
            assertThatThrownBy(events::begin)
                    .isInstanceOf(HoldfastException.TooOld.class)
                    .hasMessageContaining("restored");
        }
    }

    private void interruptDuringNextResponse(HoldfastClient of) throws InterruptedException {
        // So that the next call is not the one that asks for the lease time.
        var unused = of.check("a", 1);
        holdfast.of(of).spoil(1, ofMillis(10)::toNanos);
        var unusedCancel = holdfast.clock().after(ofMillis(15).toNanos(), Thread.currentThread()::interrupt);
    }

    private SessionKeepAlive session() throws InterruptedException {
        return client.sessions().keepAlive(client.sessions().open(ofSeconds(10), ""), told);
    }

    private static LockRequest inSession(SessionKeepAlive session, String name) {
        return LockRequest.of(name).withOwner(new Owner.Session(session.id()));
    }

    private static Grant granted(HoldfastClient by, LockRequest request) throws InterruptedException {
        return ((Acquisition.Granted) by.acquire(request)).grant();
    }

    private void revoke(String name, long token, int graceSeconds) throws InterruptedException {
        other.holds().revoke(name, token, ofSeconds(graceSeconds), "repair", "ops");
    }

    private boolean isFree(String name) throws InterruptedException {
        return other.get(name, false).isEmpty();
    }
}
