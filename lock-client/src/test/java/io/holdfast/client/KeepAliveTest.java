package io.holdfast.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.client.internal.lease.RenewalSender;
import io.holdfast.client.internal.lease.Watchdog;
import io.holdfast.client.spi.ClientClock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class KeepAliveTest {
    private static final Duration TTL = Duration.ofSeconds(9);

    private final FakeClock clock = new FakeClock();
    private final FakeRenewalScheduler scheduler = new FakeRenewalScheduler(clock);
    private final Grant grant = FakeCluster.grant(clock, "a", 65_536, TTL);
    private final List<String> heard = new ArrayList<>();
    private final List<Long> renewals = new ArrayList<>();

    private final LeaseListener listener = new LeaseListener() {
        @Override
        public void renewed(Grant renewed) {
            heard.add("renewed");
        }

        @Override
        public void atRisk(Grant atRisk, Duration remaining) {
            heard.add("at risk, held " + atRisk.isHeld());
        }

        @Override
        public void lost(Grant lost, String reason) {
            heard.add("lost, held " + lost.isHeld());
        }
    };

    @Test
    void a_lease_is_renewed_after_a_third_of_its_ttl() {
        long start = clock.nanoTime();
        keep(due -> {
            renewals.add(clock.nanoTime() - start);
            if (renewals.size() < 4) {
                renew(due);
            } else {
                due.result().refused(Loss.NOT_HELD, "gone");
            }
        });
        scheduler.passMillis(20_000);

        assertThat(renewals.get(0)).isBetween(2_700_000_000L, 3_000_000_000L);
        assertThat(renewals.get(3) - renewals.get(2)).isBetween(2_700_000_000L, 3_000_000_000L);
        assertThat(heard).containsExactly("renewed", "renewed", "renewed", "lost, held false");
    }

    @Test
    void failed_renewals_are_repeated_with_one_warning_until_the_deadline() {
        List<Long> told = new ArrayList<>();
        KeepAlive keepAlive = keep(due -> {
            renewals.add(clock.nanoTime());
            var unused = scheduler.after(due.limitNanos(), () -> due.result().failed("no leader"));
        });
        var unused = keepAlive.lostFuture().thenAccept(lost -> told.add(clock.nanoTime()));
        scheduler.passMillis(20_000);

        assertThat(renewals).hasSize(3);
        assertThat(heard).containsExactly("at risk, held true", "lost, held false");
        assertThat(told).containsExactly(grant.deadlineNanos());
        assertThat(keepAlive.loss()).map(it -> it.reason()).contains(Loss.NOT_RENEWED);
    }

    @Test
    void without_any_response_the_loss_is_reported_at_the_deadline() {
        KeepAlive keepAlive = keep(due -> {});
        scheduler.passMillis(20_000);

        assertThat(heard).containsExactly("lost, held false");
        assertThat(keepAlive.lostFuture()).isCompleted();
    }

    @Test
    void one_failed_renewal_does_not_matter() {
        keep(due -> {
            renewals.add(clock.nanoTime());
            if (renewals.size() == 1) {
                due.result().failed("no leader");
            } else {
                renew(due);
            }
        });
        scheduler.passMillis(12_500);

        assertThat(heard).startsWith("at risk, held true", "renewed", "renewed", "renewed");
    }

    @Test
    void iceberg_2034_an_exception_from_a_listener_or_the_transport_does_not_stop_renewals() {
        LeaseListener throwing = new LeaseListener() {
            @Override
            public void renewed(Grant renewed) {
                throw new IllegalStateException("bug in the application");
            }

            @Override
            public void atRisk(Grant atRisk, Duration remaining) {
                throw new IllegalStateException("bug in the application");
            }

            @Override
            public void lost(Grant lost, String reason) {
                throw new IllegalStateException("bug in the application");
            }
        };
        Watchdog watchdog = watchdog(due -> {
            renewals.add(clock.nanoTime());
            if (renewals.size() % 2 == 0) {
                throw new IllegalStateException("bug in the transport");
            }
            renew(due);
        });
        KeepAlive keepAlive = KeepAlive.start(watchdog, grant, RenewalTerms.PLAIN, throwing);
        scheduler.passMillis(12_000);

        assertThat(renewals).hasSizeGreaterThan(4);
        assertThat(grant.isHeld()).isTrue();
        assertThat(keepAlive.lostFuture()).isNotCompleted();
    }

    @Test
    void a_listener_that_hangs_does_not_stop_renewals() {
        List<Runnable> neverRun = new ArrayList<>();
        Watchdog watchdog = scheduler.watchdog(neverRun::add, this::renew);
        KeepAlive.start(watchdog, grant, RenewalTerms.PLAIN, listener);
        scheduler.passMillis(60_000);

        assertThat(grant.isHeld()).isTrue();
        assertThat(neverRun).hasSize(1);
    }

    @Test
    void after_close_there_are_no_renewals_and_no_reports() {
        KeepAlive keepAlive = keep(this::noteAndRenew);
        scheduler.passMillis(1);
        keepAlive.close();
        assertThat(scheduler.size()).isZero();
        scheduler.passMillis(60_000);

        assertThat(renewals).isEmpty();
        assertThat(heard).isEmpty();
        assertThat(scheduler.size()).isZero();
    }

    @Test
    void redisson_7272_no_renewal_is_sent_once_the_grant_is_released_even_if_nobody_closes_it() {
        keep(this::noteAndRenew);
        scheduler.passMillis(4_000);
        assertThat(renewals).hasSize(1);

        grant.end();
        scheduler.passMillis(60_000);

        assertThat(renewals).hasSize(1);
        assertThat(heard).containsExactly("renewed");
        assertThat(scheduler.size()).isZero();
    }

    @Test
    void redisson_5115_a_holder_that_reports_no_progress_loses_its_lease_and_learns_why() {
        KeepAlive keepAlive = KeepAlive.start(
                watchdog(this::noteAndRenew),
                grant,
                RenewalTerms.PLAIN.withProgressWithin(Duration.ofSeconds(5)),
                listener);
        for (int i = 0; i < 5; i++) {
            scheduler.passMillis(4_000);
            keepAlive.progress();
        }
        scheduler.passMillis(4_999);
        assertThat(grant.isHeld()).isTrue();

        scheduler.passMillis(1);
        int sent = renewals.size();
        scheduler.passMillis(60_000);

        assertThat(grant.isHeld()).isFalse();
        assertThat(renewals).hasSize(sent);
        assertThat(keepAlive.loss()).map(it -> it.reason()).contains(Loss.NO_PROGRESS);
        assertThat(heard).endsWith("lost, held false");
    }

    @Test
    void a_revoked_holder_gets_one_notice_and_is_still_renewed() {
        Notice notice = new Notice(Duration.ofSeconds(30), "maintenance", "ops");
        List<Notice> told = new ArrayList<>();
        Watchdog revoking = watchdog(due -> {
            due.lease().extend(clock.read());
            due.result().revoking(notice, clock.read());
            due.result().renewed();
        });
        KeepAlive keepAlive = KeepAlive.start(revoking, grant, RenewalTerms.PLAIN, new LeaseListener() {
            @Override
            public void revoking(Grant revoked, Notice why) {
                told.add(why);
            }

            @Override
            public void lost(Grant lost, String reason) {}
        });
        scheduler.passMillis(20_000);

        assertThat(told).containsExactly(notice);
        assertThat(keepAlive.loss()).isEmpty();
        assertThat(grant.isHeld()).isTrue();
    }

    @Test
    void a_lease_is_not_renewed_for_longer_than_it_may_be_held() {
        KeepAlive keepAlive = KeepAlive.start(
                watchdog(this::noteAndRenew), grant, RenewalTerms.PLAIN.withMaxHold(Duration.ofSeconds(30)), listener);
        scheduler.passMillis(29_999);
        assertThat(grant.isHeld()).isTrue();

        scheduler.passMillis(1);

        assertThat(keepAlive.loss()).map(it -> it.reason()).contains(Loss.MAX_HOLD);
        assertThat(grant.isHeld()).isFalse();
    }

    @Test
    void a_lease_whose_holder_has_died_is_not_renewed() throws InterruptedException {
        Thread worker = new Thread(() -> {});
        worker.start();
        worker.join();
        KeepAlive keepAlive =
                KeepAlive.start(watchdog(this::noteAndRenew), grant, RenewalTerms.PLAIN.withHolder(worker), listener);
        scheduler.passMillis(1);

        assertThat(keepAlive.loss()).map(it -> it.reason()).contains(Loss.HOLDER_DIED);
    }

    @Test
    void the_holder_is_interrupted_after_a_loss_but_not_after_close() {
        KeepAlive first = KeepAlive.start(
                watchdog(due -> due.result().refused(Loss.NOT_HELD, "revoked")),
                grant,
                RenewalTerms.PLAIN.interruptingHolder(),
                listener);
        scheduler.passMillis(4_000);
        assertThat(Thread.interrupted()).isTrue();
        assertThat(first.loss()).map(it -> it.reason()).contains(Loss.NOT_HELD);

        Grant next = FakeCluster.grant(clock, "a", 65_537, TTL);
        List<RenewalSender.Result> late = new ArrayList<>();
        KeepAlive second = KeepAlive.start(
                watchdog(due -> late.add(due.result())), next, RenewalTerms.PLAIN.interruptingHolder(), listener);
        scheduler.passMillis(4_000);
        second.close();
        late.get(0).refused(Loss.NOT_HELD, "revoked");
        scheduler.passMillis(10_000);

        assertThat(Thread.interrupted()).isFalse();
        assertThat(second.loss()).isEmpty();
    }

    @Test
    void a_grant_is_not_held_after_its_deadline_or_a_suspend_until_it_is_renewed() {
        clock.pass(grant.deadlineNanos() - clock.nanoTime() - 1);
        assertThat(grant.isHeld()).isTrue();
        clock.pass(1);
        assertThat(grant.isHeld()).isFalse();

        grant.lease().extend(clock.read());
        assertThat(grant.isHeld()).isTrue();
        clock.suspendMillis(1_500);
        assertThat(grant.isHeld()).isFalse();
        grant.lease().extend(clock.read());
        assertThat(grant.isHeld()).isTrue();
    }

    @Test
    void a_late_response_to_an_earlier_renewal_does_not_shorten_the_lease() {
        ClientClock.Reading earlier = clock.read();
        clock.passMillis(500);
        grant.lease().extend(clock.read());
        long deadline = grant.deadlineNanos();

        grant.lease().extend(earlier);

        assertThat(grant.deadlineNanos()).isEqualTo(deadline);
    }

    private void noteAndRenew(RenewalSender.Due due) {
        renewals.add(clock.nanoTime());
        renew(due);
    }

    private void renew(RenewalSender.Due due) {
        due.lease().extend(clock.read());
        due.result().renewed();
    }

    private KeepAlive keep(RenewalSender renewing) {
        return KeepAlive.start(watchdog(renewing), grant, RenewalTerms.PLAIN, listener);
    }

    private Watchdog watchdog(RenewalSender renewing) {
        return scheduler.watchdog(Runnable::run, renewing);
    }
}
