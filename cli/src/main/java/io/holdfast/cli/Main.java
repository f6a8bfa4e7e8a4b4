package io.holdfast.cli;

import io.holdfast.cli.options.Arguments;
import io.holdfast.cli.options.TransportStart;
import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.output.ExitCode;
import io.holdfast.cli.output.JsonObject;
import io.holdfast.cli.output.Printer;
import io.holdfast.cli.process.JobWatchdog;
import io.holdfast.cli.process.StandbyRenewal;
import io.holdfast.client.HoldfastException;
import io.holdfast.server.text.Passwords;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;

/** The {@code holdfast} command. */
public final class Main {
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
        try {
            // With 'run' and 'elect', the words of the user's command may have any encoding: it gets their bytes.
            if (JobWatchdog.current().isEmpty()
                    && StandbyRenewal.ofThisProcess().isEmpty()) {
                Arguments.requireUtf8(arguments);
            }
            List<String> words = WordOrder.commandFirst("holdfast", List.of(arguments), HoldfastCommand.subcommands());
            if (words.isEmpty() || !words.get(0).equals("server")) {
                SilentLogging.use();
            }
            if (ownsJvm) {
                TransportStart.beginFor(words);
            }
            return execute(words);
        } catch (CommandFailure e) {
            return report(e, wantsJson(List.of(arguments)));
        } catch (Error e) { // picocli handles only exceptions; without this, the exit code would be 1, "not obtained"
            return report(internal(e), wantsJson(List.of(arguments)));
        }
    }

    public static CommandLine commandLine(List<String> words) {
        CommandLine line = new CommandLine(new HoldfastCommand());
        HoldfastCommand.addSubcommands(line, words);
        HelpText.use(line);
        return withParserSettings(line)
                .setOut(new PrintWriter(Printer.out(), true, StandardCharsets.UTF_8))
                .setErr(new PrintWriter(Printer.err(), true, StandardCharsets.UTF_8));
    }

    /**
     * Applies the parser settings to a command line and its present subcommands. Add the subcommands first, because
     * those that are added later do not get the settings.
     */
    static CommandLine withParserSettings(CommandLine line) {
        return line.setCaseInsensitiveEnumValuesAllowed(true)
                .setExpandAtFiles(false); // names and arguments of CMD can begin with @
    }

    static ParseResult parse(CommandLine line, List<String> words) {
        return line.parseArgs(WordOrder.subcommandSecond(line, words).toArray(String[]::new));
    }

    private static int execute(List<String> words) {
        try {
            ParseResult parsed = StoredModels.parse(words).orElseGet(() -> parse(commandLine(words), words));
            int code = new CommandLine.RunLast().execute(parsed);
            Object result = parsed.asCommandLineList().getLast().getExecutionResult();
            return result instanceof ExitCode exit ? exit.code() : code;
        } catch (ParameterException e) {
            return report(e, wantsJson(words));
        } catch (CommandLine.ExecutionException e) {
            return report(e.getCause() instanceof Exception cause ? cause : e, wantsJson(words));
        } catch (RuntimeException e) {
            return report(e, wantsJson(words));
        }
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

    /**
     * {@return whether the user wants JSON}. This does not use picocli, which may have failed to parse the arguments.
     */
    private static boolean wantsJson(List<String> words) {
        if (!words.isEmpty() && words.getFirst().equals("run")) {
            return false; // 'run' has no such option, but the user's command may have one
        }
        return String.join("\n", words).matches("(?s)(.*\n)?(-o\njson|-o=?json|--output[=\n]json)(\n.*)?");
    }
}
