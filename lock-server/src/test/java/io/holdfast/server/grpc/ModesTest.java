package io.holdfast.server.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.model.EndReason;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.LockName;
import io.holdfast.v1.AcquireRequest;
import io.holdfast.v1.AcquireResponse;
import io.holdfast.v1.AcquireResponse.NotGranted;
import io.holdfast.v1.CheckTokenRequest;
import io.holdfast.v1.CheckTokenResponse;
import io.holdfast.v1.ConvertResponse;
import io.holdfast.v1.Ended;
import io.holdfast.v1.GetLockRequest;
import io.holdfast.v1.HandOffRequest;
import io.holdfast.v1.HandOffResponse;
import io.holdfast.v1.Hold;
import io.holdfast.v1.InspectServiceGrpc;
import io.holdfast.v1.ListWaitsRequest;
import io.holdfast.v1.Lock;
import io.holdfast.v1.Notice;
import io.holdfast.v1.OpenSessionRequest;
import io.holdfast.v1.OtherKind;
import io.holdfast.v1.Owner;
import io.holdfast.v1.ProclaimResponse;
import io.holdfast.v1.ReleaseResponse;
import io.holdfast.v1.RenewRequest;
import io.holdfast.v1.RevokeRequest;
import io.holdfast.v1.RevokeResponse;
import io.holdfast.v1.Terms;
import io.holdfast.v1.WaitEdge;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests modes, values, lock-delays and tokens as a client sees them, with a real lock table. */
class ModesTest {
    private static final Terms SHARED =
            Terms.newBuilder().setMode(Lock.Mode.SHARED).build();

    private final TestPort port = TestPort.leading();

    @AfterEach
    void close() {
        port.close();
    }

    @Test
    void the_hold_has_the_requested_terms() {
        Terms terms = Requests.permits(2, 5)
                .setValue("http://me:1")
                .setLockDelayMs(250)
                .build();

        Hold hold = acquire("a", "A", it -> it.setTerms(terms)).getGranted();

        assertThat(hold.getTerms()).isEqualTo(terms);
        assertThat(acquire("b", "A", it -> it).getGranted().getTerms())
                .isEqualTo(Terms.newBuilder().setMode(Lock.Mode.EXCLUSIVE).build());
    }

    @Test
    void a_lock_is_shown_with_its_mode_and_all_shared_holders() {
        acquire("a", "A", it -> it.setTerms(SHARED));
        acquire("a", "B", it -> it.setTerms(SHARED));
        acquire("a", "W", it -> it.setWaitMs(-1).setTerms(Terms.newBuilder().setLockDelayMs(7)));

        Lock lock = look("a");

        assertThat(lock.getMode()).isEqualTo(Lock.Mode.SHARED);
        assertThat(lock.getHoldersList())
                .extracting(it -> it.getOwner().getId())
                .containsExactly("A", "B");
        assertThat(lock.getHolderCount()).isEqualTo(2);
        assertThat(lock.getWaiters(0).getTerms())
                .isEqualTo(Terms.newBuilder()
                        .setMode(Lock.Mode.EXCLUSIVE)
                        .setLockDelayMs(7)
                        .build());
        assertThat(lock.getCapacity()).isZero();
    }

    @Test
    void a_semaphore_is_shown_with_its_permits() {
        acquire("a", "A", it -> it.setTerms(Requests.permits(2, 5)));
        acquire("a", "B", it -> it.setTerms(Requests.permits(1, 5)));

        Lock lock = look("a");

        assertThat(lock.getMode()).isEqualTo(Lock.Mode.SEMAPHORE);
        assertThat(lock.getCapacity()).isEqualTo(5);
        assertThat(lock.getPermitsOut()).isEqualTo(3);
    }

    @Test
    void a_lock_in_its_lock_delay_is_shown_without_a_mode() {
        acquire("a", "A", it -> it.setTtlMs(100).setTerms(Terms.newBuilder().setLockDelayMs(5_000)));
        port.store.passTo(1_000_000_000);

        Lock lock = look("a");

        assertThat(lock.getMode()).isEqualTo(Lock.Mode.MODE_UNSPECIFIED);
        assertThat(lock.getHolderCount()).isZero();
        assertThat(lock.getDelayRemainingMs()).isEqualTo(5_000);
        assertThat(acquire("a", "B", it -> it).getNotGranted().hasHolder()).isFalse();
    }

    @Test
    void holders_and_waiters_are_shown_as_far_as_they_fit_into_an_answer() {
        Terms long4k = SHARED.toBuilder().setValue("v".repeat(4_096)).build();
        for (int i = 0; i < 300; i++) {
            acquire("a", "A" + i, it -> it.setTerms(long4k));
        }

        Lock lock = look("a");

        assertThat(lock.getSerializedSize()).isBetween(1 << 19, 1 << 21);
        assertThat(lock.getHoldersCount()).isLessThan(300);
        assertThat(lock.getHolderCount()).isEqualTo(300);
    }

    @Test
    void each_refusal_of_an_acquire_has_its_answer() {
        port.store.answerNext(new Outcome.OtherMode(Optional.empty()));
        assertThat(acquire("a", "A", it -> it).getNotGranted().getReason()).isEqualTo(NotGranted.Reason.OTHER_MODE);
        port.store.answerNext(new Outcome.OtherKind(new LockName("a"), 5));
        assertThat(acquire("a", "A", it -> it).getNotGranted())
                .isEqualTo(NotGranted.newBuilder()
                        .setReason(NotGranted.Reason.OTHER_KIND)
                        .setName("a")
                        .setCapacity(5)
                        .build());
        port.store.answerNext(new Outcome.PartOfSet(new LockName("b")));
        assertThat(acquire("a", "A", it -> it).getNotGranted())
                .isEqualTo(NotGranted.newBuilder()
                        .setReason(NotGranted.Reason.PART_OF_SET)
                        .setName("b")
                        .build());
        port.store.answerNext(new Outcome.Queued(Optional.empty()));
        assertThat(acquire("a", "A", it -> it).getWaiting().hasHolder()).isFalse();
        port.store.answerNext(new Outcome.Ended(EndReason.CONVERTED, Optional.of(new FencingToken(9))));
        assertThat(acquire("a", "A", it -> it).getEnded().getHow()).isEqualTo(Ended.How.CONVERTED);
    }

    @Test
    void a_deadlock_is_refused_with_its_cycle_unless_the_session_allows_it() {
        ByteString one = open();
        ByteString two = open();
        acquireIn(one, "a", 0);
        acquireIn(two, "b", 0);
        assertThat(acquireIn(one, "b", 60_000).hasWaiting()).isTrue();

        NotGranted refused = acquireIn(two, "a", 60_000).getNotGranted();

        assertThat(refused.getReason()).isEqualTo(NotGranted.Reason.DEADLOCK);
        assertThat(refused.getCycleList()).extracting(WaitEdge::getName).containsExactly("a", "b");
        assertThat(refused.getCycle(0).getWaiter().getSessionId()).isEqualTo(two);
        assertThat(refused.getCycle(0).getBlocker().getSessionId()).isEqualTo(one);
        assertThat(refused.getCycle(0).getIsHolder()).isTrue();
        assertThat(InspectServiceGrpc.newBlockingStub(port.channel)
                        .listWaits(ListWaitsRequest.getDefaultInstance())
                        .getEdgesList())
                .map(it -> it.toBuilder()
                        .clearWaiterOrigin()
                        .clearBlockerOrigin()
                        .clearBlocking()
                        .build())
                .containsExactly(refused.getCycle(1));
        assertThat(port.locks()
                        .acquire(inSession(two, "a", 60_000)
                                .setAllowDeadlock(true)
                                .build())
                        .hasWaiting())
                .isTrue();
    }

    private ByteString open() {
        ByteString id = Requests.id();
        var unused = port.sessions()
                .openSession(OpenSessionRequest.newBuilder()
                        .setSessionId(id)
                        .setTtlMs(60_000)
                        .build());
        return id;
    }

    private AcquireResponse acquireIn(ByteString session, String name, long wait) {
        return port.locks().acquire(inSession(session, name, wait).build());
    }

    private static AcquireRequest.Builder inSession(ByteString session, String name, long wait) {
        return Requests.acquire(name, "")
                .setOwner(Requests.session(session))
                .setTtlMs(0)
                .setWaitMs(wait);
    }

    @Test
    void a_conversion_gives_a_new_token_or_is_refused_with_a_clear_reason() {
        long exclusive = acquire("a", "A", it -> it).getGranted().getToken();
        Hold shared = convert("a", Lock.Mode.SHARED).getConverted();
        assertThat(shared.getTerms().getMode()).isEqualTo(Lock.Mode.SHARED);
        assertThat(shared.getToken()).isGreaterThan(exclusive);

        acquire("a", "B", it -> it.setTerms(SHARED));
        assertThat(convert("a", Lock.Mode.EXCLUSIVE).getNotAlone().getHolders()).isEqualTo(2);
        assertThat(convert("b", Lock.Mode.EXCLUSIVE).hasNotHeld()).isTrue();
        assertThat(port.locks()
                        .convert(Requests.convert("a", "A", Lock.Mode.SHARED)
                                .setToken(exclusive)
                                .build())
                        .getNotHeld()
                        .getHolder()
                        .getToken())
                .isEqualTo(shared.getToken());

        acquire("s", "A", it -> it.setTerms(Requests.permits(1, 5)));
        assertThat(convert("s", Lock.Mode.EXCLUSIVE).getOtherKind())
                .isEqualTo(OtherKind.newBuilder().setName("s").setCapacity(5).build());
        port.store.answerNext(new Outcome.PartOfSet(new LockName("a")));
        assertThat(convert("a", Lock.Mode.EXCLUSIVE).getPartOfSet().getName()).isEqualTo("a");
        port.store.answerNext(new Outcome.Ended(EndReason.RELEASED, Optional.of(new FencingToken(7))));
        assertThat(convert("a", Lock.Mode.EXCLUSIVE).getEnded().getToken()).isEqualTo(7);
    }

    private ConvertResponse convert(String name, Lock.Mode mode) {
        return port.locks().convert(Requests.convert(name, "A", mode).build());
    }

    @Test
    void some_permits_can_be_released() {
        long token = acquire("s", "A", it -> it.setTerms(Requests.permits(3, 5)))
                .getGranted()
                .getToken();

        ReleaseResponse some = release("s", 2);
        assertThat(some.getPermitsReleased().getToken()).isEqualTo(token);
        assertThat(some.getPermitsReleased().getHold().getTerms().getPermits()).isOne();
        assertThat(release("s", 2).getFewerPermits().getHeld()).isOne();
        assertThat(release("s", 1).getReleased().getToken()).isEqualTo(token);

        acquire("a", "A", it -> it);
        assertThat(release("a", 1).getOtherKind())
                .isEqualTo(OtherKind.newBuilder().setName("a").build());
        port.store.answerNext(new Outcome.PermitsReleased(new FencingToken(9), Optional.empty()));
        assertThat(release("s", 1).getPermitsReleased().hasHold()).isFalse();
    }

    private ReleaseResponse release(String name, int permits) {
        return port.locks()
                .release(Requests.release(name, "A").setPermits(permits).build());
    }

    @Test
    void a_holder_proclaims_another_value() {
        long token = acquire("e", "A", it -> it.setTerms(Terms.newBuilder().setValue("one")))
                .getGranted()
                .getToken();

        ProclaimResponse done = port.locks()
                .proclaim(Requests.proclaim("e", "A", "two").setToken(token).build());

        assertThat(done.getProclaimed().getToken()).isEqualTo(token);
        assertThat(done.getProclaimed().getHold().getTerms().getValue()).isEqualTo("two");
        assertThat(look("e").getHolders(0).getTerms().getValue()).isEqualTo("two");
        assertThat(port.locks()
                        .proclaim(Requests.proclaim("e", "B", "three").build())
                        .getNotHeld()
                        .getHolder()
                        .getToken())
                .isEqualTo(token);
        port.store.answerNext(new Outcome.Proclaimed(new FencingToken(9), Optional.empty()));
        assertThat(port.locks()
                        .proclaim(Requests.proclaim("e", "A", "two").build())
                        .getProclaimed()
                        .hasHold())
                .isFalse();
    }

    @Test
    void a_token_is_current_or_stale_or_the_lock_is_free() {
        long first = acquire("a", "A", it -> it).getGranted().getToken();
        assertThat(check("a", first).getCurrent().getOwner().getId()).isEqualTo("A");
        release("a", 0);
        assertThat(check("a", first).hasFree()).isTrue();

        long second = acquire("a", "B", it -> it).getGranted().getToken();

        assertThat(check("a", first).getStale().getNewestToken()).isEqualTo(second);
        assertThat(check("a", first).getHeader().getNodeId()).isEqualTo("n1");
    }

    private CheckTokenResponse check(String name, long token) {
        return port.locks()
                .checkToken(CheckTokenRequest.newBuilder()
                        .setName(name)
                        .setToken(token)
                        .build());
    }

    @Test
    void a_hand_off_succeeds_or_is_refused_with_a_clear_reason() {
        long token = acquire("a", "A", it -> it).getGranted().getToken();
        assertThat(handOff("A", Requests.owner("B")).getHandedOff().getToken()).isGreaterThan(token);
        assertThat(look("a").getHolders(0).getOwner().getId()).isEqualTo("B");
        assertThat(((Command.HandOff) port.store.last()).ttlNanos()).isEqualTo(5_000_000_000L);

        assertThat(handOff("A", Requests.owner("C")).getNotHeld().getHolder().getOwner())
                .isEqualTo(Requests.owner("B"));
        assertThat(handOff("B", Requests.session(Requests.id(77))).hasNoSuchTarget())
                .isTrue();
        assertThat(handOff("B", Requests.owner("B")).hasTargetBusy()).isTrue();
    }

    private HandOffResponse handOff(String from, Owner to) {
        return port.locks()
                .handOff(HandOffRequest.newBuilder()
                        .setOwner(Requests.owner(from))
                        .setName("a")
                        .setTag(Requests.tag())
                        .setTo(to)
                        .setTtlMs(to.hasSessionId() ? 0 : 5_000)
                        .build());
    }

    @Test
    void a_hold_is_revoked_with_notice_or_at_once_and_never_a_newer_one() {
        long token = acquire("a", "A", it -> it.setTtlMs(60_000)).getGranted().getToken();

        Hold revoking = revoke(token, 5_000).getRevoking();
        assertThat(revoking.getNotice())
                .isEqualTo(Notice.newBuilder()
                        .setRemainingMs(5_000)
                        .setReason("drill")
                        .setBy("ops@host")
                        .build());
        assertThat(look("a").getHolders(0).hasNotice()).isTrue();
        assertThat(revoke(token, 0).getRevoked().getToken()).isEqualTo(token);

        long newer = acquire("a", "B", it -> it).getGranted().getToken();
        assertThat(revoke(token, 0).getNotHeld().getHolder().getToken()).isEqualTo(newer);
    }

    private RevokeResponse revoke(long token, long grace) {
        return port.locks()
                .revoke(RevokeRequest.newBuilder()
                        .setName("a")
                        .setIfToken(token)
                        .setTag(Requests.tag())
                        .setGraceMs(grace)
                        .setReason("drill")
                        .setBy("ops@host")
                        .build());
    }

    @Test
    void a_renewal_returns_the_terms_of_the_hold() {
        acquire("a", "A", it -> it.setTerms(SHARED));

        assertThat(port.locks()
                        .renew(RenewRequest.newBuilder()
                                .setName("a")
                                .setOwnerId("A")
                                .build())
                        .getRenewed()
                        .getTerms())
                .isEqualTo(SHARED);
    }

    private AcquireResponse acquire(String name, String owner, UnaryOperator<AcquireRequest.Builder> change) {
        return port.locks().acquire(change.apply(Requests.acquire(name, owner)).build());
    }

    private Lock look(String name) {
        return port.locks()
                .getLock(GetLockRequest.newBuilder().setName(name).build())
                .getLock();
    }
}
