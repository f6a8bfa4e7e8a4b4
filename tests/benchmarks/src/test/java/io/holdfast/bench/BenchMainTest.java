package io.holdfast.bench;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.bench.load.BenchWorkload;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

class BenchMainTest {
    @ParameterizedTest
    @ValueSource(strings = {"compare", "features", "profile", "core"})
    void each_command_explains_itself(String command) {
        CommandLine.ParseResult parsed = BenchMain.commands().parseArgs(command, "--help");

        assertThat(CommandLine.printHelpIfRequested(parsed)).isTrue();
    }

    @Test
    void the_rows_of_features_are_filtered_and_checked_before_a_server_starts() {
        StringWriter said = new StringWriter();
        CommandLine commands =
                BenchMain.commands().setOut(new PrintWriter(said)).setErr(new PrintWriter(said));

        assertThat(commands.execute("features", "--list", "--rows", "^command: (run|why)"))
                .isZero();
        assertThat(said.toString().lines())
                .containsExactly("command: why", "command: run", "command: run --once-per", "command: run --schedule");
        assertThat(commands.execute("features", "--rows", "cobol")).isEqualTo(2);
        assertThat(said.toString()).contains("--rows is 'cobol', which matches no row");
    }

    @Test
    void a_workload_is_chosen_by_its_name_or_its_id() {
        CommandLine.ParseResult parsed = BenchMain.commands().parseArgs("compare", "--workloads", "one-lock,W13,w1");

        assertThat(parsed.subcommand().matchedOptionValue("--workloads", List.<BenchWorkload>of()))
                .containsExactly(BenchWorkload.ONE_LOCK, BenchWorkload.WAITERS, BenchWorkload.DISTINCT_NAMES);
        assertThatThrownBy(() -> BenchMain.commands().parseArgs("profile", "--workloads", "W17"))
                .hasMessageContaining("'W17' is not a workload; use one of [distinct-names, one-lock, ");
    }
}
