package io.holdfast.jepsen.longrun;

import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.process.NodeUsage;

/** Something that a node uses and that must level off, with the growth that still counts as noise. */
public enum NodeResource {
    /** The live objects that have survived a collection. */
    HEAP("live heap, MiB", 8),
    /** Includes the whole heap, and the native memory of the JVM, Netty and RocksDB. */
    RESIDENT_MEMORY("resident memory, MiB", 32),
    /** Includes sockets. */
    OPEN_FILES("open files", 16),
    /** Includes the threads of the JVM and of RocksDB. */
    THREADS("threads", 8),
    /** The data folder. The tolerance is one file of the log. */
    DISK("disk use, MiB", 16);

    private final String title;
    private final int tolerance;

    NodeResource(String title, int tolerance) {
        this.title = title;
        this.tolerance = tolerance;
    }

    /** {@return the name with the unit} */
    public String title() {
        return title;
    }

    int tolerance() {
        return tolerance;
    }

    long measure(NodeProcess node) {
        return switch (this) {
            case HEAP -> MarkedHeap.bytes(node) >> 20;
            case RESIDENT_MEMORY -> NodeUsage.residentBytes(node) >> 20;
            case OPEN_FILES -> NodeUsage.openFiles(node);
            case THREADS -> NodeUsage.threads(node);
            case DISK -> NodeUsage.diskBytes(node) >> 20;
        };
    }
}
