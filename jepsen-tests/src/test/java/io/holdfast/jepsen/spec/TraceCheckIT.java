package io.holdfast.jepsen.spec;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.jepsen.checker.Verdict;
import io.holdfast.support.Checkout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Uses traces that real nodes have written during runs of the fault harness. Two of them had an error of
 * {@code ConvictionIT} planted.
 */
class TraceCheckIT {
    private static final Path TRACES = Path.of("src", "test", "resources", "traces");

    private final TraceCheck check = new TraceCheck(Checkout.file("jepsen-tests/spec"));

    @Test
    @Tag("extended") // CI has the trace of FaultRunIT
    void a_cluster_whose_leader_is_killed_follows_the_specification() throws IOException, InterruptedException {
        // In two parts, like a long trace.
        Verdict verdict = new TraceCheck(Checkout.file("jepsen-tests/spec"), 1_000)
                .check(TraceCheck.traces(TRACES.resolve("leader-killed")));

        assertThat(verdict.problems()).isEmpty();
        assertThat(verdict.operations()).isGreaterThan(1_000);
    }

    @Test
    void a_follower_must_not_confirm_entries_that_it_has_not_stored() throws IOException, InterruptedException {
        Verdict verdict = check.check(TraceCheck.traces(TRACES.resolve("longer-repeated-request")));

        assertThat(verdict.problems())
                .singleElement()
                .asString()
                .contains("n2", "\"confirm\"", "\"entry\":[1,205],\"disk\":[1,175]");
    }

    @Test
    void a_leader_must_not_apply_an_entry_before_a_majority_has_it() throws IOException, InterruptedException {
        Verdict verdict = check.check(TraceCheck.traces(TRACES.resolve("answer-before-commit")));

        assertThat(verdict.problems()).singleElement().asString().contains("n1", "\"members\"", "\"entry\":[2,0]");
    }

    /** Of five nodes, n1 and n3 have entry 2, and n2 has entry 1. */
    @ParameterizedTest
    @CsvSource({"1, true", "2, false"})
    @Tag("extended") // CI has the trace of FaultRunIT
    void a_majority_has_the_entries_up_to_the_shortest_of_its_logs(int index, boolean isAllowed, @TempDir Path folder)
            throws IOException, InterruptedException {
        String events = """
            n2 {"at":1,"event":"vote","for":"n1","term":1,"entry":[0,-1],"own":[0,-1]}
            n3 {"at":2,"event":"vote","for":"n1","term":1,"entry":[0,-1],"own":[0,-1]}
            n1 {"at":3,"event":"send","to":"n3","term":1,"log":[[0,-1],[1,2]]}
            n2 {"at":4,"event":"confirm","term":1,"entry":[1,1],"disk":[1,1]}
            n3 {"at":5,"event":"confirm","term":1,"entry":[1,2],"disk":[1,2]}
            n1 {"at":6,"event":"members","entry":[1,0],"members":["n1","n2","n3","n4","n5"],"previous":[]}
            n1 {"at":7,"event":"apply","entry":[1,INDEX],"leaseTime":1,"holds":[]}
            n2 {"at":8,"event":"confirm","term":1,"entry":[1,2],"disk":[1,2]}
            n1 {"at":9,"event":"apply","entry":[1,2],"leaseTime":1,"holds":[]}
            """.replace("INDEX", Integer.toString(index));
        assertThat(problems(events, folder))
                .hasSize(isAllowed ? 0 : 1)
                .allMatch(problem -> problem.contains("\"at\":7"));
    }

    /** Entry 1 begins the removal of n2, and entry 3 ends it. */
    @ParameterizedTest
    @CsvSource({"1, true", "0, false"})
    @Tag("extended") // CI has the trace of FaultRunIT
    void a_leader_commits_alone_only_after_the_other_member_has_confirmed_its_removal(
            int confirmed, boolean isAllowed, @TempDir Path folder) throws IOException, InterruptedException {
        String events = """
                n2 {"at":1,"event":"vote","for":"n1","term":1,"entry":[0,-1],"own":[0,-1]}
                n1 {"at":2,"event":"send","to":"n2","term":1,"log":[[0,-1],[1,0]]}
                n2 {"at":3,"event":"confirm","term":1,"entry":[1,0],"disk":[1,0]}
                n1 {"at":4,"event":"members","entry":[1,0],"members":["n1","n2"],"previous":[]}
                n1 {"at":5,"event":"send","to":"n2","term":1,"log":[[1,0],[1,2]]}
                n2 {"at":6,"event":"confirm","term":1,"entry":[1,INDEX],"disk":[1,INDEX]}
                n1 {"at":7,"event":"members","entry":[1,1],"members":["n1"],"previous":["n1","n2"]}
                n1 {"at":8,"event":"apply","entry":[1,2],"leaseTime":1,"holds":[]}
                n1 {"at":9,"event":"members","entry":[1,3],"members":["n1"],"previous":[]}
                n1 {"at":10,"event":"apply","entry":[1,4],"leaseTime":1,"holds":[]}
                """.replace("INDEX", Integer.toString(confirmed));

        assertThat(problems(events, folder))
                .hasSize(isAllowed ? 0 : 1)
                .allMatch(problem -> problem.contains("\"at\":7"));
    }

    /** Entry 1 begins the removal of n4, and entry 3 ends it. n2 confirms nothing. */
    @ParameterizedTest
    @CsvSource({"2, 1,", "2, 0, 10", "1, 1, 11"})
    @Tag("extended") // CI has the trace of FaultRunIT
    void a_majority_of_the_new_members_is_enough_only_after_a_majority_of_the_old_ones_has_the_change(
            String confirmedByN3, String confirmedByN4, Integer refusedAt, @TempDir Path folder)
            throws IOException, InterruptedException {
        String events = """
                n3 {"at":1,"event":"vote","for":"n1","term":1,"entry":[0,-1],"own":[0,-1]}
                n4 {"at":2,"event":"vote","for":"n1","term":1,"entry":[0,-1],"own":[0,-1]}
                n1 {"at":3,"event":"send","to":"n3","term":1,"log":[[0,-1],[1,0]]}
                n3 {"at":4,"event":"confirm","term":1,"entry":[1,0],"disk":[1,0]}
                n4 {"at":5,"event":"confirm","term":1,"entry":[1,0],"disk":[1,0]}
                n1 {"at":6,"event":"members","entry":[1,0],"members":["n1","n2","n3","n4"],"previous":[]}
                n1 {"at":7,"event":"send","to":"n3","term":1,"log":[[1,0],[1,2]]}
                n3 {"at":8,"event":"confirm","term":1,"entry":[1,BY_N3],"disk":[1,BY_N3]}
                n4 {"at":9,"event":"confirm","term":1,"entry":[1,BY_N4],"disk":[1,BY_N4]}
                n1 {"at":10,"event":"members","entry":[1,1],"members":["n1","n2","n3"],"previous":["n1","n2","n3","n4"]}
                n1 {"at":11,"event":"apply","entry":[1,2],"leaseTime":1,"holds":[]}
                n1 {"at":12,"event":"send","to":"n3","term":1,"log":[[1,2],[1,3]]}
                n3 {"at":13,"event":"confirm","term":1,"entry":[1,3],"disk":[1,3]}
                n1 {"at":14,"event":"members","entry":[1,3],"members":["n1","n2","n3"],"previous":[]}
                """.replace("BY_N3", confirmedByN3).replace("BY_N4", confirmedByN4);

        assertThat(problems(events, folder))
                .hasSize(refusedAt == null ? 0 : 1)
                .allMatch(problem -> problem.contains("\"at\":" + refusedAt));
    }

    /** Checks events that each begin with the name of their node. */
    private List<String> problems(String events, Path folder) throws IOException, InterruptedException {
        for (String line : events.lines().toList()) {
            Files.writeString(
                    folder.resolve(line.substring(0, 2) + TraceCheck.SUFFIX),
                    line.substring(3) + "\n",
                    StandardOpenOption.CREATE,
                    StandardOpenOption.APPEND);
        }
        return check.check(TraceCheck.traces(folder)).problems();
    }

    /** The vote for the second leader is changed: its log ends before entries that the first leader has committed. */
    @Test
    @Tag("extended") // CI has the trace of FaultRunIT
    void a_new_leader_must_have_all_committed_entries(@TempDir Path folder) throws IOException, InterruptedException {
        Verdict verdict = check.check(
                changed(folder, "n.", "\"term\":3,\"entry\":[1,170],\"own\"", "\"term\":3,\"entry\":[1,160],\"own\""));

        assertThat(verdict.problems()).singleElement().asString().contains("elect", "n1");
    }

    /** When it gets the piece, n2 is in term 3 and has applied entry 1. */
    @ParameterizedTest
    @CsvSource({"1, 9, false", "3, 1, false", "3, 9, true"})
    @Tag("extended") // CI has the trace of FaultRunIT
    void members_are_taken_only_from_a_piece_of_the_present_leader_with_a_newer_state(
            String term, String index, boolean isAllowed, @TempDir Path folder)
            throws IOException, InterruptedException {
        String events = """
                n2 {"at":1,"event":"vote","for":"n1","term":1,"entry":[0,-1],"own":[0,-1]}
                n1 {"at":2,"event":"send","to":"n2","term":1,"log":[[0,-1],[1,0]]}
                n2 {"at":3,"event":"vote","for":"n1","term":3,"entry":[1,0],"own":[0,-1]}
                n1 {"at":4,"event":"send","to":"n2","term":3,"log":[[0,-1],[1,0],[3,1]]}
                n2 {"at":5,"event":"confirm","term":3,"entry":[3,1],"disk":[3,1]}
                n1 {"at":6,"event":"members","entry":[1,0],"members":["n1","n2"],"previous":[]}
                n1 {"at":7,"event":"apply","entry":[3,1],"leaseTime":1,"holds":[]}
                n2 {"at":8,"event":"apply","entry":[3,1],"leaseTime":1,"holds":[]}
                n2 {"at":9,"event":"take","term":TERM,"entry":[3,INDEX],"origin":0,"members":["n1","n2"],"previous":[]}
                """.replace("TERM", term).replace("INDEX", index);

        assertThat(problems(events, folder))
                .hasSize(isAllowed ? 0 : 1)
                .allMatch(problem -> problem.contains("\"take\""));
    }

    /** One node gives another token than the others for the same log entry. */
    @Test
    void all_nodes_must_grant_the_same(@TempDir Path folder) throws IOException {
        List<String> problems =
                GrantTrace.problems(changed(folder, "n2", "[\"grant\",\"probe\",3932160]", "[\"grant\",\"probe\",7]"));

        assertThat(problems).singleElement().asString().contains("log entry 60", "n1 did", "3932160", "n2 did", "7]");
    }

    @Test
    void tokens_must_grow(@TempDir Path folder) throws IOException {
        List<String> problems = GrantTrace.problems(changed(folder, "n.", "\"probe\",3932160]", "\"probe\",196608]"));

        assertThat(problems).singleElement().asString().contains("log entry 60 grants [\"probe\",196608] after token");
    }

    @Test
    void only_a_present_hold_can_end(@TempDir Path folder) throws IOException {
        List<String> problems = GrantTrace.problems(changed(folder, "n.", "[\"grant\",\"probe\",3932160]", ""));

        assertThat(problems).singleElement().asString().contains("ends [\"probe\",3932160], which is not held");
    }

    @Test
    void lease_time_must_not_go_back(@TempDir Path folder) throws IOException {
        List<String> problems =
                GrantTrace.problems(changed(folder, "n.", "\"leaseTime\":20059453510", "\"leaseTime\":59453510"));

        assertThat(problems).singleElement().asString().startsWith("log entry 60 sets the lease time back");
    }

    /** {@return the traces of a correct run, with another text in those of some nodes} */
    private static Map<String, Path> changed(Path folder, String nodes, String text, String with) throws IOException {
        for (Map.Entry<String, Path> trace :
                TraceCheck.traces(TRACES.resolve("leader-killed")).entrySet()) {
            String content = Files.readString(trace.getValue());
            Files.writeString(
                    folder.resolve(trace.getKey() + TraceCheck.SUFFIX),
                    trace.getKey().matches(nodes) ? content.replace(text, with) : content);
        }
        return TraceCheck.traces(folder);
    }
}
