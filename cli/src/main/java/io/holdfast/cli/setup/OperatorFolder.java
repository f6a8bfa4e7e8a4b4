package io.holdfast.cli.setup;

import io.holdfast.cli.cluster.ApplicationEndpoints;
import io.holdfast.cli.output.CommandFailure;
import io.holdfast.server.config.ServerConfig;
import java.io.IOException;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The folder in which an operator keeps the files of a cluster. Its configurations, certificates and first tokens are
 * made once. The hosts' files and the variables follow from them, and are written again at each update.
 */
final class OperatorFolder {
    private final Path folder;
    private final Path tls;
    private final MemberConfigurations members;
    private final MemberCertificates certificates;
    private final FirstAccess tokens;

    /**
     * What the operator wants to change in an existing cluster.
     *
     * @param isOnlyFiles whether the cluster is neither asked nor changed
     */
    record Change(
            List<String> added, List<String> removed, boolean isRenewing, boolean isNewAuthority, boolean isOnlyFiles) {
        boolean changesMembers() {
            return !added.isEmpty() || !removed.isEmpty();
        }
    }

    /** A member, and the file for its host. */
    record Host(String id, String name, Path file) {}

    /**
     * What the folder contains after an update, and which members it has lost.
     *
     * @param invited the hosts that the cluster now expects
     * @param fetchJob the script that fetches backups
     * @param outdated the files of applications that have other endpoints than they should
     */
    record Result(
            String cluster,
            List<Host> hosts,
            Path variables,
            List<String> removedIds,
            List<Host> invited,
            Optional<AuthorityChange.Step> authorityStep,
            Path fetchJob,
            boolean isNewCluster,
            Optional<SharedName> sharedName,
            List<Path> outdated) {}

    OperatorFolder(Path folder) {
        this.folder = folder;
        this.tls = folder.resolve("tls");
        this.members = new MemberConfigurations(folder);
        this.certificates = new MemberCertificates(tls);
        this.tokens = new FirstAccess(folder);
    }

    /** Makes or changes the configurations, and completes the folder. Bad input changes nothing. */
    Result update(List<String> hosts, ClusterOptions options, Change change) throws InterruptedException {
        List<String> named = HostNames.parse("hosts", hosts);
        List<String> added = HostNames.parse("add", change.added());
        AuthorityChange authority = new AuthorityChange(folder, tls);
        if (change.isNewAuthority() && (change.changesMembers() || change.isRenewing())) {
            throw CommandFailure.usage("new-authority", "--new-authority excludes --add, --remove and --renew");
        }
        try {
            List<ServerConfig> present = members.present();
            if (present.isEmpty()
                    && (named.isEmpty() || change.isRenewing() || change.isNewAuthority() || change.changesMembers())) {
                throw CommandFailure.usage(
                        "hosts",
                        folder.toAbsolutePath()
                                + " has no cluster yet (no n1.yaml). For a new one, name only its hosts, as in"
                                + " 'holdfast init lock-1 lock-2 lock-3'. For an existing one, name its folder with --dir");
            }
            Map<String, String> texts;
            List<ServerConfig> gone = List.of();
            if (present.isEmpty()) {
                HostNames.checkCluster(named);
                texts = MemberConfigurations.ofNewCluster(ConfigurationText.members(named, options), options);
            } else {
                MemberConfigurations.requireSameCluster(present.getFirst(), named, options);
                gone = members.toRemove(present, HostNames.parse("remove", change.removed()));
                texts = members.ofChangedCluster(present, added, gone);
            }
            List<ServerConfig> wanted = MemberConfigurations.checked(texts);
            Optional<SharedName> sharedName = SharedName.find(
                    folder,
                    options.sharedName(),
                    MemberConfigurations.hostsOf(wanted.getFirst().members()));
            if (!present.isEmpty() || !members.removed().isEmpty()) {
                certificates.requireAuthority(wanted, sharedName, change.isRenewing());
            }
            boolean changesCluster = change.changesMembers() && !change.isOnlyFiles();
            if (changesCluster) {
                List<String> goneIds = gone.stream().map(ServerConfig::node).toList();
                ServerConfig staying = present.stream()
                        .filter(it -> !goneIds.contains(it.node()))
                        .findFirst()
                        .orElseThrow();
                new FolderCluster(tls, tokens.ofOperator(), staying).remove(gone);
            }
            Optional<AuthorityChange.Step> step = change.isNewAuthority()
                    ? Optional.of(authority.advance(present, !change.isOnlyFiles()))
                    : Optional.empty();
            certificates.retireKeys(members.removed(), present); // before one of these hosts is added again
            if (Files.notExists(folder)) {
                Files.createDirectories(folder);
                Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwx------"));
            }
            // The authority comes first, so that configurations without one are never the rest of an interrupted run.
            certificates.createMissingAuthority();
            members.write(texts, gone);
            certificates.retireKeys(gone, wanted);
            Result result = complete(present.isEmpty(), change, sharedName, gone, step);
            if (changesCluster) {
                invite(result.invited());
            }
            return result;
        } catch (CharacterCodingException e) {
            throw CommandFailure.usage("config", "a file n*.yaml is not UTF-8; save it with that encoding");
        } catch (IOException e) {
            throw CommandFailure.usage("dir", "cannot use the folder " + folder.toAbsolutePath() + ": " + e);
        }
    }

    private void invite(List<Host> hosts) throws IOException, InterruptedException {
        List<ServerConfig> configs = members.present();
        for (ServerConfig config : configs) {
            if (hosts.stream().anyMatch(it -> it.id().equals(config.node()))) {
                new FolderCluster(tls, tokens.ofOperator(), configs.getFirst())
                        .invite(config.self(), certificates.keyOf(config));
            }
        }
    }

    private Result complete(
            boolean isNewCluster,
            Change change,
            Optional<SharedName> sharedName,
            List<ServerConfig> gone,
            Optional<AuthorityChange.Step> step)
            throws IOException {
        List<ServerConfig> configs = members.present();
        if (sharedName.isPresent()) {
            sharedName.get().save(folder);
        }
        certificates.complete(configs, sharedName);
        if (change.isRenewing()) {
            certificates.renew(configs);
        }
        ServerConfig first = configs.getFirst();
        // A first run that was interrupted has made no file for a host.
        boolean hasNoHostFile = configs.stream().noneMatch(it -> Files.exists(FolderPacking.hostFile(folder, it)));
        Map<String, byte[]> made = tokens.update(
                configs,
                new MonitoringFolder(folder.resolve(MonitoringFolder.NAME), tls).update(configs),
                isNewCluster || (hasNoHostFile && Files.notExists(folder.resolve(FirstAccess.FILE))));
        List<String> added = HostNames.parse("add", change.added());
        FolderPacking packing = new FolderPacking(folder, tls);
        List<Host> hosts = new ArrayList<>();
        for (ServerConfig it : configs) {
            hosts.add(new Host(it.node(), it.self().client().host(), packing.pack(it, made)));
        }
        Optional<String> shared =
                sharedName.map(it -> it.name() + ":" + first.self().client().port());
        return new Result(
                first.cluster(),
                hosts,
                packing.writeVariables(first, shared, tokens.ofOperator()),
                gone.stream().map(ServerConfig::node).toList(),
                hosts.stream().filter(it -> added.contains(it.name())).toList(),
                step,
                packing.writeFetchJob(),
                isNewCluster,
                sharedName,
                ApplicationEndpoints.outdatedIn(folder, shared.orElse(FolderPacking.endpointsOf(first))));
    }
}
