package io.holdfast.jepsen.report;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.google.common.io.Resources;
import io.holdfast.jepsen.checker.Availability;
import io.holdfast.jepsen.checker.Checker;
import io.holdfast.jepsen.checker.HistoryShrinker;
import io.holdfast.jepsen.checker.Rules;
import io.holdfast.jepsen.checker.Verdict;
import io.holdfast.jepsen.evidence.Evidence;
import io.holdfast.jepsen.history.Action;
import io.holdfast.jepsen.history.Answer;
import io.holdfast.jepsen.history.Operation;
import io.holdfast.jepsen.history.RecordedLease;
import io.holdfast.jepsen.history.RunHistory;
import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import org.jspecify.annotations.Nullable;

/** Writes one self-contained HTML file with the verdicts, the violations, and all operations. */
public final class Report {
    private static final String CHARTS_BUILD = "/META-INF/maven/org.webjars.npm/echarts/pom.properties";
    private static final double MILLI = 1_000_000.0;

    /** A browser draws no more than this quickly. The page says if later operations are left out. */
    private static final int MAX_OPERATIONS = 20_000;

    private static final ObjectMapper MAPPER = JsonMapper.builder()
            .defaultPropertyInclusion(
                    JsonInclude.Value.construct(JsonInclude.Include.NON_NULL, JsonInclude.Include.ALWAYS))
            .build();

    private final Data data;

    /** What the script of the page reads. Times are in ms. */
    private record Data(
            String title,
            String repeat,
            int count,
            List<Rule> verdicts,
            List<Bar> faults,
            List<double[]> served,
            List<Call> operations) {}

    private record Rule(
            String name,
            int operations,
            List<String> problems,
            @Nullable List<Call> convicting) {}

    private record Bar(String nemesis, String what, double from, double until, String effect, long withoutService) {}

    /**
     * An operation: client, action, lock, start, end, result, token, deadline and note. The names are short because
     * there are many.
     */
    private record Call(
            String c,
            Action a,
            String l,
            double s,
            @Nullable Double e,
            Answer r,
            @Nullable String t,
            @Nullable Double d,
            @Nullable String n) {}

    /**
     * Writes nothing yet.
     *
     * @param title of the run
     * @param repeat the command that repeats the run; empty if there is none
     * @param evidence of the run
     * @param verdicts of all rules
     */
    public Report(String title, String repeat, Evidence evidence, List<Verdict> verdicts) {
        data = new Data(
                title,
                repeat,
                evidence.history().operations().size(),
                verdicts.stream()
                        .map(verdict -> rule(verdict, evidence.history()))
                        .toList(),
                evidence.faults().stream()
                        .map(fault -> new Bar(
                                fault.nemesis(),
                                fault.what(),
                                fault.fromNanos() / MILLI,
                                fault.untilNanos() / MILLI,
                                fault.effect(),
                                Availability.longest(evidence, fault).toMillis()))
                        .toList(),
                evidence.served().stream()
                        .map(it -> new double[] {it.askedNanos() / MILLI, it.grantedNanos() / MILLI})
                        .toList(),
                calls(evidence.history()));
    }

    private static Rule rule(Verdict verdict, RunHistory history) {
        Optional<Checker> broken = Rules.OF_HISTORIES.stream()
                .filter(checker -> !verdict.valid() && checker.name().equals(verdict.checker()))
                .findFirst();
        return new Rule(
                verdict.checker(),
                verdict.operations(),
                verdict.problems(),
                broken.map(checker -> calls(new HistoryShrinker(checker).shrink(history)))
                        .orElse(null));
    }

    private static List<Call> calls(RunHistory history) {
        return history.operations().stream()
                .limit(MAX_OPERATIONS)
                .map(Report::call)
                .toList();
    }

    private static Call call(Operation operation) {
        long token = operation.lease().map(RecordedLease::token).orElse(operation.token());
        String note =
                operation.seen().isEmpty() ? operation.note() : operation.seen().toString();
        return new Call(
                operation.client(),
                operation.action(),
                operation.lock(),
                operation.invokedNanos() / MILLI,
                operation.completedNanos() == Operation.NEVER ? null : operation.completedNanos() / MILLI,
                operation.answer(),
                token == 0 ? null : Long.toString(token),
                operation.lease().map(lease -> lease.deadlineNanos() / MILLI).orElse(null),
                note.isEmpty() ? null : note);
    }

    /** Writes the page. */
    public void write(Path file) throws IOException {
        var build = new Properties();
        build.load(new StringReader(resource(CHARTS_BUILD)));
        // The folder of the library contains its version.
        String charts = resource(
                "/META-INF/resources/webjars/echarts/" + build.getProperty("version") + "/dist/echarts.min.js");
        String page = resource("report.html")
                .replace("/*CHARTS*/", charts)
                // A text in the data must not end the script.
                .replace("/*DATA*/null", MAPPER.writeValueAsString(data).replace("</", "<\\/"));
        Files.writeString(file, page);
    }

    private static String resource(String name) throws IOException {
        return Resources.toString(Resources.getResource(Report.class, name), UTF_8);
    }
}
