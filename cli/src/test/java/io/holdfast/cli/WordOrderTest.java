package io.holdfast.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.holdfast.cli.output.CommandFailure;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class WordOrderTest {
    private static final List<String> COMMANDS = List.of("acquire", "run", "cluster");

    @Test
    void options_before_the_command_are_moved_behind_it() {
        assertThat(reorder("--endpoints", "a:1", "acquire", "y")).isEqualTo("acquire --endpoints a:1 y");
        assertThat(reorder("-o", "json", "--timeout=3s", "acquire", "y", "--ttl", "1s"))
                .isEqualTo("acquire -o json --timeout=3s y --ttl 1s");
        assertThat(reorder("-ojson", "-q", "acquire", "y")).isEqualTo("acquire -ojson -q y");
        assertThat(reorder("acquire", "y", "--endpoints", "a:1")).isEqualTo("acquire y --endpoints a:1");
    }

    @Test
    void words_behind_the_command_stay_where_they_are() {
        assertThat(reorder("run", "job", "pg_dump", "-h", "db")).isEqualTo("run job pg_dump -h db");
        assertThat(reorder("acquire", "help")).isEqualTo("acquire help");
    }

    @Test
    void help_with_a_command_asks_for_the_help_of_that_command() {
        assertThat(reorder("help", "acquire")).isEqualTo("acquire --help");
        assertThat(reorder("help", "cluster", "status")).isEqualTo("cluster status --help");
        assertThat(reorder("--timeout", "1s", "help", "run")).isEqualTo("run --timeout 1s --help");
        assertThat(reorder("help")).isEqualTo("--help");
        assertThat(reorder("--help")).isEqualTo("--help");
        assertThat(reorder()).isEmpty();
    }

    @Test
    void an_option_of_a_single_command_is_not_moved() {
        assertThatExceptionOfType(CommandFailure.class)
                .isThrownBy(() -> reorder("--owner", "run", "acquire", "y"))
                .withMessageContaining("option --owner belongs after the command");
    }

    @ParameterizedTest
    @CsvSource({
        "cluster -o json status, cluster status -o json",
        "backup -o json verify f, backup verify -o json f",
        "backup --node verify f, backup --node verify f",
        "backup --force f, backup --force f"
    })
    void a_subcommand_is_moved_before_the_common_options(String typed, String ordered) {
        List<String> words = List.of(typed.split(" ", -1));

        assertThat(String.join(" ", WordOrder.subcommandSecond(Main.commandLine(words), words)))
                .isEqualTo(ordered);
    }

    private static String reorder(String... words) {
        return String.join(" ", WordOrder.commandFirst("holdfast", List.of(words), COMMANDS));
    }
}
