package io.holdfast.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.holdfast.cli.output.ExitCode;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine.ParameterException;

final class SuggestionsTest {
    @ParameterizedTest
    @CsvSource({
        "aquire, acquire",
        "ACQUIRE, acquire",
        "lock, acquire",
        "unlock, release",
        "status, cluster status",
        "ls, list",
    })
    void a_command_that_does_not_exist_is_answered_with_the_one_that_was_meant(String word, String meant) {
        assertThat(Suggestions.noSuchCommand("holdfast", word, HoldfastCommand.subcommands()))
                .hasMessage("There is no command '" + word + "'. Did you mean " + meant + "?")
                .satisfies(e -> assertThat(e.exit()).isEqualTo(ExitCode.USAGE));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            value = {
                "acquire x --TTL=10s | 'holdfast acquire' has no option --TTL. Did you mean --ttl?",
                "acquire x --onwer a | 'holdfast acquire' has no option --onwer. Did you mean --owner?",
                "acquire x --colour red | 'holdfast acquire' has no option --colour",
                "get x y | 'y' is one argument too many for 'holdfast get'",
                "acquire x --ttl 10 | Invalid value for option '--ttl': '10' has no unit; write it as 250ms, 10s,"
                        + " 1h30m or 1d",
                "acquire x --wait infinite | Invalid value for option '--wait': 'infinite' is not a duration; write 0"
                        + " (do not wait), forever, or a duration such as 30s",
            })
    void a_wrong_option_is_named_with_what_is_right(String line, String message) {
        List<String> words = List.of(line.split(" ", -1));
        ParameterException refusal = catchThrowableOfType(
                ParameterException.class, () -> Main.commandLine(words).parseArgs(words.toArray(String[]::new)));

        assertThat(Suggestions.message(refusal)).isEqualTo(message);
    }
}
