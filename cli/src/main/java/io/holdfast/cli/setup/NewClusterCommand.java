package io.holdfast.cli.setup;

import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.output.ExitCode;
import io.holdfast.cli.output.Printer;
import io.holdfast.server.config.ConfigException;
import io.holdfast.server.config.ConfigFile;
import io.holdfast.server.config.ServerConfig;
import io.holdfast.server.node.DataFolder;
import io.holdfast.server.node.StartException;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code holdfast new-cluster}. */
@Command(
        name = "new-cluster",
        description = "Lets a node without data begin a new cluster, once.",
        footer = {
            "",
            "Run it on each host of a cluster that has never served, before or after the start of its node. 'holdfast"
                    + " setup --new-cluster' does the same, and a configuration with only loopback addresses does not need it.",
            "Do not run it after a loss of data, or at each start: a new cluster grants held locks again, with low"
                    + " fencing tokens. Use 'holdfast restore' then. A host with automatic backups, or with data that was moved aside, refuses this command.",
            "Exit code: 0 the node can begin a cluster or already has one, 2 bad configuration or data folder, or data of an earlier cluster.",
            "",
            "Examples:",
            "  sudo holdfast new-cluster --config /etc/holdfast/node.yaml"
        })
public final class NewClusterCommand implements Callable<ExitCode> {
    @Option(names = "--config", paramLabel = "FILE", required = true, description = "The configuration of the node.")
    private Path file = Path.of("");

    @Override
    public ExitCode call() {
        Printer.result(Folder.mark(file));
        return ExitCode.YES;
    }

    /** A class of its own, because the JVM loads each command also when the jars of the server are left out. */
    private static final class Folder {
        static String mark(Path file) {
            try {
                ServerConfig config = ConfigFile.load(file);
                return DataFolder.allowNewCluster(config)
                        ? config.node() + " begins the new cluster " + config.cluster()
                                + " when all members run, unless one of them has data"
                        : "unchanged: " + config.node() + " already has the data of a cluster in " + config.data();
            } catch (ConfigException | StartException e) {
                throw CommandFailure.usage("config", String.valueOf(e.getMessage()));
            }
        }
    }
}
