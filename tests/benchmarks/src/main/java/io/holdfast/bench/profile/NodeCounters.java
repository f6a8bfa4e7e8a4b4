package io.holdfast.bench.profile;

import io.holdfast.bench.load.CompilerMeter;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The resource counters of Linux for the processes of the nodes since their start. Unlike wall-clock times, these
 * counters hardly depend on what else runs on the machine.
 *
 * @param cpuNanos the processor time in ns by the name of the thread; threads whose names differ only in a number are
 *     one
 * @param switches how often a thread had to wait or was interrupted
 * @param calls the system calls that read or write
 */
record NodeCounters(Map<String, Long> cpuNanos, long switches, long calls) {
    /** The threads that compile Java code. Their share falls during the first minutes of a process. */
    static final String COMPILATION = "compilation";

    private static final String ENDED = "ended threads";

    /** Copies the map. */
    NodeCounters {
        cpuNanos = Map.copyOf(cpuNanos);
    }

    /** Reads the counters of all nodes, and adds them up. */
    static NodeCounters read(List<ProcessHandle> nodes) {
        Map<String, Long> cpu = new TreeMap<>();
        long switches = 0;
        long calls = 0;
        for (ProcessHandle node : nodes) {
            Path process = Path.of("/proc", Long.toString(node.pid()));
            long ofLive = 0;
            for (Path thread : threads(process)) {
                try {
                    String name = group(Files.readString(thread.resolve("comm")).strip());
                    long nanos = Long.parseLong(
                            Files.readString(thread.resolve("schedstat")).split(" ", 2)[0]);
                    cpu.merge(name, nanos, Long::sum);
                    ofLive += nanos;
                    List<String> status = Files.readAllLines(thread.resolve("status"));
                    switches +=
                            value(status, "voluntary_ctxt_switches:") + value(status, "nonvoluntary_ctxt_switches:");
                } catch (IOException e) {
                    // the thread has ended
                }
            }
            long all = node.info().totalCpuDuration().orElseThrow().toNanos();
            cpu.merge(ENDED, Math.max(0, all - ofLive), Long::sum);
            try {
                List<String> io = Files.readAllLines(process.resolve("io"));
                calls += value(io, "syscr:") + value(io, "syscw:");
            } catch (IOException e) {
                throw new UncheckedIOException("node " + node.pid() + " has ended", e);
            }
        }
        return new NodeCounters(cpu, switches, calls);
    }

    /** Linux knows only the first 15 characters of the name of a thread. */
    private static String group(String thread) {
        return CompilerMeter.isCompiler(thread)
                ? COMPILATION
                : thread.contains("@group") ? "Ratis" : thread.replaceAll("[-# 0-9]+$", "");
    }

    private static List<Path> threads(Path process) {
        try (Stream<Path> threads = Files.list(process.resolve("task"))) {
            return threads.toList();
        } catch (IOException e) {
            throw new UncheckedIOException("a node has ended", e);
        }
    }

    private static long value(List<String> lines, String name) {
        return lines.stream()
                .filter(line -> line.startsWith(name))
                .mapToLong(line -> Long.parseLong(line.substring(name.length()).strip()))
                .findFirst()
                .orElse(0);
    }

    /** {@return what was counted after an earlier reading} */
    NodeCounters since(NodeCounters earlier) {
        Map<String, Long> cpu = new TreeMap<>();
        cpuNanos.forEach((thread, nanos) ->
                cpu.put(thread, Math.max(0, nanos - earlier.cpuNanos.getOrDefault(thread, 0L))));
        return new NodeCounters(cpu, switches - earlier.switches, calls - earlier.calls);
    }

    long totalCpuNanos() {
        return cpuNanos.values().stream().mapToLong(Long::longValue).sum();
    }
}
