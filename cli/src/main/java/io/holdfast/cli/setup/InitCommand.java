package io.holdfast.cli.setup;

import io.holdfast.cli.cluster.VariablesFile;
import io.holdfast.cli.options.OutputOptions;
import io.holdfast.cli.output.ExitCode;
import io.holdfast.cli.output.JsonObject;
import io.holdfast.cli.output.ShellWords;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code holdfast init}. */
@Command(
        name = "init",
        description = "Makes the files of a secure cluster on your hosts.",
        footer = {
            "",
            "Run it on your own machine, in a folder that you keep secret. It prints the next steps. The cluster has TLS"
                    + " at each port, and requires credentials.",
            "You can edit n1.yaml and the others. 'holdfast init' without hosts then packs them into the hosts' files"
                    + " again.",
            "--add and --remove also change the running cluster. Only a new host then needs 'holdfast setup'.",
            "",
            "Examples:",
            "  holdfast init lock-1 lock-2 lock-3",
            "  holdfast init --remove lock-3 --add lock-4",
            "  holdfast init --new-authority"
        })
public final class InitCommand implements Callable<ExitCode> {
    @Parameters(arity = "0..*", paramLabel = "HOST", description = "The names or IP addresses of three or five hosts.")
    private List<String> hosts = List.of();

    @Option(names = "--dir", paramLabel = "DIR", description = "The folder for all files (default: the present one).")
    private Path folder = Path.of("");

    @Option(names = "--cluster", paramLabel = "NAME", description = "The name of the cluster (default: prod).")
    private @Nullable String cluster;

    @Option(
            names = "--shared-name",
            paramLabel = "NAME",
            description =
                    "A DNS name with the addresses of all hosts. You can then replace hosts without changing clients.")
    private @Nullable String sharedName;

    @Option(names = "--redis", description = "Also serve Redis clients, on port 7421.")
    private boolean hasRedis;

    @Option(names = "--etcd", description = "Also serve etcd clients, on port 7451.")
    private boolean hasEtcd;

    @Option(names = "--zookeeper", description = "Also serve ZooKeeper clients, on port 7461.")
    private boolean hasZooKeeper;

    @Option(names = "--distant", description = "Longer timeouts, for hosts in different regions.")
    private boolean isDistant;

    @Option(
            names = "--client-port",
            paramLabel = "PORT",
            description =
                    "The port for clients (default: 7401). The others move with it, also Raft (7411) and HTTP (7431).")
    private @Nullable Integer clientPort;

    @Option(
            names = "--data",
            paramLabel = "DIR",
            description =
                    "The data folder on each host (default: /var/lib/holdfast/data). A relative one is beside the installed configuration.")
    private @Nullable String data;

    @Option(
            names = "--add",
            arity = "1..*",
            paramLabel = "HOST",
            description = "Make the files of new hosts, and let the cluster add them when they run.")
    private List<String> added = List.of();

    @Option(
            names = "--remove",
            arity = "1..*",
            paramLabel = "HOST",
            description = "Remove hosts from the cluster and from the files.")
    private List<String> removed = List.of();

    @Option(names = "--renew", description = "Make the hosts' certificates last as long as the authority.")
    private boolean isRenewing;

    @Option(
            names = "--new-authority",
            description = "Make the next of three steps that replace the authority and the keys of all hosts.")
    private boolean isNewAuthority;

    @Option(names = "--files-only", description = "Change only files; for a cluster that has never served.")
    private boolean isOnlyFiles;

    @Mixin
    private OutputOptions output = new OutputOptions();

    @Override
    public ExitCode call() throws InterruptedException {
        List<String> ports = Stream.of(hasRedis ? "redis" : "", hasEtcd ? "etcd" : "", hasZooKeeper ? "zookeeper" : "")
                .filter(it -> !it.isEmpty())
                .toList();
        ClusterOptions options = new ClusterOptions(
                Optional.ofNullable(cluster),
                ports,
                isDistant,
                Optional.ofNullable(clientPort),
                Optional.ofNullable(data),
                Optional.ofNullable(sharedName));
        OperatorFolder.Result result = new OperatorFolder(folder)
                .update(
                        hosts,
                        options,
                        new OperatorFolder.Change(added, removed, isRenewing, isNewAuthority, isOnlyFiles));
        return output.print(json(result), text(result));
    }

    private static JsonObject json(OperatorFolder.Result result) {
        return new JsonObject()
                .put("cluster", result.cluster())
                .put("envFile", result.variables().toString())
                .put(
                        "hosts",
                        result.hosts().stream()
                                .map(it -> new JsonObject()
                                        .put("id", it.id())
                                        .put("host", it.name())
                                        .put("file", it.file().toString()))
                                .toList())
                .put("removed", result.removedIds())
                .put(
                        "authorityStep",
                        result.authorityStep().map(AuthorityChange.Step::number).orElse(0))
                .put("outdated", result.outdated().stream().map(Path::toString).toList());
    }

    private String text(OperatorFolder.Result result) {
        String program = ShellWords.program();
        String load = VariablesFile.loadCommand(result.variables());
        List<String> lines = new ArrayList<>();
        lines.add("The files of cluster " + result.cluster() + " are in "
                + folder.toAbsolutePath().normalize() + ".");
        lines.add("Keep this folder secret, and keep a copy: later changes need it.");
        boolean changesMembers = !added.isEmpty() || !removed.isEmpty();
        if (changesMembers && isOnlyFiles) {
            lines.add("\nThe cluster is unchanged. If it has served, repeat this command without --files-only.");
        } else if (!removed.isEmpty()) {
            lines.add("\nIf a removed host still runs, disable its service.");
        }
        List<OperatorFolder.Host> toSetUp = changesMembers && !isOnlyFiles ? result.invited() : result.hosts();
        if (!toSetUp.isEmpty()) {
            lines.add("\nInstall the program on each of these hosts, and give it its file, which is secret:");
            String setup = "sudo holdfast setup" + (result.isNewCluster() ? " --new-cluster" : "");
            toSetUp.forEach(it -> lines.add("  ssh " + it.name() + " " + setup + " - < "
                    + ShellWords.quoted(it.file().toString())));
            lines.add("Or copy the file to its host, and run '" + setup + " FILE' there.");
        }
        if (result.authorityStep().isPresent()) {
            lines.add("\n" + result.authorityStep().get().advice());
            return String.join("\n", lines);
        }
        if (hosts.isEmpty()) {
            lines.add("\nThen check the cluster:\n  " + load + "\n  " + program + " doctor");
        } else {
            lines.add("\nThen become the administrator, and give an application its access:");
            lines.add("  " + load + "\n  " + program + " auth create shop --allow acquire=orders/ --dir shop");
            lines.add("\nBackups must leave the hosts. Add this line with 'crontab -e':");
            lines.add("  17 */6 * * * " + ShellWords.quoted(result.fetchJob().toString()));
        }
        Path monitoring = folder.resolve(MonitoringFolder.NAME);
        if (Files.isDirectory(monitoring)) {
            lines.add("\nThe files for Prometheus and Grafana are in " + monitoring + ".");
        }
        result.sharedName()
                .ifPresent(
                        it -> lines.add("\nLet " + it.name() + " have the addresses of these hosts, and no others."));
        if (!result.outdated().isEmpty()) {
            lines.add("\nThese files have old addresses. After setup, renew them and give them to the applications:");
            lines.add("  " + program + " auth endpoints "
                    + String.join(
                            " ",
                            result.outdated().stream()
                                    .map(it -> ShellWords.quoted(it.toString()))
                                    .toList()));
        }
        return String.join("\n", lines);
    }
}
