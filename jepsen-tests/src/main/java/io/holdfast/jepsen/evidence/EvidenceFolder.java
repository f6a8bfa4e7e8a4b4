package io.holdfast.jepsen.evidence;

import com.fasterxml.jackson.databind.MappingIterator;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SequenceWriter;
import com.fasterxml.jackson.databind.SerializationFeature;
import io.holdfast.client.LockEvent;
import io.holdfast.jepsen.health.HealthRecord;
import io.holdfast.jepsen.history.RunHistory;
import io.holdfast.jepsen.load.EventLog;
import io.holdfast.jepsen.nemesis.InjectedFault;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The evidence of a run on disk: {@code history.jsonl}, {@code faults.jsonl}, {@code served.jsonl}, {@code after.json},
 * {@code health.json}, and {@code events-NAME.jsonl} for each watcher.
 *
 * @param path the folder
 */
public record EvidenceFolder(Path path) {
    private static final ObjectMapper MAPPER = new ObjectMapper();
    private static final String EVENTS = "events-";
    private static final String LINES = ".jsonl";

    /** Writes everything except for the events, which the watchers have written already. */
    public void write(Evidence evidence) throws IOException {
        evidence.history().write(path.resolve("history.jsonl"));
        writeLines("faults.jsonl", evidence.faults());
        writeLines("served.jsonl", evidence.served());
        writeJson("after.json", evidence.after());
        writeJson("health.json", evidence.health());
    }

    /** {@return the file for the events of a watcher} */
    public Path events(String watcher) {
        return path.resolve(EVENTS + watcher + LINES);
    }

    /** {@return the evidence; missing files count as empty} */
    public Evidence read() throws IOException {
        Map<String, List<LockEvent>> events = new TreeMap<>();
        try (var files = Files.newDirectoryStream(path, EVENTS + "*" + LINES)) {
            for (Path file : files) {
                String name = file.getFileName().toString();
                events.put(name.substring(EVENTS.length(), name.length() - LINES.length()), EventLog.read(file));
            }
        }
        return new Evidence(
                RunHistory.read(path.resolve("history.jsonl")),
                events,
                readLines("faults.jsonl", InjectedFault.class),
                readLines("served.jsonl", Served.class),
                Files.exists(path.resolve("after.json"))
                        ? readJson("after.json", FinalState.class)
                        : FinalState.UNKNOWN,
                Files.exists(path.resolve("health.json"))
                        ? readJson("health.json", HealthRecord.class)
                        : HealthRecord.UNKNOWN);
    }

    /** Writes an object as indented JSON. */
    public void writeJson(String name, Object value) throws IOException {
        Files.writeString(
                path.resolve(name),
                MAPPER.writer(SerializationFeature.INDENT_OUTPUT).writeValueAsString(value) + "\n");
    }

    /** {@return an object that was written here} */
    public <T> T readJson(String name, Class<T> type) throws IOException {
        return MAPPER.readValue(path.resolve(name).toFile(), type);
    }

    private void writeLines(String name, List<?> values) throws IOException {
        try (SequenceWriter lines = MAPPER.writer()
                .withRootValueSeparator("\n")
                .writeValues(path.resolve(name).toFile())) {
            lines.writeAll(values);
        }
    }

    private <T> List<T> readLines(String name, Class<T> type) throws IOException {
        if (!Files.exists(path.resolve(name))) {
            return List.of();
        }
        try (MappingIterator<T> lines =
                MAPPER.readerFor(type).readValues(path.resolve(name).toFile())) {
            return lines.readAll();
        }
    }
}
