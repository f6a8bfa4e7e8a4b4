package io.holdfast.jepsen.longrun;

import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.process.NodeUsage;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.util.regex.Pattern;

/**
 * Measures the live heap of a node without a full collection, whose pause would cause elections. G1 marks the live
 * objects while the node runs, and logs their size for each region of the heap. Young regions do not count, because G1
 * does not mark them.
 */
final class MarkedHeap {
    private static final String FILE = "marking.log";

    /** The option of the JVM that writes the log into the folder of the node. */
    static final String OPTION = "-Xlog:gc+liveness=trace:file=" + FILE + ":none:filecount=0";

    private static final String TABLE_START = "PHASE Post-Marking";
    private static final String TABLE_END = "SUMMARY";

    /** A row has the type of the region, its addresses, its used bytes and its live bytes. */
    private static final Pattern OLD_REGION = Pattern.compile("### +(?:OLD|HUMS|HUMC) +\\S+ +\\d+ +(\\d+) ");

    private MarkedHeap() {}

    /** {@return the size of the live old objects, after a new round of marking} */
    static long bytes(NodeProcess node) {
        NodeUsage.markHeap(node);
        try {
            return bytesIn(Files.readString(node.folder().resolve(FILE)));
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read the marking log of " + node.id(), e);
        }
    }

    /** {@return the size in the last complete table of a log} */
    static long bytesIn(String log) {
        int start = log.lastIndexOf(TABLE_START, log.lastIndexOf(TABLE_END));
        String table = start < 0 ? "" : log.substring(start, log.indexOf(TABLE_END, start));
        return OLD_REGION
                .matcher(table)
                .results()
                .mapToLong(row -> Long.parseLong(row.group(1)))
                .reduce(Long::sum)
                .orElseThrow(() -> new IllegalStateException(FILE + " has no old regions after " + TABLE_START));
    }
}
