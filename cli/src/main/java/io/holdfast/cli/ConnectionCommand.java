package io.holdfast.cli;

import io.holdfast.cli.options.ClientOptions;
import io.holdfast.cli.options.OutputOptions;
import io.holdfast.cli.output.ExitCode;
import io.holdfast.cli.output.Printer;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** {@code holdfast help connection}: a page of help about the options that all commands share. */
@Command(
        name = ConnectionCommand.NAME,
        description = "These options can stand before or after each command that talks to a cluster.",
        hidden = true,
        footer = {
            "",
            "Exit codes: 0 yes, 1 no, 2 bad input, 3 no leader, 4 lease lost, 5 not allowed.",
            "",
            "JSON output has one object per line, with 64-bit numbers as strings. Errors are JSON objects on stderr.",
            "",
            "Examples:",
            "  holdfast --endpoints 10.0.0.1:7401,10.0.0.2:7401 list",
            "  holdfast list -o json"
        })
@SuppressWarnings("UnusedVariable") // picocli reads the options of the fields
final class ConnectionCommand implements Callable<ExitCode> {
    static final String NAME = "connection";

    @Mixin
    private ClientOptions cluster = new ClientOptions();

    @Mixin
    private OutputOptions output = new OutputOptions();

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Override
    public ExitCode call() {
        spec.commandLine().usage(Printer.out());
        return ExitCode.YES;
    }
}
