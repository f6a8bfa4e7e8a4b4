package io.holdfast.statemachine.ratis.wire;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs and remembers the messages that were refused because they belong to another node or cluster. Thread safe. */
public final class WrongPeers {
    private static final Logger LOG = LoggerFactory.getLogger(WrongPeers.class);

    /** Nodes repeat their requests within seconds. After this time without a refusal, its cause is gone. */
    static final Duration REMEMBERED = Duration.ofSeconds(15);

    /** Limits memory and log lines, because the sender of a message chooses a part of the reason. */
    static final int MAX_REASONS = 8;

    private static final int MAX_REASON_LENGTH = 400;

    private final LongSupplier nanoTime;

    /** When each reason last occurred, the oldest first. Guarded by this object's monitor. */
    private final SequencedMap<String, Long> reasons = new LinkedHashMap<>();

    public WrongPeers(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    /** Records a refusal, and logs it unless it is a repetition. */
    public synchronized void report(String reason) {
        String text = reason.substring(0, Math.min(reason.length(), MAX_REASON_LENGTH))
                .replaceAll("\\p{Cntrl}", "?");
        forgetOld();
        boolean isNew = !reasons.containsKey(text);
        if (isNew && reasons.size() >= MAX_REASONS) {
            return;
        }
        reasons.putLast(text, nanoTime.getAsLong());
        if (isNew) {
            LOG.warn("Refused a message of another node: {}", text);
        }
    }

    /** {@return the reasons of the refusals in the last seconds, sorted} */
    public synchronized List<String> recent() {
        forgetOld();
        return reasons.keySet().stream().sorted().toList();
    }

    private void forgetOld() {
        long now = nanoTime.getAsLong();
        reasons.values().removeIf(lastNanos -> now - lastNanos > REMEMBERED.toNanos());
    }
}
