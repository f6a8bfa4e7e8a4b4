package io.holdfast.cli.setup;

import io.holdfast.cli.cluster.ApplicationEndpoints;
import io.holdfast.cli.output.CommandFailure;
import io.holdfast.server.config.ConfigKeys;
import io.holdfast.server.config.RaftEncryption;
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
import java.util.TreeMap;

/**
 * The folder in which an operator keeps the files of a cluster. Its configurations, certificates and access tokens are
 * made once. The hosts' files and the variables follow from them, and are written again at each update.
 */
final class OperatorFolder {
    private final Path folder;
    private final Path tls;
    private final MemberConfigurations members;
    private final MemberCertificates certificates;
    private final FolderTokens tokens;

    /** A member, and the file for its host. */
    record Host(String id, String name, Path file) {}

    /**
     * What the folder contains after an update, and which members it has lost.
     *
     * @param outdated the files of applications that have other endpoints than they should
     */
    record Result(
            String cluster,
            List<Host> hosts,
            Path variables,
            List<String> removedIds,
            boolean isNewCluster,
            Optional<SharedName> sharedName,
            List<Path> outdated) {}

    OperatorFolder(Path folder) {
        this.folder = folder;
        this.tls = folder.resolve("tls");
        this.members = new MemberConfigurations(folder);
        this.certificates = new MemberCertificates(tls);
        this.tokens = new FolderTokens(folder);
    }

    /** Makes or changes the configurations, and completes the folder. Bad input changes nothing. */
    Result update(
            List<String> hosts,
            ClusterOptions options,
            List<String> added,
            List<String> removed,
            boolean isRenewing,
            boolean isHardening)
            throws InterruptedException {
        List<String> named = HostNames.parse("hosts", hosts);
        try {
            List<ServerConfig> present = members.present();
            if (present.isEmpty()
                    && (named.isEmpty() || isRenewing || isHardening || !added.isEmpty() || !removed.isEmpty())) {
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
                gone = members.toRemove(present, HostNames.parse("remove", removed));
                texts = members.ofChangedCluster(present, HostNames.parse("add", added), gone);
                if (isHardening) {
                    texts.replaceAll(
                            (name, text) -> ConfigurationText.withBackups(ConfigurationText.withAuditLog(text)));
                }
            }
            List<ServerConfig> wanted = MemberConfigurations.checked(texts);
            Optional<SharedName> sharedName = SharedName.find(
                    folder,
                    options.sharedName(),
                    MemberConfigurations.hostsOf(wanted.getFirst().members()));
            if (!present.isEmpty() || !members.removed().isEmpty()) {
                certificates.requireAuthority(
                        wanted, isRenewing || options.sharedName().isPresent());
            }
            boolean isExposed = !present.isEmpty() && hasTokens(present.getFirst()) && tokens.canBeExposed();
            if (isExposed && !gone.isEmpty() && !isHardening) {
                throw CommandFailure.usage(
                        "remove",
                        "nothing was changed, because the removed host can have a token of access-tokens, and would keep"
                                + " all permissions. First run 'holdfast init --harden', and 'holdfast setup' on the"
                                + " hosts that stay. Then repeat this command. If the host is no longer a member, add --harden to it instead");
            }
            if (isHardening && hasTokens(present.getFirst())) {
                HardeningCheck.require(tls, present, gone);
                tokens.replaceAll();
            }
            certificates.retireKeys(members.removed(), present, tokens); // before one of these hosts is added again
            if (Files.notExists(folder)) {
                Files.createDirectories(folder);
                Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwx------"));
            }
            // The authority comes first, so that configurations without one are never the rest of an interrupted run.
            certificates.createMissingAuthority();
            members.write(texts, gone);
            certificates.retireKeys(gone, wanted, tokens);
            return complete(
                    present.isEmpty(),
                    isRenewing,
                    sharedName,
                    gone.stream().map(ServerConfig::node).toList());
        } catch (CharacterCodingException e) {
            throw CommandFailure.usage(
                    "config", "a file n*.yaml or access-tokens is not UTF-8; save it with that encoding");
        } catch (IOException e) {
            throw CommandFailure.usage("dir", "cannot use the folder " + folder.toAbsolutePath() + ": " + e);
        }
    }

    private Result complete(
            boolean isNewCluster, boolean isRenewing, Optional<SharedName> sharedName, List<String> removedIds)
            throws IOException {
        List<ServerConfig> configs = members.present();
        if (sharedName.isPresent()) {
            sharedName.get().save(folder);
        }
        certificates.complete(configs, sharedName);
        if (isRenewing) {
            certificates.renew(configs);
        }
        ServerConfig first = configs.getFirst();
        Map<String, byte[]> made = new TreeMap<>();
        if (hasTokens(first)) {
            tokens.update(
                    isNewCluster,
                    configs.stream().anyMatch(it -> Files.exists(FolderPacking.hostFile(folder, it))),
                    configs.stream().anyMatch(it -> it.get(ConfigKeys.TLS_RAFT) != RaftEncryption.REQUIRED));
            Map<String, String> keys = new TreeMap<>();
            for (ServerConfig it : configs) {
                keys.put(it.node(), certificates.keyOf(it));
            }
            // Nodes that do not understand hashes would refuse the line for the token of Prometheus.
            Optional<String> ofMetrics = tokens.doHostsGetHashes()
                    ? new MonitoringFolder(folder.resolve(MonitoringFolder.NAME), tls).update(configs)
                    : Optional.empty();
            made.put(ConfigurationText.TOKENS, tokens.packForHosts(keys, ofMetrics));
        }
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
                removedIds,
                isNewCluster,
                sharedName,
                ApplicationEndpoints.outdatedIn(folder, shared.orElse(FolderPacking.endpointsOf(first))));
    }

    private static boolean hasTokens(ServerConfig config) {
        return HostFile.namedBy(config).contains(ConfigurationText.TOKENS);
    }
}
