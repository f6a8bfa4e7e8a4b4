package io.holdfast.jepsen.support;

import io.holdfast.jepsen.network.SystemCommand;
import io.holdfast.jepsen.process.NodeProcess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The processor time and memory that the process of a node uses. */
public final class NodeUsage {
    private static final Pattern HISTOGRAM_TOTAL = Pattern.compile("(?m)^Total +[0-9]+ +([0-9]+)$");

    private NodeUsage() {}

    static Duration cpuTime(NodeProcess node) {
        return ProcessHandle.of(node.pid())
                .flatMap(process -> process.info().totalCpuDuration())
                .orElseThrow(() -> new IllegalStateException("the CPU time of " + node.id() + " is unknown"));
    }

    static long residentBytes(NodeProcess node) {
        return Long.parseLong(SystemCommand.run("ps", "-o", "rss=", "-p", Long.toString(node.pid()))
                        .strip())
                * 1024;
    }

    /** {@return the size of all live objects, after a garbage collection} */
    public static long liveHeapBytes(NodeProcess node) {
        String jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
        String histogram = SystemCommand.run(jcmd, Long.toString(node.pid()), "GC.class_histogram");
        Matcher total = HISTOGRAM_TOTAL.matcher(histogram);
        if (!total.find()) {
            throw new IllegalStateException("jcmd printed no total: " + histogram);
        }
        return Long.parseLong(total.group(1));
    }
}
