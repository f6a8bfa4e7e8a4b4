package io.holdfast.client.internal.lease;

import io.holdfast.client.ClientObserver;
import io.holdfast.client.spi.Agenda;
import io.holdfast.client.spi.ClientClock;

/**
 * The clock, threads and sender with which a client renews all its leases.
 *
 * @param clock the clock of all deadlines
 * @param agenda the thread on which leases are renewed
 * @param reports runs all code of the application, so that it delays no renewal
 * @param renewals sends renewals
 * @param observer receives what is held and lost
 * @param holds knows what the client holds and renews
 */
public record Watchdog(
        ClientClock clock,
        Agenda agenda,
        Reports reports,
        RenewalSender renewals,
        ClientObserver observer,
        HoldRegistry holds) {
    Watchdog withRenewals(RenewalSender other) {
        return new Watchdog(clock, agenda, reports, other, observer, holds);
    }
}
