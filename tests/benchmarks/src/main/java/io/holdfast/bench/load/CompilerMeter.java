package io.holdfast.bench.load;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Measures the processor time of the threads that compile Java code. Only Linux reports it. */
public final class CompilerMeter {
    private final List<ProcessHandle> processes;
    private final Map<Path, Long> nanosAtStart;

    /** Starts the measurement. A process that is no JVM has no such threads. */
    CompilerMeter(List<ProcessHandle> processes) {
        this.processes = processes;
        this.nanosAtStart = nanosByThread();
    }

    /** {@return whether this system reports the processor time of each thread} */
    public static boolean isAvailable() {
        return Files.isReadable(Path.of("/proc/self/schedstat"));
    }

    /** {@return whether a thread of HotSpot with this name compiles} Linux knows only the first 15 characters. */
    public static boolean isCompiler(String threadName) {
        return threadName.matches("C[12] Compiler.*");
    }

    /** {@return the processor time since the start} A JVM ends only idle compiler threads, so little is missed. */
    Duration used() {
        return Duration.ofNanos(nanosByThread().entrySet().stream()
                .mapToLong(it -> it.getValue() - nanosAtStart.getOrDefault(it.getKey(), 0L))
                .sum());
    }

    private Map<Path, Long> nanosByThread() {
        Map<Path, Long> nanos = new HashMap<>();
        for (ProcessHandle process : processes) {
            for (Path thread : threadsOf(process)) {
                try {
                    if (isCompiler(Files.readString(thread.resolve("comm")).strip())) {
                        String times = Files.readString(thread.resolve("schedstat"));
                        nanos.put(thread, Long.parseLong(times.split(" ", 2)[0]));
                    }
                } catch (IOException e) {
                    // the thread has ended
                }
            }
        }
        return nanos;
    }

    private static List<Path> threadsOf(ProcessHandle process) {
        try (Stream<Path> threads = Files.list(Path.of("/proc", Long.toString(process.pid()), "task"))) {
            return threads.toList();
        } catch (IOException e) {
            return List.of(); // the process has ended, or this is not Linux
        }
    }
}
