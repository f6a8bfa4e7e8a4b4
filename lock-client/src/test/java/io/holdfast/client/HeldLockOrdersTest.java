package io.holdfast.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.client.internal.lease.RenewalSender;
import io.holdfast.client.internal.lease.Watchdog;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/**
 * Runs all possible orders of events for one hold. Events of other threads can only come between these steps, because
 * each step is one task of the watchdog or holds its monitor.
 */
class HeldLockOrdersTest {
    /** The events, each of which happens once. */
    private enum Step {
        /** A renewal succeeds. */
        RENEWED,
        /** A renewal is refused because the hold has ended. */
        REFUSED,
        /** A renewal gets no response. */
        FAILED,
        /** Its TTL passes. */
        TTL_PASSES,
        /** Time passes until the next renewal is due. */
        A_THIRD_PASSES,
        /** The holder closes the lock. */
        CLOSED,
        /** Another thread interrupts the holder. */
        INTERRUPTED
    }

    @Test
    void in_any_order_of_renewal_loss_release_and_interrupt_a_hold_ends_exactly_once() {
        int orders = 0;
        List<List<Step>> all = new ArrayList<>();
        continueWith(new ArrayList<>(), EnumSet.allOf(Step.class), all);
        for (List<Step> order : all) {
            new Run(order).check();
            orders++;
        }

        assertThat(orders).isEqualTo(5_040);
    }

    private static void continueWith(List<Step> begun, EnumSet<Step> left, List<List<Step>> all) {
        if (left.isEmpty()) {
            all.add(List.copyOf(begun));
            return;
        }
        for (Step step : left) {
            EnumSet<Step> others = EnumSet.copyOf(left);
            others.remove(step);
            begun.add(step);
            continueWith(begun, others, all);
            begun.remove(begun.size() - 1);
        }
    }

    /** One order. */
    private static final class Run {
        private static final Duration TTL = Duration.ofSeconds(9);

        private final List<Step> order;
        private final FakeClock clock = new FakeClock();
        private final FakeRenewalScheduler scheduler = new FakeRenewalScheduler(clock);
        private final AtomicInteger releases = new AtomicInteger();
        private final AtomicInteger losses = new AtomicInteger();
        private final Grant grant;
        private final HeldLock held;
        private Optional<RenewalSender.Due> underWay = Optional.empty();
        private int renewalsAfterTheEnd;
        private boolean isOver;

        Run(List<Step> order) {
            this.order = order;
            this.grant = FakeCluster.grant(clock, "a", 65_536, TTL);
            Watchdog watchdog = scheduler.watchdog(Runnable::run, this::renew);
            this.held = new HeldLock(
                    new RenewedLock(
                            List.of(grant),
                            KeepAlive.start(
                                    watchdog,
                                    grant,
                                    RenewalTerms.PLAIN.interruptingHolder(),
                                    (lost, why) -> losses.incrementAndGet()),
                            () -> {
                                releases.incrementAndGet();
                                return new ReleaseResult.Released(65_536);
                            },
                            new AtomicInteger()),
                    new TransactionLocks());
        }

        private void renew(RenewalSender.Due due) {
            underWay = Optional.of(due);
            renewalsAfterTheEnd += isOver ? 1 : 0;
        }

        void check() {
            boolean wasInterruptedByOthers = false;
            for (Step step : order) {
                boolean wasOver = isOver;
                wasInterruptedByOthers |= step == Step.INTERRUPTED;
                happen(step);
                isOver = wasOver || step == Step.CLOSED || losses.get() > 0;
                if (isOver) {
                    assertThat(held.isHeld())
                            .as("%s: held after its end", order)
                            .isFalse();
                }
                if (wasOver && !wasInterruptedByOthers) {
                    assertThat(Thread.currentThread().isInterrupted())
                            .as("%s: interrupted after its end", order)
                            .isFalse();
                }
                if (!wasOver) {
                    wasInterruptedByOthers = false;
                    // The thread clears the flag, so that the next interrupt is noticed.
                    var unused = Thread.interrupted();
                }
            }
            scheduler.passMillis(60_000);
            var unused = Thread.interrupted();

            assertThat(losses.get())
                    .as("%s: times that the loss was reported", order)
                    .isLessThanOrEqualTo(1);
            assertThat(releases.get()).as("%s: releases", order).isLessThanOrEqualTo(1);
            assertThat(renewalsAfterTheEnd)
                    .as("%s: renewals after the end", order)
                    .isZero();
            assertThat(scheduler.size())
                    .as("%s: steps planned after the end", order)
                    .isZero();
        }

        private void happen(Step step) {
            switch (step) {
                case RENEWED ->
                    answer(due -> {
                        due.lease().extend(clock.read());
                        due.result().renewed();
                    });
                case REFUSED -> answer(due -> due.result().refused(Loss.NOT_HELD, "gone"));
                case FAILED -> answer(due -> due.result().failed("no answer"));
                case TTL_PASSES -> scheduler.passMillis(TTL.toMillis());
                case A_THIRD_PASSES -> scheduler.passMillis(TTL.toMillis() / 3);
                case CLOSED -> close();
                case INTERRUPTED -> Thread.currentThread().interrupt();
            }
        }

        private void answer(Consumer<RenewalSender.Due> how) {
            Optional<RenewalSender.Due> due = underWay;
            underWay = Optional.empty();
            due.ifPresent(how);
        }

        private void close() {
            try {
                held.close();
            } catch (HoldfastException.LeaseLost e) {
                assertThat(e.token()).isEqualTo(65_536);
            }
        }
    }
}
