package io.holdfast.jepsen.command;

import io.holdfast.cli.output.ExitCode;
import io.holdfast.cli.output.Printer;
import io.holdfast.jepsen.spec.ModelChecker;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code holdfast-faults model}. */
@Command(
        name = "model",
        description =
                "Checks the specifications in the folder spec with the model checker TLC. Some models contain a mistake on"
                        + " purpose, which TLC must find. See docs/contributors/proof.md.",
        footer = {"", "Example:", "  holdfast-faults model ReplicationByFirstIndex --print"})
final class ModelCommand implements Callable<ExitCode> {
    @Spec
    private CommandSpec spec;

    @Parameters(
            paramLabel = "MODEL",
            arity = "0..*",
            description = "The name of a .cfg file in the folder (default: all small models).")
    private List<String> models = new ArrayList<>();

    @Option(
            names = "--spec",
            paramLabel = "DIR",
            defaultValue = "jepsen-tests/spec",
            description = "The folder with the specifications (default: ${DEFAULT-VALUE}).")
    private Path folder = Path.of("jepsen-tests/spec");

    @Option(
            names = "--print",
            description = "Prints everything that TLC prints, with the steps that lead to a violation.")
    private boolean isPrinted;

    @Override
    public ExitCode call() throws IOException, InterruptedException {
        ModelChecker checker = new ModelChecker(folder);
        boolean isExpected = true;
        try {
            for (String model : models.isEmpty() ? checker.models() : models) {
                isExpected &= check(checker, model);
            }
        } catch (IllegalArgumentException e) {
            throw new ParameterException(spec.commandLine(), e.getMessage(), e);
        }
        return isExpected ? ExitCode.YES : ExitCode.NO;
    }

    private boolean check(ModelChecker checker, String model) throws IOException, InterruptedException {
        Optional<String> expected = checker.expected(model);
        ModelChecker.Result result = checker.check(model, Runtime.getRuntime().availableProcessors());
        boolean isRight = result.violated().equals(expected);
        if (isPrinted) {
            Printer.result(result.output());
        }
        Printer.result(String.format(
                Locale.ROOT,
                "%-12s  %-20s  %,d states  %s",
                isRight ? "as expected" : "UNEXPECTED",
                model,
                result.states(),
                result.violated().map(name -> name + " is violated").orElse("no violation")));
        return isRight;
    }
}
