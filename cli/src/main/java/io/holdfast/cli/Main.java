package io.holdfast.cli;

import io.holdfast.cli.options.Arguments;
import io.holdfast.cli.options.NameConverter;
import io.holdfast.cli.options.TransportStart;
import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.output.ExitCode;
import io.holdfast.cli.output.JsonObject;
import io.holdfast.cli.output.Printer;
import io.holdfast.cli.process.JobWatchdog;
import io.holdfast.cli.process.StandbyRenewal;
import io.holdfast.client.HoldfastException;
import io.holdfast.protocol.InvisibleCharacters;
import io.holdfast.protocol.Passwords;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;

/** The {@code holdfast} command. */
public final class Main {
    /** The reasons for which a command fails that has not found the owner of a lock. */
    private static final Set<String> NOT_FOUND = Set.of("NOT_HELD", "NOT_WAITING");

    private Main() {}

    /**
     * Runs one command and exits with its exit code.
     *
     * @param arguments the arguments of the process
     */
    public static void main(String[] arguments) {
        Optional<JobWatchdog> watchdog = JobWatchdog.current();
        HostZone.use();
        int code = runAlone(arguments);
        if (watchdog.isPresent()) {
            watchdog.get().exit(code); // without a lambda, which the AOT cache would not contain
        }
        System.exit(code);
    }

    /** {@return the exit code of one command} */
    static int run(String... arguments) {
        return run(arguments, false);
    }

    /** {@return the exit code of one command}, which may change settings of the whole JVM. */
    static int runAlone(String... arguments) {
        return run(arguments, true);
    }

    private static int run(String[] arguments, boolean ownsJvm) {
        boolean isJson = wantsJson(arguments);
        try {
            // With 'run' and 'elect', the words of the user's command may have any encoding: it gets their bytes.
            if (JobWatchdog.current().isEmpty()
                    && StandbyRenewal.ofThisProcess().isEmpty()) {
                Arguments.requireUtf8(arguments);
            }
            List<String> words = WordOrder.reorder(Arrays.asList(arguments), HoldfastCommand.subcommands());
            requireCommand("holdfast", words, HoldfastCommand.subcommands());
            if (words.isEmpty() || !words.get(0).equals("server")) {
                SilentLogging.use();
            }
            if (ownsJvm) {
                TransportStart.beginFor(words);
            }
            return execute(words, null);
        } catch (CommandFailure e) {
            return report(e, isJson);
        } catch (Error e) { // picocli handles only exceptions; without this, the exit code would be 1, "not obtained"
            return report(internal(e), isJson);
        }
    }

    /** {@return the words with a subcommand such as {@code cluster status} before the options of both} */
    private static List<String> ordered(CommandLine line, List<String> words) {
        CommandLine command = words.isEmpty() ? null : line.getSubcommands().get(words.get(0));
        if (command == null || command.getSubcommands().isEmpty()) {
            return words;
        }
        Collection<String> below = command.getSubcommands().keySet();
        boolean isGroup = command.getCommandSpec().positionalParameters().isEmpty();
        if (!isGroup && words.stream().noneMatch(below::contains)) {
            return words; // such as: backup --force FILE
        }
        List<String> rest = WordOrder.reorder(words.subList(1, words.size()), below);
        if (isGroup) {
            requireCommand("holdfast " + words.get(0), rest, below);
        } else if (rest.isEmpty() || !below.contains(rest.get(0))) {
            return words;
        }
        List<String> all = new ArrayList<>(List.of(words.get(0)));
        all.addAll(rest);
        return all;
    }

    private static void requireCommand(String parent, List<String> words, Collection<String> commands) {
        if (!words.isEmpty() && !words.get(0).startsWith("-") && !commands.contains(words.get(0))) {
            throw Suggestions.noSuchCommand(parent, words.get(0), commands);
        }
    }

    /**
     * Runs a command.
     *
     * @param earlier the failure of a first try, which removed invisible characters from the id of the owner; if it is
     *     given, the id is used as typed
     */
    private static int execute(List<String> words, @Nullable Exception earlier) {
        CommandLine line =
                commandLine(words, earlier == null ? CommandLine.defaultFactory() : NameConverter.exactOwners());
        line.setExecutionExceptionHandler((e, command, parsed) -> {
            boolean isNotFound = e instanceof CommandFailure failure && NOT_FOUND.contains(failure.reason());
            if (earlier == null && isNotFound && hasInvisibleCharacters(words)) {
                return execute(words, e);
            }
            return report(earlier == null ? e : earlier, wantsJson(parsed));
        });
        line.setParameterExceptionHandler((e, args) -> report(e, wantsJson(args)));
        return line.execute(ordered(line, words).toArray(String[]::new));
    }

    private static boolean hasInvisibleCharacters(List<String> words) {
        return words.stream().anyMatch(it -> !InvisibleCharacters.strip(it).equals(it));
    }

    public static CommandLine commandLine(List<String> words) {
        return commandLine(words, CommandLine.defaultFactory());
    }

    private static CommandLine commandLine(List<String> words, CommandLine.IFactory factory) {
        CommandLine line = new CommandLine(new HoldfastCommand(), factory);
        HoldfastCommand.addSubcommands(line, words);
        HelpText.use(line);
        line.setCaseInsensitiveEnumValuesAllowed(true)
                .setExpandAtFiles(false) // names and arguments of CMD can begin with @
                .setOut(new PrintWriter(Printer.out(), true, StandardCharsets.UTF_8))
                .setErr(new PrintWriter(Printer.err(), true, StandardCharsets.UTF_8));
        line.setExitCodeExceptionMapper(e -> ExitCode.INTERNAL.code());
        line.setExecutionStrategy(parsed -> exitCode(new CommandLine.RunLast(), parsed));
        return line;
    }

    private static int exitCode(CommandLine.RunLast strategy, ParseResult parsed) {
        int code = strategy.execute(parsed);
        CommandLine last =
                parsed.asCommandLineList().get(parsed.asCommandLineList().size() - 1);
        Object result = last.getExecutionResult();
        return result instanceof ExitCode exit ? exit.code() : code;
    }

    private static int report(Exception e, boolean json) {
        return switch (e) {
            case CommandFailure failure -> report(failure, json);
            case HoldfastException failure -> report(failure(failure), json);
            case InterruptedException interrupted ->
                report(
                        new CommandFailure(
                                ExitCode.NO, "INTERRUPTED", "", "interrupted; nothing is held or waited for"),
                        json);
            default -> report(internal(e), json);
        };
    }

    private static int report(ParameterException e, boolean json) {
        CommandSpec spec = e.getCommandLine().getCommandSpec();
        String field = Optional.ofNullable(e.getArgSpec())
                .map(CommandLine.Model.ArgSpec::paramLabel)
                .orElse("");
        int code = report(
                new CommandFailure(ExitCode.USAGE, "USAGE", field, Passwords.hide(Suggestions.message(e))), json);
        if (!json) {
            Printer.note("Try '" + spec.qualifiedName() + " --help'.");
        }
        return code;
    }

    private static int report(CommandFailure failure, boolean json) {
        String message = Objects.requireNonNullElse(failure.getMessage(), failure.reason());
        Printer.note(
                json
                        ? new JsonObject()
                                .put("error", failure.reason())
                                .put("message", message)
                                .put("field", failure.field())
                                .toString()
                        : "holdfast: " + message);
        return failure.exit().code();
    }

    private static CommandFailure failure(HoldfastException e) {
        String message = Objects.requireNonNullElse(e.getMessage(), "no reason given");
        return switch (e) {
            case HoldfastException.InvalidArgument it -> CommandFailure.usage(it.field(), OptionNames.in(message));
            case HoldfastException.Unavailable it ->
                new CommandFailure(
                        ExitCode.UNAVAILABLE,
                        "UNAVAILABLE",
                        "",
                        message
                                + (it.mayHaveTakenEffect()
                                        ? "; the request may have taken effect: check with 'holdfast get' before you repeat it"
                                        : ""));
            case HoldfastException.NotAcquired it -> new CommandFailure(ExitCode.NO, "NOT_ACQUIRED", "name", message);
            case HoldfastException.LeaseLost it -> new CommandFailure(ExitCode.LOST, "LOST", "name", message);
            case HoldfastException.NoSuchSession it ->
                new CommandFailure(ExitCode.NO, "NO_SUCH_SESSION", "session", message);
            case HoldfastException.TooLate it -> new CommandFailure(ExitCode.NO, "TOO_LATE", "request", message);
            case HoldfastException.OperationRefused it -> new CommandFailure(ExitCode.NO, it.reason(), "", message);
            case HoldfastException.FeatureLevelTooLow it ->
                new CommandFailure(ExitCode.NO, "FEATURE_LEVEL_TOO_LOW", "", message);
            case HoldfastException.LimitReached it -> new CommandFailure(ExitCode.NO, "LIMIT_REACHED", "", message);
            case HoldfastException.Denied it ->
                new CommandFailure(ExitCode.DENIED, "ACCESS_DENIED", "access-token", message);
            case HoldfastException.TooOld it -> new CommandFailure(ExitCode.NO, "TOO_OLD", "from", message);
            // A command closes its client only at its end.
            case HoldfastException.ClientClosed it ->
                new CommandFailure(ExitCode.INTERNAL, "INTERNAL_ERROR", "", message);
            case HoldfastException.ServerFault it ->
                new CommandFailure(ExitCode.INTERNAL, "INTERNAL_ERROR", "", message);
        };
    }

    /** {@return a message about a bug, with the place in the code} */
    private static CommandFailure internal(Throwable e) {
        String place = Arrays.stream(e.getStackTrace())
                .filter(it -> it.getClassName().startsWith("io.holdfast."))
                .findFirst()
                .map(it -> " in " + it.getFileName() + ":" + it.getLineNumber())
                .orElse("");
        return new CommandFailure(
                ExitCode.INTERNAL, "INTERNAL_ERROR", "", "internal error, please report it: " + e + place);
    }

    private static boolean wantsJson(ParseResult parsed) {
        return wantsJson(parsed.originalArgs().toArray(String[]::new));
    }

    /**
     * {@return whether the user wants JSON}. This does not use picocli, which may have failed to parse the arguments.
     */
    private static boolean wantsJson(String[] arguments) {
        if (arguments.length > 0 && arguments[0].equals("run")) {
            return false; // 'run' has no such option, but the user's command may have one
        }
        String all = String.join("\n", Arrays.asList(arguments));
        return all.matches("(?s)(.*\n)?(-o\njson|-o=?json|--output[=\n]json)(\n.*)?");
    }
}
