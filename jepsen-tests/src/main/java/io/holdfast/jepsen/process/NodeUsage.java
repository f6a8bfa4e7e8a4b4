package io.holdfast.jepsen.process;

import io.holdfast.support.server.SystemCommand;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Measures what the process of a node uses. Needs Linux. */
public final class NodeUsage {
    private static final Pattern HISTOGRAM_TOTAL = Pattern.compile("(?m)^Total +[0-9]+ +([0-9]+)$");

    private NodeUsage() {}

    /** {@return the processor time since the start of the process} */
    public static Duration cpuTime(NodeProcess node) {
        return ProcessHandle.of(node.pid())
                .flatMap(process -> process.info().totalCpuDuration())
                .orElseThrow(() -> new IllegalStateException("the CPU time of " + node.id() + " is unknown"));
    }

    /** {@return the resident memory} */
    public static long residentBytes(NodeProcess node) {
        return Long.parseLong(SystemCommand.run("ps", "-o", "rss=", "-p", Long.toString(node.pid()))
                        .strip())
                * 1024;
    }

    /** {@return the size of all live objects, after a garbage collection} */
    public static long liveHeapBytes(NodeProcess node) {
        String histogram = histogram(node);
        Matcher total = HISTOGRAM_TOTAL.matcher(histogram);
        if (!total.find()) {
            throw new IllegalStateException("jcmd printed no total: " + histogram);
        }
        return Long.parseLong(total.group(1));
    }

    /** {@return the number and size of the live objects of each class, after a garbage collection} */
    public static String histogram(NodeProcess node) {
        return SystemCommand.jcmd(node.pid(), "GC.class_histogram");
    }

    /** Runs a full garbage collection, which stops all threads of the node meanwhile. */
    public static void collectGarbage(NodeProcess node) {
        var unused =
                SystemCommand.jcmd(node.pid(), "GC.class_histogram"); // GC.run would start only a concurrent collection
    }

    /** Makes G1 mark the live objects, while the node continues. Needs {@link JavaCommand#likeTheLauncher}. */
    public static void markHeap(NodeProcess node) {
        var unused = SystemCommand.jcmd(node.pid(), "GC.run");
    }

    /** {@return the number of open files and sockets} */
    public static long openFiles(NodeProcess node) {
        return countInProc(node, "fd");
    }

    /** {@return the number of threads} */
    public static long threads(NodeProcess node) {
        return countInProc(node, "task");
    }

    private static long countInProc(NodeProcess node, String folder) {
        try (Stream<Path> entries = Files.list(Path.of("/proc", Long.toString(node.pid()), folder))) {
            return entries.count();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read the process of " + node.id(), e);
        }
    }

    /** {@return the space that the data folder uses; a file that snapshots share counts once} */
    public static long diskBytes(NodeProcess node) {
        // du fails if the node deletes a file meanwhile, but it still prints the sum.
        String sum = SystemCommand.run(
                "sh", "-c", "du -sk \"$0\" 2>/dev/null | cut -f 1", node.data().toString());
        return Long.parseLong(sum.strip()) * 1024;
    }
}
