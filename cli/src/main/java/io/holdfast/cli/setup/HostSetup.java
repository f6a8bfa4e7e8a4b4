package io.holdfast.cli.setup;

import io.holdfast.cli.doctor.Finding;
import io.holdfast.cli.doctor.MachineDoctor;
import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.output.Printer;
import io.holdfast.cli.output.ShellWords;
import io.holdfast.cli.process.SecretFiles;
import io.holdfast.cli.process.TemporaryFolder;
import io.holdfast.protocol.Pem;
import io.holdfast.server.backup.EarlierData;
import io.holdfast.server.config.ConfigException;
import io.holdfast.server.config.ConfigFile;
import io.holdfast.server.config.ConfigKeys;
import io.holdfast.server.config.RaftEncryption;
import io.holdfast.server.config.ServerConfig;
import io.holdfast.server.node.DataFolder;
import io.holdfast.server.node.StartCheck;
import io.holdfast.server.node.StartException;
import io.holdfast.statemachine.disk.Folders;
import io.holdfast.statemachine.port.Ports;
import io.holdfast.statemachine.ratis.folder.NewClusterMark;
import io.holdfast.statemachine.ratis.folder.SavedMembership;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Checks the file of a host, installs it, and starts the node. If a check fails, the configuration of the host stays
 * unchanged.
 */
final class HostSetup {
    /** A node can start in spite of a problem that these checks find. Other hosts may not run yet. */
    private static final Set<String> ONLY_WARNINGS =
            Set.of("configuration", "certificates", "authority", "disk", "members");

    private final Optional<SystemService> service;
    private final Path folder;
    private final boolean isBehindNat;
    private final boolean isNewCluster;

    /** Prepares a setup: as a service of the system, unless the user has named a folder. */
    HostSetup(Optional<Path> ownFolder, boolean isBehindNat, boolean isNewCluster) {
        this.service = ownFolder.isPresent() ? Optional.empty() : Optional.of(new SystemService());
        this.folder = ownFolder.map(it -> it.toAbsolutePath().normalize()).orElse(SystemService.CONFIGURATION_FOLDER);
        this.isBehindNat = isBehindNat;
        this.isNewCluster = isNewCluster;
    }

    NodeReport run(Path file, boolean isOnlyInstalling, Duration maxWait) throws InterruptedException {
        boolean isFromStdin = file.toString().equals("-");
        String title = isFromStdin ? "the input" : file.toString();
        try (InputStream in = isFromStdin ? System.in : Files.newInputStream(file)) {
            HostFile content = HostFile.read(in, title);
            if (service.isPresent()) {
                service.get().requirePossible();
            }
            Optional<ServerConfig> before = installed();
            check(content, title, before, isOnlyInstalling);
            boolean isChanged = install(content);
            ServerConfig config = StartCheck.configuration(configuration());
            if (isNewCluster
                    && !config.hasOnlyLoopbackAddresses()
                    && objectionToNewCluster(config).isEmpty()) {
                var unused = DataFolder.allowNewCluster(config);
            }
            Printer.note((isChanged ? "installed the files of " : "unchanged: the files of ") + config.node() + " in "
                    + folder);
            if (!isFromStdin) {
                Printer.note(file + " contains secrets, and is no longer needed on this host: delete your copy");
            }
            return start(config, before, isOnlyInstalling, maxWait);
        } catch (IOException e) {
            throw CommandFailure.usage("file", "cannot install " + title + " in " + folder + ": " + e);
        } catch (ConfigException | StartException e) {
            throw CommandFailure.usage("config", String.valueOf(e.getMessage()));
        }
    }

    private Path configuration() {
        return folder.resolve(HostFile.CONFIGURATION);
    }

    private Optional<ServerConfig> installed() {
        try {
            return Files.exists(configuration())
                    ? Optional.of(ConfigFile.loadWithoutFiles(configuration()))
                    : Optional.empty();
        } catch (ConfigException e) {
            throw refusal("the present configuration is not valid, so its cluster is unknown. Correct or remove it:\n"
                    + e.getMessage());
        }
    }

    private static CommandFailure refusal(String problem) {
        return CommandFailure.usage("file", "nothing was changed, because " + problem);
    }

    // ---- the checks

    private void check(HostFile content, String title, Optional<ServerConfig> before, boolean isOnlyInstalling)
            throws IOException, InterruptedException {
        try (TemporaryFolder draft = TemporaryFolder.create("setup")) {
            for (Map.Entry<String, byte[]> it : content.files().entrySet()) {
                SecretFiles.replace(draft.path().resolve(it.getKey()), it.getValue());
            }
            try {
                ServerConfig config = StartCheck.configuration(draft.path().resolve(HostFile.CONFIGURATION));
                if (HostFile.namedBy(config).size() + 1 != content.files().size()) {
                    throw HostFile.unusable(title, "contains files that its configuration does not name");
                }
                if (before.isPresent()) {
                    requireSameNode(before.get(), config, title);
                }
                requireSameAuthority(config, title);
                requireThisHost(config, title);
                Optional<ServerConfig> former = formerMember(before, config);
                if (former.isPresent()) {
                    DataFolder.moveAside(former.get(), Instant.now())
                            .ifPresent(it -> Printer.note("the data of the removed member is now in " + it));
                }
                report(
                        MachineDoctor.check(
                                withRealData(config), StartCheck.encryptionProblems(config), Optional.empty()),
                        draft.path());
                requireNoSecondCluster(config, title, isOnlyInstalling);
            } catch (ConfigException | StartException e) {
                throw refusal(title + " is not valid:\n"
                        + String.valueOf(e.getMessage()).replace(draft.path() + "/", ""));
            }
        }
    }

    /** A relative data folder will be beside the installed configuration, not beside its draft. */
    private ServerConfig withRealData(ServerConfig draft) {
        Path drafts = draft.file().resolveSibling("");
        Map<String, Object> values = new HashMap<>(draft.values());
        if (draft.data().startsWith(drafts)) {
            values.put(ConfigKeys.DATA.name(), folder.resolve(drafts.relativize(draft.data())));
        }
        values.put(
                ConfigKeys.BACKUP_FOLDER.name(),
                draft.get(ConfigKeys.BACKUP_FOLDER)
                        .map(it -> it.startsWith(drafts) ? folder.resolve(drafts.relativize(it)) : it));
        return new ServerConfig(configuration(), draft.members(), draft.protocolPorts(), values, draft.warnings());
    }

    private void requireSameNode(ServerConfig before, ServerConfig after, String title) throws IOException {
        String remedy = ". Use the right file. To give this host up for the other node, stop its service, and move "
                + folder + " and " + before.data() + " away first";
        if (!before.cluster().equals(after.cluster()) || (!before.node().equals(after.node()) && !isRemoved(before))) {
            throw refusal("this host is " + before.node() + " of cluster " + before.cluster() + ", and " + title
                    + " is for " + after.node() + " of cluster " + after.cluster() + remedy);
        }
        // Two clusters often have the same name. While the authority is changed, a file contains the old and the new
        // one.
        if (isOtherAuthority(before.get(ConfigKeys.TLS_CA), after)) {
            throw refusal(title + " has another authority than this host, so it belongs to another cluster" + remedy);
        }
        if (before.get(ConfigKeys.TLS_CERTIFICATE).isEmpty()
                && after.get(ConfigKeys.TLS_RAFT) == RaftEncryption.REQUIRED
                && Files.exists(before.data())) {
            throw refusal("this host has a node without TLS, and " + title + " requires TLS between nodes."
                    + " To secure the present cluster, see 'Enable TLS in a running cluster' in docs/operators/security.md."
                    + " To give it up, stop its service, and move " + folder + " and " + before.data() + " away first");
        }
        if (!before.data().equals(withRealData(after).data()) && Files.exists(before.data())) {
            throw refusal("the node has its data in " + before.data() + ", and " + title
                    + " names another folder. Stop the" + " service and move the data first");
        }
    }

    private static boolean isRemoved(ServerConfig node) throws IOException {
        return SavedMembership.read(node.data()).equals(Optional.of(SavedMembership.REMOVED));
    }

    /**
     * {@return the previous configuration of this host, if it has another node id than the new one} That is the case if
     * the host was removed from the cluster and now returns as a new member.
     */
    private static Optional<ServerConfig> formerMember(Optional<ServerConfig> before, ServerConfig after) {
        return before.filter(it -> !it.node().equals(after.node()));
    }

    /** The folder can have the authority of a client or of another configuration, also without {@code node.yaml}. */
    private void requireSameAuthority(ServerConfig draft, String title) throws IOException {
        Optional<Path> replaced = replacedBy(draft, draft.get(ConfigKeys.TLS_CA));
        if (isOtherAuthority(replaced, draft)) {
            throw refusal(title + " has another authority than " + replaced.orElseThrow()
                    + ". Use the right file, or move " + folder + " away first");
        }
    }

    /** {@return where a file of the draft will be installed; empty if the host's file does not contain it} */
    private Optional<Path> replacedBy(ServerConfig draft, Optional<Path> file) {
        return file.filter(it -> it.equals(draft.file().resolveSibling(it.getFileName())))
                .map(it -> folder.resolve(it.getFileName()));
    }

    private static boolean isOtherAuthority(Optional<Path> present, ServerConfig after) throws IOException {
        List<X509Certificate> trusted = authorities(present);
        return !trusted.isEmpty() && Collections.disjoint(trusted, authorities(after.get(ConfigKeys.TLS_CA)));
    }

    private static List<X509Certificate> authorities(Optional<Path> named) throws IOException {
        Optional<Path> file = named.filter(Files::exists);
        if (file.isEmpty()) {
            return List.of();
        }
        try {
            return Pem.certificates(file.get().toString(), Files.readAllBytes(file.get()));
        } catch (CertificateException e) {
            throw refusal(file.get() + " is damaged, so its cluster is unknown. Correct or remove it");
        }
    }

    /**
     * Refuses a host that could get its data neither from another one, nor from a new cluster. A new machine cannot
     * know whether the cluster of its file has served, so only the operator can say that it has not.
     */
    private void requireNoSecondCluster(ServerConfig draft, String title, boolean isOnlyInstalling)
            throws IOException, InterruptedException, StartException {
        ServerConfig real = withRealData(draft);
        boolean mayBegin = (draft.hasOnlyLoopbackAddresses() || NewClusterMark.isIn(real.data()))
                && ConfigurationText.hasFirstHosts(Files.readString(draft.file()), draft.members());
        Optional<String> objection = objectionToNewCluster(real);
        if ((objection.isEmpty() && (isNewCluster || mayBegin))
                || DataFolder.hasCluster(real)
                || new RunningMembers(draft).anyServes()) {
            return;
        }
        if (objection.isPresent() && isNewCluster) {
            throw refusal(objection.get());
        }
        String problem = "this host has no data in " + real.data() + ", and no host in " + title
                + " serves. A new cluster could be a second, empty cluster";
        if (!isOnlyInstalling) {
            throw refusal(problem + ". If a disk has the data, mount it. If the listed hosts have it, start them first."
                    + " If removed hosts have it, see 'Replace a host' in docs/operators/addresses.md. Before a"
                    + " restore, add --no-start. If the cluster has never served, add --new-cluster");
        }
        Printer.note("warning: " + problem + ". Start the node after a restore, or when its cluster serves");
    }

    private static Optional<String> objectionToNewCluster(ServerConfig config) throws IOException {
        return EarlierData.of(config).objectionToNewCluster();
    }

    private void requireThisHost(ServerConfig config, String title) {
        String host = config.self().client().host();
        try {
            InetAddress[] addresses = InetAddress.getAllByName(host);
            if (!isBehindNat
                    && Stream.of(addresses)
                            .noneMatch(it ->
                                    Ports.tryToBind(it.getHostAddress(), 0).isEmpty())) {
                throw refusal(
                        title + " is for " + host + ", and this machine does not have its address "
                                + addresses[0].getHostAddress()
                                + ". Use the file of this host. If that address is forwarded to this machine, add --behind-nat");
            }
        } catch (UnknownHostException e) {
            throw refusal(title + " is for " + host
                    + ", and this machine cannot resolve that name. Add it to DNS or to /etc/hosts on all hosts");
        }
    }

    private void report(List<Finding> findings, Path draft) {
        List<String> problems = new ArrayList<>();
        for (Finding finding : findings) {
            if (finding.state() == Finding.State.PROBLEM) {
                String text = Stream.concat(finding.messages().stream(), finding.next().stream())
                        .map(it -> it.replace(draft.toString(), folder.toString()))
                        .collect(Collectors.joining("\n  "));
                if (ONLY_WARNINGS.contains(finding.check())) {
                    Printer.note("warning: " + text);
                } else {
                    problems.add(text);
                }
            }
        }
        if (!problems.isEmpty()) {
            throw refusal("the node could not start:\n  " + String.join("\n  ", problems));
        }
    }

    // ---- the changes

    /** {@return whether a file has changed} The configuration comes last, so that it never names a missing file. */
    private boolean install(HostFile content) throws IOException, InterruptedException {
        if (service.isPresent()) {
            service.get().createUserAndFolders();
        } else if (Files.notExists(folder)) {
            Files.createDirectories(folder);
            Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwx------"));
        }
        List<String> names = new ArrayList<>(content.files().keySet());
        names.sort(Comparator.comparing(HostFile.CONFIGURATION::equals));
        boolean isChanged = false;
        for (String name : names) {
            Path file = folder.resolve(name);
            byte[] bytes = Objects.requireNonNull(content.files().get(name));
            boolean isSame = Files.exists(file) && Arrays.equals(Files.readAllBytes(file), bytes);
            if (!isSame && file.equals(configuration()) && Files.exists(file)) {
                SecretFiles.replace(folder.resolve(name + ".before"), Files.readAllBytes(file));
            }
            // A running node must be able to read the file as soon as it has its name.
            Path draft = folder.resolve("." + name);
            SecretFiles.replace(draft, bytes);
            if (service.isPresent()) {
                service.get().letNodeRead(draft);
            }
            Files.move(draft, file, StandardCopyOption.ATOMIC_MOVE);
            isChanged |= !isSame;
        }
        Folders.force(folder);
        return isChanged;
    }

    private NodeReport start(
            ServerConfig config, Optional<ServerConfig> before, boolean isOnlyInstalling, Duration maxWait)
            throws IOException, InterruptedException, StartException {
        StartWatch node = new StartWatch(config);
        boolean isRunning = StartCheck.isFolderInUse(config);
        if (isRunning
                && before.filter(it -> !it.values().equals(config.values())).isPresent()) {
            Printer.note("warning: the node runs with its earlier settings. Restart it, but only one node at a time");
        }
        Optional<SystemService> systemd = service.filter(it -> SystemService.hasSystemd());
        if (systemd.isPresent()) {
            systemd.get().installUnit();
        }
        if (isOnlyInstalling) {
            return node.report(
                    NodeReport.State.INSTALLED, "setup has not started " + config.node() + ", because of --no-start");
        }
        if (!isRunning && systemd.isEmpty()) {
            String command = (service.isPresent() ? "sudo -u " + SystemService.USER + " " : "") + ShellWords.program()
                    + " server --config " + ShellWords.quoted(configuration().toString());
            return node.report(
                    NodeReport.State.INSTALLED,
                    "Start " + config.node()
                            + " with this command. Then you can repeat setup, which checks the node:\n  "
                            + command);
        }
        if (!isRunning) {
            Optional<String> failure = systemd.get().start(config);
            if (failure.isPresent()) {
                return node.report(NodeReport.State.FAILED, config.node() + " has not started:\n" + failure.get());
            }
        }
        return node.await(maxWait);
    }
}
