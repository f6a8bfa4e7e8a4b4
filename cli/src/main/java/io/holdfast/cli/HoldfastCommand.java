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
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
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
    /** The subcommands, in the order in which the help shows them. */
    private static final List<Map.Entry<String, Supplier<Object>>> SUBCOMMANDS = List.of(
            Map.entry("server", ServerCommand::new),
            Map.entry("up", UpCommand::new),
            Map.entry("down", DownCommand::new),
            Map.entry("init", InitCommand::new),
            Map.entry("setup", SetupCommand::new),
            Map.entry("new-cluster", NewClusterCommand::new),
            Map.entry("demo", DemoCommand::new),
            Map.entry("acquire", AcquireCommand::new),
            Map.entry("release", ReleaseCommand::new),
            Map.entry("renew", RenewCommand::new),
            Map.entry("run", RunCommand::new),
            Map.entry("jobs", JobsCommand::new),
            Map.entry("lock-all", LockAllCommand::new),
            Map.entry("convert", ConvertCommand::new),
            Map.entry("check", CheckCommand::new),
            Map.entry("elect", ElectCommand::new),
            Map.entry("proclaim", ProclaimCommand::new),
            Map.entry("get", GetCommand::new),
            Map.entry("list", ListCommand::new),
            Map.entry("watch", WatchCommand::new),
            Map.entry("observe", ObserveCommand::new),
            Map.entry("session", SessionCommand::new),
            Map.entry("why", WhyCommand::new),
            Map.entry("history", HistoryCommand::new),
            Map.entry("waits", WaitsCommand::new),
            Map.entry("clients", ClientsCommand::new),
            Map.entry("top", TopCommand::new),
            Map.entry("revoke", RevokeCommand::new),
            Map.entry("handoff", HandoffCommand::new),
            Map.entry("cluster", ClusterCommand::new),
            Map.entry("auth", AuthCommand::new),
            Map.entry("doctor", DoctorCommand::new),
            Map.entry("certs", CertsCommand::new),
            Map.entry("snapshot", SnapshotCommand::new),
            Map.entry("backup", BackupCommand::new),
            Map.entry("restore", RestoreCommand::new),
            Map.entry("guard", GuardCommand::new),
            Map.entry("completion", CompletionCommand::new),
            Map.entry(ConnectionCommand.NAME, ConnectionCommand::new));

    /** {@return the names of all subcommands} */
    static List<String> subcommands() {
        return SUBCOMMANDS.stream().map(Map.Entry::getKey).toList();
    }

    /**
     * Adds the subcommand that the first word names, or all subcommands if it names none.
     *
     * <p>Picocli reads the annotations of each subcommand that is added. For all of them, this takes longer than a call
     * to the cluster.
     */
    static void addSubcommands(CommandLine line, List<String> words) {
        String named = words.isEmpty() ? "" : words.get(0);
        boolean needsOne = subcommands().contains(named) && !named.equals("completion");
        for (Map.Entry<String, Supplier<Object>> subcommand : SUBCOMMANDS) {
            if (!needsOne || subcommand.getKey().equals(named)) {
                line.addSubcommand(subcommand.getKey(), subcommand.getValue().get());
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
