package io.holdfast.jepsen.neighbour;

import io.holdfast.jepsen.process.NodeProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads the heap of a node from the log of its garbage collector, which also works if the node hangs or has ended. */
final class HeapLog {
    private static final String FILE = "gc.log";

    /** The option of the JVM that writes the log into the folder of the node. */
    static final String OPTION = "-Xlog:gc,gc+init:file=" + FILE + "::filecount=0";

    private static final Pattern MAX_HEAP = Pattern.compile("Heap Max Capacity: (\\d+)M");
    private static final Pattern AFTER_ANY_COLLECTION = Pattern.compile("M->(\\d+)M\\(");
    private static final Pattern AFTER_FULL_COLLECTION = Pattern.compile("Pause Full .*M->(\\d+)M\\(");

    private final Path file;
    private final int startOffset;

    /** Starts at the present end of the log. */
    HeapLog(NodeProcess node) {
        file = node.folder().resolve(FILE);
        startOffset = read().length();
    }

    /** {@return the most heap after any collection, in percent of the maximum; includes old garbage; 0 if unknown} */
    int peakPercent() {
        return highestPercent(AFTER_ANY_COLLECTION);
    }

    /** {@return the most heap after a full collection, in percent of the maximum; 0 if there was none} */
    int livePercent() {
        return highestPercent(AFTER_FULL_COLLECTION);
    }

    private int highestPercent(Pattern collection) {
        String log = read();
        Matcher max = MAX_HEAP.matcher(log);
        int mib = collection
                .matcher(log.substring(Math.min(startOffset, log.length())))
                .results()
                .mapToInt(it -> Integer.parseInt(it.group(1)))
                .max()
                .orElse(0);
        return max.find() ? Math.ceilDiv(100 * mib, Integer.parseInt(max.group(1))) : 0;
    }

    private String read() {
        try {
            return Files.exists(file) ? Files.readString(file) : "";
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read " + file, e);
        }
    }
}
