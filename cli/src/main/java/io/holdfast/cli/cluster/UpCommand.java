package io.holdfast.cli.cluster;

import io.holdfast.cli.options.OutputOptions;
import io.holdfast.cli.output.Durations;
import io.holdfast.cli.output.ExitCode;
import io.holdfast.cli.output.JsonObject;
import io.holdfast.cli.output.Printer;
import io.holdfast.cli.output.ShellWords;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code holdfast up}. */
@Command(
        name = "up",
        description = "Starts a cluster on this machine, for trials and tests.",
        footer = {
            "",
            "The nodes are real processes on 127.0.0.1 and run until 'holdfast down'. Node i has port + i for clients, port + 10 + i for replication, port + 20 + i for Redis clients, port + 30 + i for browsers and HTTP clients, port + 50 + i for etcd clients, and port + 60 + i for ZooKeeper clients. If a port from port + 50 on is in use, the node starts without it. Each node has a folder in DIR with config.yaml, node.log and its data. With -o json, ports has their addresses.",
            "With --secure, DIR/app.env and DIR/admin.env contain the variables for clients, and metrics are on port + 40 + i. With -o json also: principals[] (name, permissions[], envFile, env).",
            "Exit code: 0 running, 2 bad input or a port in use, 3 no leader within --timeout, 70 a node failed.",
            "",
            "Examples:",
            "  holdfast up",
            "  holdfast up --secure && . ~/.holdfast/local/app.env",
            "  holdfast up --nodes 5 --data /tmp/five --port 7500"
        })
public final class UpCommand implements Callable<ExitCode> {
    @Mixin
    private OutputOptions output = new OutputOptions();

    @Mixin
    private DataFolderOption data = new DataFolderOption();

    @Option(names = "--nodes", paramLabel = "N", description = "How many nodes, 1 to 9 (default: 3).")
    private @Nullable Integer nodes;

    @Option(
            names = "--port",
            paramLabel = "PORT",
            description = "Base port; node 1 gets this port + 1 (default: 7400).")
    private @Nullable Integer port;

    @Option(
            names = "--secure",
            description = "Use TLS, client certificates and permissions, with the principals admin and app.")
    private boolean isSecure;

    @Option(names = "--fresh", description = "First stop the cluster in the folder and delete its data.")
    private boolean isFresh;

    @Option(
            names = "--timeout",
            paramLabel = "DURATION",
            defaultValue = "60s",
            converter = Durations.Converter.class,
            description = "How long to wait for a leader (default: 60s).")
    private Duration timeout = Duration.ofSeconds(60);

    @Override
    public ExitCode call() throws InterruptedException {
        LocalCluster cluster = new LocalCluster(data.folder(), Printer::note);
        LocalCluster.Up up =
                cluster.up(Optional.ofNullable(nodes), Optional.ofNullable(port), isSecure, isFresh, timeout);
        int size = up.status().nodes().size();
        if (up.started().isEmpty()) {
            Printer.note("the cluster runs already");
        } else if (up.started().size() < size) {
            Printer.note("started " + String.join(", ", up.started()) + "; the other nodes ran already");
        }
        if (size % 2 == 0 && !output.isJson()) {
            Printer.note(size + " nodes survive no more failures than " + (size - 1) + " nodes");
        }
        JsonObject ports = new JsonObject();
        StringBuilder portLines = new StringBuilder();
        up.ports().forEach((name, addresses) -> {
            ports.put(name, addresses);
            portLines.append(String.format(Locale.ROOT, "\n%-10s %s", name, String.join(",", addresses)));
        });
        JsonObject json = ClusterCommand.json(up.status())
                .put("console", up.console().orElse(""))
                .put("ports", ports);
        String text = ClusterCommand.text(up.status())
                + "\nendpoints  " + up.endpoints()
                + portLines
                + up.console().map(it -> "\nconsole    " + it).orElse("")
                + "\nfolder     " + cluster.root();
        String trial = "\ntry        " + ShellWords.program() + " acquire ";
        if (up.isSecure()) {
            return output.print(
                    json.put("principals", cluster.credentials().json(up.endpoints())),
                    text + "\n\n" + cluster.credentials().text(up.endpoints()) + trial + "app/my-lock --ttl 30s");
        }
        return output.print(
                json, text + trial + "my-lock --ttl 30s" + (data.isDefault() ? "" : " --endpoints " + up.endpoints()));
    }
}
