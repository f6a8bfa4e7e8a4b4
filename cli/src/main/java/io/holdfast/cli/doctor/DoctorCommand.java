package io.holdfast.cli.doctor;

import io.holdfast.cli.doctor.Finding.State;
import io.holdfast.cli.options.ClientCommand;
import io.holdfast.cli.output.ExitCode;
import io.holdfast.cli.output.JsonObject;
import io.holdfast.client.ClusterStatus;
import io.holdfast.client.HoldfastClient;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code holdfast doctor}. */
@Command(
        name = "doctor",
        description = "Shows what is wrong with a cluster or a machine, and what to do.",
        footer = {
            "",
            "Checks majority, nodes, disks, clocks and certificates, and shows deadlocks and locks that are held long while others"
                    + " wait. Run the new version before an upgrade: it names the steps that this cluster needs. Changes nothing.",
            "A node that is slow has until --timeout to answer.",
            "With --config, it needs no cluster: it checks whether a node with this configuration can start here, also as the service holdfast of systemd.",
            "Exit code: 0 nothing needs attention, 1 something does, 2 bad configuration, 3 no leader is known.",
            "",
            "Examples:",
            "  holdfast doctor",
            "  holdfast doctor --config /etc/holdfast/node.yaml"
        })
public final class DoctorCommand extends ClientCommand {
    @Option(
            names = "--config",
            paramLabel = "FILE",
            description = "Check this machine and this configuration of a node.")
    private @Nullable Path config;

    @Override
    public ExitCode call() throws InterruptedException {
        if (config == null) {
            return super.call();
        }
        MachineDoctor.Report report = MachineDoctor.check(config);
        print(json(report.findings(), "", ""), text(report.findings(), "this machine"));
        return report.isConfigurationRight() ? exitCode(report.findings()) : ExitCode.USAGE;
    }

    @Override
    protected ExitCode run(HoldfastClient client) throws InterruptedException {
        ClusterStatus status = client.clusterStatus();
        List<Finding> findings = new ArrayList<>(new ClusterDoctor(
                        client,
                        cluster().repeated(),
                        cluster().isStartedByUp(status),
                        cluster().certificateExpires())
                .check(status));
        cluster().authorityFile().flatMap(AuthorityCheck::check).ifPresent(findings::add);
        UpgradeCheck.check(client, status).ifPresent(findings::add);
        print(
                json(findings, status.cluster(), status.leader().orElse("")),
                text(findings, status.cluster().isEmpty() ? "the cluster" : "cluster " + status.cluster()));
        return status.leader().isEmpty() ? ExitCode.UNAVAILABLE : exitCode(findings);
    }

    private static long problems(List<Finding> findings) {
        return findings.stream().filter(Finding::needsAttention).count();
    }

    private static List<String> unknown(List<Finding> findings) {
        return findings.stream()
                .filter(it -> it.state() == State.UNKNOWN)
                .map(Finding::check)
                .toList();
    }

    private static ExitCode exitCode(List<Finding> findings) {
        return problems(findings) == 0 ? ExitCode.YES : ExitCode.NO;
    }

    private static String text(List<Finding> findings, String subject) {
        long problems = problems(findings);
        StringBuilder text = new StringBuilder(subject).append(": ");
        text.append(problems == 0 ? "nothing" : problems == 1 ? "1 check" : problems + " checks");
        text.append(problems <= 1 ? " needs attention" : " need attention");
        List<String> unknown = unknown(findings);
        if (!unknown.isEmpty()) {
            text.append(" as far as is known; not checked: ").append(String.join(", ", unknown));
        }
        for (Finding finding : findings) {
            text.append(String.format(
                    Locale.ROOT, "%n%-8s %-13s ", finding.state().name().toLowerCase(Locale.ROOT), finding.check()));
            text.append(String.join("\n" + " ".repeat(23), finding.messages()));
            finding.next()
                    .forEach(next -> text.append("\n")
                            .append(" ".repeat(21))
                            .append("> ")
                            .append(next));
        }
        return text.toString();
    }

    private static JsonObject json(List<Finding> findings, String cluster, String leader) {
        return new JsonObject()
                .put("ok", problems(findings) == 0)
                .put("cluster", cluster)
                .put("leader", leader)
                .put(
                        "checks",
                        findings.stream()
                                .map(it -> new JsonObject()
                                        .put("check", it.check())
                                        .put("state", it.state().name())
                                        .put("messages", it.messages())
                                        .put("next", it.next()))
                                .toList())
                .put("notChecked", unknown(findings));
    }
}
