package io.holdfast.client.internal.lease;

import io.holdfast.client.ClientObserver;
import io.holdfast.client.spi.ClientClock;
import io.holdfast.client.spi.RenewalScheduler;

/**
 * The clock, threads and sender with which a client renews all its leases.
 *
 * @param clock the clock of all deadlines
 * @param scheduler the thread on which leases are renewed
 * @param reports runs all code of the application, so that it delays no renewal
 * @param renewals sends renewals
 * @param observer receives what is held and lost
 * @param holds knows what the client holds and renews
 */
public record Watchdog(
        ClientClock clock,
        RenewalScheduler scheduler,
        CallbackExecutor reports,
        RenewalSender renewals,
        ClientObserver observer,
        HoldRegistry holds) {
    Watchdog withRenewals(RenewalSender other) {
        return new Watchdog(clock, scheduler, reports, other, observer, holds);
    }
}
