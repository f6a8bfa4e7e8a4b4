package io.holdfast.bench.load;

import io.holdfast.bench.system.LockSystem;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Decides how long a load runs before it is measured. Used by one thread. */
final class WarmUp {
    /** The compilers are quiet if, in this time, they use less than {@link #QUIET_PERCENT} of one core together. */
    static final Duration WINDOW = Duration.ofSeconds(10);

    static final int QUIET_PERCENT = 5;

    /** Lets time pass under the load. */
    @FunctionalInterface
    interface Load {
        /** {@return the processor time of the compilers meanwhile; the whole time if that is not known} */
        Duration runFor(Duration time) throws InterruptedException;
    }

    private final Load load;
    private final Duration limit;
    private final boolean endsWhenQuiet;
    private boolean isFirst = true;
    private Duration took = Duration.ZERO;
    private boolean wasQuiet;

    /** @param limit with {@code endsWhenQuiet} the most for each load; otherwise the time for the first one */
    WarmUp(Load load, Duration limit, boolean endsWhenQuiet) {
        this.load = load;
        this.limit = limit;
        this.endsWhenQuiet = endsWhenQuiet;
    }

    /** {@return a warm-up that watches the compilers of the servers and of the callers} */
    static WarmUp of(LockSystem system, Sizes sizes) {
        Load load = time -> {
            List<ProcessHandle> all = Stream.concat(system.servers().stream(), Stream.of(ProcessHandle.current()))
                    .toList();
            CompilerMeter compilers = new CompilerMeter(all);
            Thread.sleep(time);
            return CompilerMeter.isAvailable() ? compilers.used() : time;
        };
        return new WarmUp(load, Duration.ofSeconds(sizes.warmSeconds()), sizes.warmsUntilQuiet());
    }

    /**
     * Waits while a load runs.
     *
     * @return false if the compilers should have become quiet, but have not
     */
    boolean await() throws InterruptedException {
        if (!endsWhenQuiet) {
            took = nextFixedTime();
            var unused = load.runFor(took);
            return true;
        }
        took = Duration.ZERO;
        wasQuiet = false;
        while (!wasQuiet && took.compareTo(limit) < 0) {
            wasQuiet = load.runFor(WINDOW).toNanos() * 100 < WINDOW.toNanos() * QUIET_PERCENT;
            took = took.plus(WINDOW);
        }
        return wasQuiet;
    }

    /** {@return the fixed time for the next load} Later loads find much of their code compiled. */
    Duration nextFixedTime() {
        Duration time = isFirst ? limit : limit.dividedBy(3);
        isFirst = false;
        return time;
    }

    /** Treats the next load as the first one, after the servers have started again. */
    void restart() {
        isFirst = true;
    }

    /** Adds the figures of the last {@link #await}, if it has watched the compilers. */
    void addTo(Map<String, Double> figures) {
        if (endsWhenQuiet) {
            figures.put("warmUpSeconds", (double) took.toSeconds());
            figures.put("neverQuiet", wasQuiet ? 0.0 : 1.0);
        }
    }
}
