package io.holdfast.cli.doctor;

import io.holdfast.server.config.ConfigException;
import io.holdfast.server.config.ConfigKeys;
import io.holdfast.server.config.HostPort;
import io.holdfast.server.config.MemberConfig;
import io.holdfast.server.config.ServerConfig;
import io.holdfast.server.node.PortChecks;
import io.holdfast.server.node.StartCheck;
import io.holdfast.server.node.StartException;
import io.holdfast.statemachine.disk.Folders;
import io.holdfast.statemachine.snapshot.StateStore;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Checks whether a node can start on this machine with a configuration. */
public final class MachineDoctor {
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(1);

    private MachineDoctor() {}

    /**
     * The results.
     *
     * @param isConfigurationRight whether the file, and the files that it names, could be read
     * @param findings one for each check
     */
    record Report(boolean isConfigurationRight, List<Finding> findings) {
        /** Copies the list. */
        public Report {
            findings = List.copyOf(findings);
        }
    }

    /**
     * Makes all checks, which take a second or two. Writes two files to the data folder or its parent, and deletes
     * them.
     *
     * @param file the configuration of the node
     */
    static Report check(Path file) throws InterruptedException {
        ServerConfig config;
        List<String> encryption;
        try {
            config = StartCheck.configuration(file);
            encryption = StartCheck.encryptionProblems(config);
        } catch (ConfigException | StartException e) {
            List<String> problems = String.valueOf(e.getMessage()).lines().toList();
            Finding wrong = new Finding("configuration", Finding.State.PROBLEM, problems, List.of());
            return new Report(false, List.of(java(), wrong));
        }
        return new Report(true, check(config, encryption, ServiceCheck.check(config)));
    }

    /**
     * Makes the checks for a configuration whose files have been read.
     *
     * @param encryption the problems of its certificates
     * @param service the result for its systemd unit; empty if there is none
     * @return one finding for each check
     */
    public static List<Finding> check(ServerConfig config, List<String> encryption, Optional<Finding> service) {
        List<Finding> findings = new ArrayList<>();
        findings.add(java());
        findings.add(Finding.of(
                "configuration",
                config.warnings(),
                List.of(),
                config.file() + ": node " + config.node() + " of cluster " + config.cluster()));
        service.ifPresent(findings::add);
        findings.add(Finding.of(
                "certificates",
                encryption,
                List.of(),
                config.get(ConfigKeys.TLS_CERTIFICATE).isEmpty()
                        ? "none in use: connections are not encrypted"
                        : "valid for this node"));
        config.get(ConfigKeys.TLS_CA).flatMap(AuthorityCheck::check).ifPresent(findings::add);
        boolean isRunning = false;
        boolean isUsable = true;
        try {
            isRunning = StartCheck.isFolderInUse(config);
            findings.add(
                    isRunning
                            ? Finding.note("folder", config.data() + " is in use: the node is running")
                            : Finding.ok("folder", config.data() + " can be used"));
        } catch (StartException e) {
            isUsable = false;
            findings.add(Finding.problem("folder", String.valueOf(e.getMessage())));
        }
        findings.add(
                isRunning
                        ? Finding.note("ports", "not checked: the node is running")
                        : Finding.of("ports", PortChecks.problems(config), List.of(), "free"));
        findings.add(
                isUsable
                        ? DiskCheck.check(config.data(), config.get(ConfigKeys.DISK_RESERVE))
                        : Finding.unknown("disk", "not checked: the folder cannot be used"));
        if (isUsable) {
            findings.add(rocksDb(config.data()));
        }
        PortChecks.loopbackName(config).ifPresent(problem -> findings.add(Finding.problem("address", problem)));
        findings.add(members(config));
        return findings;
    }

    private static Finding java() {
        return Finding.ok("jdk", "Java " + Runtime.version() + " in " + System.getProperty("java.home"));
    }

    /** Loads the native code as a node does. That fails if the folders are mounted with {@code noexec}. */
    private static Finding rocksDb(Path data) {
        try {
            Path trial = Files.createTempDirectory(Folders.existing(data), ".holdfast-doctor-");
            try {
                StateStore.warmUp(trial);
            } finally {
                Folders.delete(trial);
            }
            return Finding.ok("rocksdb", "its native code can run");
        } catch (IOException e) {
            return Finding.problem("rocksdb", String.valueOf(e.getMessage()));
        }
    }

    /**
     * Checks the connections to the other members. Before the first start none of them answers, which is no problem.
     */
    private static Finding members(ServerConfig config) {
        List<String> problems = new ArrayList<>();
        List<MemberConfig> others = config.members().stream()
                .filter(member -> !member.id().equals(config.node()))
                .toList();
        int running = 0;
        for (MemberConfig member : others) {
            boolean runs = true;
            for (HostPort address : Stream.of(member.client(), member.raft()).toList()) {
                try (Socket socket = new Socket()) {
                    socket.connect(
                            new InetSocketAddress(address.host(), address.port()), (int) CONNECT_TIMEOUT.toMillis());
                } catch (ConnectException e) {
                    runs = false; // its machine answers, but the node does not run yet
                } catch (IOException e) {
                    runs = false;
                    problems.add(member.id() + ": " + address + " cannot be reached: " + reason(e)
                            + ". Check the address and the firewalls");
                }
            }
            running += runs ? 1 : 0;
        }
        if (others.isEmpty()) {
            return Finding.ok("members", "this node is the only one");
        }
        return Finding.of(
                "members",
                problems,
                List.of(),
                running + " of " + others.size() + " other nodes run"
                        + (running == 0 ? "; a new cluster starts when all of them do" : ""));
    }

    private static String reason(IOException e) {
        return e instanceof java.net.UnknownHostException
                ? "its host name cannot be resolved"
                : String.valueOf(e.getMessage());
    }
}
