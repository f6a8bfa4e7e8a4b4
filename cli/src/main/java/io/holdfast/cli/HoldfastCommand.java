package io.holdfast.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.cli.cluster.AuthCommand;
import io.holdfast.cli.cluster.CertsCommand;
import io.holdfast.cli.cluster.ClusterCommand;
import io.holdfast.cli.cluster.DownCommand;
import io.holdfast.cli.cluster.ServerCommand;
import io.holdfast.cli.cluster.UpCommand;
import io.holdfast.cli.data.BackupCommand;
import io.holdfast.cli.data.GuardCommand;
import io.holdfast.cli.data.RestoreCommand;
import io.holdfast.cli.data.SnapshotCommand;
import io.holdfast.cli.demo.DemoCommand;
import io.holdfast.cli.doctor.DoctorCommand;
import io.holdfast.cli.inspect.ClientsCommand;
import io.holdfast.cli.inspect.GetCommand;
import io.holdfast.cli.inspect.HistoryCommand;
import io.holdfast.cli.inspect.JobsCommand;
import io.holdfast.cli.inspect.ListCommand;
import io.holdfast.cli.inspect.ObserveCommand;
import io.holdfast.cli.inspect.TopCommand;
import io.holdfast.cli.inspect.WaitsCommand;
import io.holdfast.cli.inspect.WatchCommand;
import io.holdfast.cli.inspect.WhyCommand;
import io.holdfast.cli.lock.AcquireCommand;
import io.holdfast.cli.lock.CheckCommand;
import io.holdfast.cli.lock.ConvertCommand;
import io.holdfast.cli.lock.ElectCommand;
import io.holdfast.cli.lock.HandoffCommand;
import io.holdfast.cli.lock.LockAllCommand;
import io.holdfast.cli.lock.ProclaimCommand;
import io.holdfast.cli.lock.ReleaseCommand;
import io.holdfast.cli.lock.RenewCommand;
import io.holdfast.cli.lock.RevokeCommand;
import io.holdfast.cli.lock.RunCommand;
import io.holdfast.cli.lock.SessionCommand;
import io.holdfast.cli.setup.InitCommand;
import io.holdfast.cli.setup.NewClusterCommand;
import io.holdfast.cli.setup.SetupCommand;
import java.io.IOException;
import java.io.InputStream;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.IVersionProvider;
import picocli.CommandLine.ScopeType;

/** {@code holdfast}, the parent of all commands. */
@Command(
        name = "holdfast",
        description = "Locks with fencing tokens for distributed systems. Start with: holdfast up",
        mixinStandardHelpOptions = true,
        versionProvider = HoldfastCommand.Version.class,
        scope = ScopeType.INHERIT,
        synopsisSubcommandLabel = "COMMAND")
final class HoldfastCommand {
    private static final List<String> OWN_OPTIONS = List.of("--help", "-h", "--version", "-V");

    /** The subcommands, in the order in which the help shows them. */
    static final List<Map.Entry<String, Class<?>>> SUBCOMMANDS = List.of(
            Map.entry("server", ServerCommand.class),
            Map.entry("up", UpCommand.class),
            Map.entry("down", DownCommand.class),
            Map.entry("init", InitCommand.class),
            Map.entry("setup", SetupCommand.class),
            Map.entry("new-cluster", NewClusterCommand.class),
            Map.entry("demo", DemoCommand.class),
            Map.entry("acquire", AcquireCommand.class),
            Map.entry("release", ReleaseCommand.class),
            Map.entry("renew", RenewCommand.class),
            Map.entry("run", RunCommand.class),
            Map.entry("jobs", JobsCommand.class),
            Map.entry("lock-all", LockAllCommand.class),
            Map.entry("convert", ConvertCommand.class),
            Map.entry("check", CheckCommand.class),
            Map.entry("elect", ElectCommand.class),
            Map.entry("proclaim", ProclaimCommand.class),
            Map.entry("get", GetCommand.class),
            Map.entry("list", ListCommand.class),
            Map.entry("watch", WatchCommand.class),
            Map.entry("observe", ObserveCommand.class),
            Map.entry("session", SessionCommand.class),
            Map.entry("why", WhyCommand.class),
            Map.entry("history", HistoryCommand.class),
            Map.entry("waits", WaitsCommand.class),
            Map.entry("clients", ClientsCommand.class),
            Map.entry("top", TopCommand.class),
            Map.entry("revoke", RevokeCommand.class),
            Map.entry("handoff", HandoffCommand.class),
            Map.entry("cluster", ClusterCommand.class),
            Map.entry("auth", AuthCommand.class),
            Map.entry("doctor", DoctorCommand.class),
            Map.entry("certs", CertsCommand.class),
            Map.entry("snapshot", SnapshotCommand.class),
            Map.entry("backup", BackupCommand.class),
            Map.entry("restore", RestoreCommand.class),
            Map.entry("guard", GuardCommand.class),
            Map.entry("completion", CompletionCommand.class),
            Map.entry("make-caches", MakeCachesCommand.class),
            Map.entry("make-package", MakePackageCommand.class),
            Map.entry(ConnectionCommand.NAME, ConnectionCommand.class));

    /** {@return the names of all subcommands} */
    static List<String> subcommands() {
        return SUBCOMMANDS.stream().map(Map.Entry::getKey).toList();
    }

    /** {@return the first line of the description of each subcommand that the help shows, by its name} */
    static Map<String, String> summaries() {
        Map<String, String> summaries = new LinkedHashMap<>();
        for (Map.Entry<String, Class<?>> subcommand : SUBCOMMANDS) {
            Command command = subcommand.getValue().getAnnotation(Command.class);
            if (!command.hidden()) {
                summaries.put(subcommand.getKey(), command.description()[0]);
            }
        }
        return summaries;
    }

    /**
     * Adds the subcommand that the first word names; none for {@code --help} and {@code --version}; otherwise all.
     *
     * <p>Picocli reads the annotations of each subcommand that is added. For all of them, this takes longer than a call
     * to the cluster.
     */
    static void addSubcommands(CommandLine line, List<String> words) {
        String named = words.isEmpty() ? "" : words.get(0);
        if (words.size() == 1 && OWN_OPTIONS.contains(named)) {
            return;
        }
        boolean needsOne = subcommands().contains(named) && !named.equals("completion");
        for (Map.Entry<String, Class<?>> subcommand : SUBCOMMANDS) {
            if (!needsOne || subcommand.getKey().equals(named)) {
                line.addSubcommand(subcommand.getKey(), subcommand.getValue());
            }
        }
    }

    /** Prints the version and commit of Holdfast, which the build writes to a resource, and the version of Java. */
    static final class Version implements IVersionProvider {
        @Override
        public String[] getVersion() throws IOException {
            try (InputStream file = Version.class.getResourceAsStream("version.txt")) {
                String version = file == null ? "of this checkout" : new String(file.readAllBytes(), UTF_8).strip();
                return new String[] {"holdfast " + version + " (Java " + Runtime.version() + ")"};
            }
        }
    }
}
