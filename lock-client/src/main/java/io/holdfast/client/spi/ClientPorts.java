package io.holdfast.client.spi;

import java.util.concurrent.Executor;

/**
 * The clock, threads and connections that a client uses.
 *
 * @param clock the clocks for all deadlines and pauses
 * @param scheduler the thread that renews leases; closed with the client
 * @param endpoints the connections to nodes; closed with the client
 * @param listeners calls the listeners
 */
public record ClientPorts(ClientClock clock, RenewalScheduler scheduler, Endpoints endpoints, Executor listeners) {}
