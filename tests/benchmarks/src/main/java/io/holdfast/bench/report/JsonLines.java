package io.holdfast.bench.report;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.UncheckedIOException;

/** Writes and reads plans, results and summaries as JSON, one line each. */
public final class JsonLines {
    private static final ObjectMapper MAPPER = new ObjectMapper();

    private JsonLines() {}

    /** {@return a record as one line} */
    public static String write(Record value) {
        try {
            return MAPPER.writeValueAsString(value);
        } catch (JsonProcessingException e) {
            throw new UncheckedIOException("a record cannot be written", e);
        }
    }

    /** Reads a record that {@link #write} has written. */
    public static <T extends Record> T read(String line, Class<T> kind) {
        try {
            return MAPPER.readValue(line, kind);
        } catch (JsonProcessingException e) {
            throw new UncheckedIOException("not a " + kind.getSimpleName() + ": " + line, e);
        }
    }

    /**
     * {@return a summary for scripts: the median of each figure, and the lowest and highest value if there were several
     * rounds}
     */
    public static String summary(RoundSummary summary) {
        ObjectNode node = MAPPER.createObjectNode()
                .put("system", summary.system())
                .put("workload", summary.workload())
                .put("clients", summary.clients())
                .put("rounds", summary.rounds());
        summary.figures().forEach((figure, spread) -> {
            node.put(figure, rounded(spread.median()));
            if (summary.rounds() > 1) {
                node.put(figure + "Least", rounded(spread.least()));
                node.put(figure + "Most", rounded(spread.most()));
            }
        });
        return node.toString();
    }

    private static double rounded(double value) {
        return Math.round(value * 1_000) / 1_000.0;
    }
}
