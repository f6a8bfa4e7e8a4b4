package io.holdfast.server.net;

import io.holdfast.core.model.ClientOrigin;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Counts the unsupported requests of one port by their kind, and logs the first of each kind. Thread safe. */
public final class UnsupportedRequests {
    private static final Logger LOG = LoggerFactory.getLogger(UnsupportedRequests.class);

    /** Clients choose the names of their requests, so all further kinds count as one (invariant I8). */
    static final int MAX_KINDS = 50;

    private static final int MAX_KIND_CHARS = 200;
    private static final Pattern UNPRINTABLE = Pattern.compile("[^ -~]");

    private final Map<String, Seen> byKind = new TreeMap<>();

    /** The requests of one kind, with the client and the {@link System#nanoTime} of the latest. */
    public record Seen(String kind, long count, ClientOrigin origin, long nanos) {}

    synchronized void record(String given, ClientOrigin origin) {
        String kind = UNPRINTABLE
                .matcher(given.substring(0, Math.min(given.length(), MAX_KIND_CHARS)))
                .replaceAll("?");
        if (byKind.size() >= MAX_KINDS && !byKind.containsKey(kind)) {
            kind = "further kinds";
        }
        Seen before = byKind.get(kind);
        byKind.put(kind, new Seen(kind, before == null ? 1 : before.count + 1, origin, System.nanoTime()));
        if (before == null) {
            LOG.warn("Unsupported request at the {} port from {}: {}", origin.protocol(), origin.address(), kind);
        }
    }

    synchronized List<Seen> all() {
        return List.copyOf(byKind.values());
    }
}
