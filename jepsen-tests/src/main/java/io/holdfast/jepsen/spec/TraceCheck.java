package io.holdfast.jepsen.spec;

import io.holdfast.jepsen.checker.Verdict;
import io.holdfast.statemachine.disk.Folders;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Checks whether the specification of replication allows what real nodes did. TLC follows their traces step by step.
 */
public final class TraceCheck {
    /** The end of the names of trace files. The name of the node comes before it. */
    public static final String SUFFIX = ".trace.jsonl";

    /** The system property that makes a node write a trace. */
    public static final String PROPERTY = "holdfast.trace";

    private static final String SPECIFICATION = "ReplicationTrace.tla";
    private static final String RULE = "specification";

    /** TLC supports at most 65,535 steps. The next part continues from the state after the last one. */
    private static final int MAX_STEPS = 50_000;

    private static final Pattern DONE = Pattern.compile("^(\\d+)$", Pattern.MULTILINE);
    private static final Pattern STATE =
            Pattern.compile("^<<\\s*\"state\",\\s*(.*?)\\s*>>\\n(?=\\S)", Pattern.MULTILINE | Pattern.DOTALL);

    private final Path specifications;
    private final int maxSteps;

    /**
     * Uses the specifications in a folder.
     *
     * @param specifications contains {@code ReplicationTrace.tla}
     */
    public TraceCheck(Path specifications) {
        this(specifications, MAX_STEPS);
    }

    TraceCheck(Path specifications, int maxSteps) {
        this.specifications = specifications.toAbsolutePath();
        this.maxSteps = maxSteps;
    }

    /** {@return the trace of each node in a folder} */
    public static Map<String, Path> traces(Path folder) throws IOException {
        try (Stream<Path> files = Files.list(folder)) {
            Map<String, Path> traces = new TreeMap<>();
            files.forEach(file -> {
                String name = String.valueOf(file.getFileName());
                if (name.endsWith(SUFFIX)) {
                    traces.put(name.substring(0, name.length() - SUFFIX.length()), file);
                }
            });
            return traces;
        }
    }

    /**
     * Checks the traces of a cluster from its first start on.
     *
     * @param traces the file of each node
     * @return the result, which names the first event that the specification does not allow, or wrong grants
     */
    public Verdict check(Map<String, Path> traces) throws IOException, InterruptedException {
        TraceSteps trace = new TraceSteps(traces);
        List<TraceSteps.Step> steps = trace.steps();
        String state = "<<>>";
        for (int first = 0; first < steps.size(); first += maxSteps) {
            List<TraceSteps.Step> part = steps.subList(first, Math.min(steps.size(), first + maxSteps));
            String output = follow(trace, part, state);
            int done = DONE.matcher(output)
                    .results()
                    .mapToInt(match -> Integer.parseInt(match.group(1)))
                    .max()
                    .orElse(0);
            if (done < part.size()) {
                if (!output.contains("Model checking completed")) {
                    throw new IllegalStateException("TLC did not check the traces:\n" + output);
                }
                TraceSteps.Step refused = part.get(done);
                return new Verdict(
                        RULE,
                        trace.eventCount(),
                        List.of("not allowed: " + refused.cause() + ", as the step " + refused.text()));
            }
            Matcher end = STATE.matcher(output);
            if (!end.find()) {
                throw new IllegalStateException("TLC did not print the last state:\n" + output);
            }
            state = end.group(1);
        }
        return new Verdict(RULE, trace.eventCount(), GrantTrace.problems(traces));
    }

    private String follow(TraceSteps trace, List<TraceSteps.Step> steps, String state)
            throws IOException, InterruptedException {
        Path folder = Files.createTempDirectory("holdfast-trace");
        try {
            Files.writeString(
                    folder.resolve("RecordedTrace.tla"),
                    "---- MODULE RecordedTrace ----\nEXTENDS Integers\nSteps == <<\n"
                            + steps.stream().map(TraceSteps.Step::text).collect(Collectors.joining(",\n"))
                            + "\n>>\nStart == " + state + "\n====\n");
            Files.writeString(
                    folder.resolve("Trace.cfg"),
                    String.format(
                            Locale.ROOT,
                            """
                            CONSTANTS
                                Node = %s
                                Members = %s
                                MaxTerm = %d
                                MaxIndex = 0
                                MaxConfigs = 1
                                HasSnapshots = TRUE
                                Pieces = "checked"
                                OneAtATime = TRUE
                            SPECIFICATION TraceSpec
                            CHECK_DEADLOCK FALSE
                            """,
                            TraceSteps.set(trace.nodes()),
                            TraceSteps.set(trace.firstMembers()),
                            trace.termCount()));
            for (String name : List.of("Replication.tla", SPECIFICATION)) {
                Files.copy(specifications.resolve(name), folder.resolve(name));
            }
            return ModelChecker.run(folder, SPECIFICATION, "Trace.cfg", 1);
        } finally {
            Folders.delete(folder);
        }
    }
}
