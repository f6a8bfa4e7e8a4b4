package io.holdfast.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParseResult;

final class StoredModelsTest {
    @Test
    void each_stored_model_says_the_same_as_the_annotations() throws Exception {
        List<String> stored = new ArrayList<>();
        for (Map.Entry<String, Class<?>> command : HoldfastCommand.SUBCOMMANDS) {
            Optional<List<String>> model = StoredModels.describe(command.getValue());
            if (model.isPresent()) {
                CommandLine annotated = first(Main.commandLine(List.of(command.getKey())), command.getKey());
                CommandLine built = first(StoredModels.commandLine(model.get(), names(annotated)), command.getKey());

                assertThat(facts(built)).as(command.getKey()).isEqualTo(facts(annotated));
                stored.add(command.getKey());
            }
        }
        assertThat(stored).contains("acquire", "release", "renew", "run", "list", "cluster", "server");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "acquire a --ttl 5s -qo JSON",
                "acquire --owner=me -- -a",
                "list",
                "cluster --timeout 3s status --check",
                "run job -E 0 prog --help -E 1",
                "backup status.bak"
            })
    void a_valid_call_gets_the_same_values(String call) {
        List<String> words = List.of(call.split(" "));

        assertThat(values(parse(words).orElseThrow())).isEqualTo(values(Main.parse(Main.commandLine(words), words)));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "acquire",
                "acquire a --tll 5s",
                "acquire a --ttl x",
                "acquire a -h",
                "list -V",
                "cluster",
                "cluster stat"
            })
    void the_help_and_each_error_are_left_to_the_annotations(String call) {
        assertThat(parse(List.of(call.split(" ")))).isEmpty();
    }

    @Test
    void a_damaged_model_is_not_used() {
        List<String> model = model("list");

        assertThat(StoredModels.parse(model.subList(0, model.size() - 1), List.of("list")))
                .isEmpty();
    }

    @Test
    void a_command_with_an_unknown_attribute_has_no_stored_model() {
        assertThat(StoredModels.describe(WithSplit.class)).isEmpty();
    }

    @Command(name = "split")
    static final class WithSplit {
        @Option(names = "--names", split = ",")
        List<String> names = List.of();
    }

    private static Optional<ParseResult> parse(List<String> words) {
        return StoredModels.parse(model(words.getFirst()), words);
    }

    private static List<String> model(String command) {
        return HoldfastCommand.SUBCOMMANDS.stream()
                .filter(it -> it.getKey().equals(command))
                .findFirst()
                .flatMap(it -> StoredModels.describe(it.getValue()))
                .orElseThrow();
    }

    private static CommandLine first(CommandLine root, String name) {
        return Objects.requireNonNull(root.getSubcommands().get(name));
    }

    private static List<String> names(CommandLine line) {
        List<String> names = new ArrayList<>(List.of(line.getCommandName()));
        line.getSubcommands().values().forEach(it -> names.addAll(names(it)));
        return names;
    }

    private static List<String> values(ParseResult parsed) {
        return parsed.asCommandLineList().getLast().getCommandSpec().args().stream()
                .filter(StoredModelsTest::isOwn)
                .map(it -> it.paramLabel() + "=" + it.<Object>getValue())
                .map(it -> it.replaceAll("^(PARAM|<\\w+>)", ""))
                .toList();
    }

    private static boolean isOwn(ArgSpec argument) {
        return !(argument instanceof OptionSpec option && (option.usageHelp() || option.versionHelp()));
    }

    private static List<String> facts(CommandLine line) {
        List<String> facts = new ArrayList<>();
        Object command = line.getCommand();
        facts.add(line.getCommandSpec().qualifiedName() + " " + command.getClass() + " "
                + line.getCommandSpec().parser() + " "
                + line.getCommandSpec().optionsMap().keySet().stream().sorted().toList());
        line.getCommandSpec().args().stream().filter(StoredModelsTest::isOwn).forEach(it -> facts.add(facts(it)));
        line.getSubcommands().values().forEach(it -> facts.addAll(facts(it)));
        return facts;
    }

    private static String facts(ArgSpec argument) {
        return Arrays.asList(
                        argument instanceof OptionSpec option
                                ? List.of(option.names()) + option.fallbackValue()
                                : ((PositionalParamSpec) argument).index(),
                        argument.type(),
                        List.of(argument.auxiliaryTypes()),
                        argument.arity(),
                        argument.arity().isUnspecified(),
                        argument.required(),
                        argument.defaultValue(),
                        argument.hasInitialValue(),
                        argument.initialValue(),
                        argument.splitRegex(),
                        Arrays.stream(argument.converters())
                                .map(Object::getClass)
                                .toList(),
                        Optional.ofNullable(argument.parameterConsumer()).map(Object::getClass))
                .toString();
    }
}
