package io.holdfast.core.history;

import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Lets leases with equal labels use one string. A client sends the same label with all its requests, and each copy
 * would stay in memory with its lease and events.
 */
public final class SharedLabels {
    static final int MAX_LABELS = 1_024;

    private final Map<String, String> recent = new LinkedHashMap<>();

    /** {@return an equal string that was shared recently, or else this one} */
    public String share(String label) {
        if (recent.size() == MAX_LABELS) {
            recent.clear();
        }
        return recent.computeIfAbsent(label, first -> first);
    }
}
