package io.holdfast.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.cli.output.TextTable;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

final class HelpTextTest {
    private static final int COLUMNS = 80;
    private static final int LINES = 40;

    /** This command has the options of a lock, of a process and of a schedule. */
    private static final int LINES_OF_RUN = 50;

    @Test
    void the_help_of_every_command_fits_one_screen() {
        assertThat(commands(Main.commandLine(List.of()))).hasSizeGreaterThan(30).allSatisfy(command -> {
            String help = command.getUsageMessage();
            int most = command.getCommandName().equals("run") ? LINES_OF_RUN : LINES;
            assertThat(help.lines().count()).as(help).isLessThanOrEqualTo(most);
            assertThat(help.lines())
                    .as(help)
                    .allSatisfy(it -> assertThat(TextTable.width(it)).isLessThanOrEqualTo(COLUMNS));
        });
    }

    @Test
    void options_of_the_command_come_first_and_examples_last() {
        CommandLine release =
                Main.commandLine(List.of("release")).getSubcommands().get("release");

        assertThat(Objects.requireNonNull(release).getUsageMessage())
                .containsSubsequence(
                        "Usage: holdfast release [OPTIONS] NAME",
                        "--token N",
                        "Connection and output",
                        "--endpoints",
                        "Examples:");
    }

    private static Stream<CommandLine> commands(CommandLine line) {
        return Stream.concat(
                Stream.of(line), line.getSubcommands().values().stream().flatMap(HelpTextTest::commands));
    }
}
