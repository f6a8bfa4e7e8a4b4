package io.holdfast.bench.load;

import io.holdfast.bench.system.LockSystem;
import java.time.Duration;
import java.util.Map;

/** Measures the processor time of the servers, and of this process with the callers. */
final class CpuMeter {
    private final LockSystem system;
    private final long began = System.nanoTime();
    private final Duration servers;
    private final Duration own;
    private final CompilerMeter compilers;

    /** Starts the measurement. */
    CpuMeter(LockSystem system) {
        this.system = system;
        this.servers = ofServers();
        this.own = of(ProcessHandle.current());
        this.compilers = new CompilerMeter(system.servers());
    }

    private Duration ofServers() {
        return system.servers().stream().map(CpuMeter::of).reduce(Duration.ZERO, Duration::plus);
    }

    private static Duration of(ProcessHandle process) {
        return process.info().totalCpuDuration().orElse(Duration.ZERO);
    }

    /**
     * Adds the processor time since the start, in percent of one core: two busy cores are 200. The time of the
     * compilers is a part of that of the servers.
     */
    void addTo(Map<String, Double> figures) {
        long elapsed = System.nanoTime() - began;
        figures.put("serverCpuPercent", percent(ofServers().minus(servers), elapsed));
        if (CompilerMeter.isAvailable()) {
            figures.put("compilerCpuPercent", percent(compilers.used(), elapsed));
        }
        figures.put("clientCpuPercent", percent(of(ProcessHandle.current()).minus(own), elapsed));
    }

    private static double percent(Duration used, long elapsedNanos) {
        return 100.0 * used.toNanos() / elapsedNanos;
    }
}
