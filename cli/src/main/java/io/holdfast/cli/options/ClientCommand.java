package io.holdfast.cli.options;

import io.holdfast.cli.output.ExitCode;
import io.holdfast.cli.output.JsonObject;
import io.holdfast.cli.output.Printer;
import io.holdfast.client.HoldfastClient;
import java.util.concurrent.Callable;
import picocli.CommandLine.Mixin;

/** A command that sends requests to a cluster and prints results. */
public abstract class ClientCommand implements Callable<ExitCode> {
    @Mixin
    private ClientOptions cluster = new ClientOptions();

    @Mixin
    private OutputOptions output = new OutputOptions();

    @Override
    public ExitCode call() throws InterruptedException {
        try (HoldfastClient client = cluster.client()) {
            return run(client);
        }
    }

    /** Runs the command with a client that is closed afterwards. */
    protected abstract ExitCode run(HoldfastClient client) throws InterruptedException;

    /** {@return the connection options} */
    protected final ClientOptions cluster() {
        return cluster;
    }

    /** {@return whether the results are to be JSON} */
    protected final boolean isJson() {
        return output.isJson();
    }

    /** Prints one result in the form that the user asked for, and succeeds. */
    protected final ExitCode print(JsonObject json, String text) {
        return output.print(json, text);
    }

    /** Tells people what the command has changed, on stderr. Scripts that read JSON get nothing. */
    protected final void explain(String text) {
        if (!isJson()) {
            Printer.note(text);
        }
    }
}
