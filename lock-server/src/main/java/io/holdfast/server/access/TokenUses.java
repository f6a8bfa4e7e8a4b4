package io.holdfast.server.access;

import com.google.protobuf.ByteString;
import io.holdfast.internal.v1.TimedName;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** The tokens that this node has accepted, until the cluster has recorded that. Thread safe. */
public final class TokenUses {
    /** A token that stays in use costs a log entry at this interval. */
    static final long REPORT_MILLIS = 10_000;

    private static final long PRECISION_MILLIS = 1_000;

    private final Map<ByteString, Long> unreported = new ConcurrentHashMap<>();
    private final Map<ByteString, Long> reportedAt = new ConcurrentHashMap<>();

    void add(ByteString hash, long nowMillis) {
        if (nowMillis - unreported.getOrDefault(hash, 0L) >= PRECISION_MILLIS) {
            unreported.put(hash, nowMillis);
        }
    }

    /** {@return the uses to report now; none if each of these tokens was reported a short time ago} */
    public List<TimedName> due(long nowMillis, int max) {
        reportedAt.values().removeIf(it -> Math.abs(nowMillis - it) >= REPORT_MILLIS);
        if (reportedAt.keySet().containsAll(unreported.keySet())) {
            return List.of();
        }
        return unreported.entrySet().stream()
                .sorted(Map.Entry.comparingByValue())
                .limit(max)
                .map(it -> TimedName.newBuilder()
                        .setName(HexFormat.of().formatHex(it.getKey().toByteArray()))
                        .setWallTimeMs(it.getValue())
                        .build())
                .toList();
    }

    /** Forgets the uses that the cluster has recorded. */
    public void reported(List<TimedName> uses, long nowMillis) {
        for (TimedName use : uses) {
            ByteString hash = ByteString.fromHex(use.getName());
            unreported.remove(hash, use.getWallTimeMs());
            reportedAt.put(hash, nowMillis);
        }
    }
}
