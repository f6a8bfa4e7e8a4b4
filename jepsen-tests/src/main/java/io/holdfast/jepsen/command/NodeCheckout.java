package io.holdfast.jepsen.command;

import io.holdfast.jepsen.process.JavaCommand;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** The version of the nodes of a measurement. */
final class NodeCheckout {
    @Spec(Spec.Target.MIXEE)
    private CommandSpec command;

    @Option(
            names = "--checkout",
            paramLabel = "DIR",
            description = "Starts the nodes from another built checkout, such as that of a release.")
    private @Nullable Path checkout;

    boolean isThisCheckout() {
        return checkout == null;
    }

    /** {@return how a node is started, with the options of {@code holdfast server}} */
    JavaCommand java() {
        JavaCommand own = JavaCommand.likeTheLauncher(JavaCommand.likeThisJvm().classPath());
        try {
            return checkout == null ? own : own.ofCheckout(checkout);
        } catch (IllegalArgumentException e) {
            throw new ParameterException(command.commandLine(), "--checkout " + e.getMessage(), e);
        }
    }
}
