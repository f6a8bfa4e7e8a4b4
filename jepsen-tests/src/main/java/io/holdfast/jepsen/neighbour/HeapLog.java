package io.holdfast.jepsen.neighbour;

import io.holdfast.jepsen.process.NodeProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/** Reads the heap of a node from the log of its garbage collector, which also works if the node hangs or has ended. */
final class HeapLog {
    private static final String FILE = "gc.log";

    /** The option of the JVM that writes the log into the folder of the node. */
    static final String OPTION = "-Xlog:gc:file=" + FILE + "::filecount=0";

    private static final Pattern AFTER_COLLECTION = Pattern.compile("M->(\\d+)M\\(");

    private final Path file;
    private final int earlier;

    /** Starts at the present end of the log. */
    HeapLog(NodeProcess node) {
        file = node.folder().resolve(FILE);
        earlier = read().size();
    }

    /** {@return the most heap that was in use after a collection; 0 if there was none, or if there is no log} */
    int peakMib() {
        return read().stream().skip(earlier).max(Integer::compare).orElse(0);
    }

    private List<Integer> read() {
        try {
            return AFTER_COLLECTION
                    .matcher(Files.exists(file) ? Files.readString(file) : "")
                    .results()
                    .map(it -> Integer.valueOf(it.group(1)))
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read " + file, e);
        }
    }
}
