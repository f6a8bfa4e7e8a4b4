package io.holdfast.jepsen.nemesis;

import io.holdfast.jepsen.network.ClockedHosts;
import io.holdfast.jepsen.process.ClientProcess;
import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.process.RepeatedAction;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** Faults of clocks. */
final class ClockFaults {
    private static final int MAX_OFFSET_SECONDS = 3_600;
    private static final long INTERVAL_NANOS = ClockedHosts.LATENCY.toNanos() + TimeUnit.MILLISECONDS.toNanos(200);

    private ClockFaults() {}

    /** The wall clock of each node and client jumps up to an hour ahead or back, again and again. */
    static Nemesis jump() {
        return (targets, random) -> {
            ClockedHosts clocks = (ClockedHosts) targets.hosts();
            List<String> hosts = new ArrayList<>(targets.clientNames());
            targets.cluster().nodes().stream().map(NodeProcess::id).forEach(hosts::add);
            Random offsets = new Random(random.nextLong());
            RepeatedAction jumps = new RepeatedAction(() -> {
                hosts.forEach(host -> clocks.set(
                        host, Duration.ofSeconds(offsets.nextInt(2 * MAX_OFFSET_SECONDS) - MAX_OFFSET_SECONDS)));
                LockSupport.parkNanos(INTERVAL_NANOS);
            });
            return new Fault("setting all wall clocks up to an hour wrong", () -> {
                long off = targets.clients().stream()
                        .filter(ClientProcess::isRunning)
                        .mapToLong(ClientProcess::wallClockOffSeconds)
                        .map(Math::abs)
                        .max()
                        .orElse(0);
                jumps.stop();
                hosts.forEach(host -> clocks.set(host, Duration.ZERO));
                return off < 2 ? "" : "the clock of a process was " + off + " s wrong";
            });
        };
    }
}
