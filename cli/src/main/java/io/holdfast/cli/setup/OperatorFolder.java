package io.holdfast.cli.setup;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.cli.cluster.ApplicationEndpoints;
import io.holdfast.cli.cluster.CertificateFiles;
import io.holdfast.cli.cluster.VariablesFile;
import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.output.Printer;
import io.holdfast.cli.process.SecretFiles;
import io.holdfast.cli.process.TemporaryFolder;
import io.holdfast.client.HoldfastException;
import io.holdfast.core.model.FeatureLevel;
import io.holdfast.protocol.Pem;
import io.holdfast.server.config.ConfigException;
import io.holdfast.server.config.ConfigFile;
import io.holdfast.server.config.ConfigKeys;
import io.holdfast.server.config.HostPort;
import io.holdfast.server.config.MemberConfig;
import io.holdfast.server.config.RaftEncryption;
import io.holdfast.server.config.ServerConfig;
import io.holdfast.statemachine.disk.Folders;
import io.holdfast.statemachine.ratis.identity.FormerMembers;
import java.io.IOException;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.cert.CertificateException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The folder in which an operator keeps the files of a cluster. Its configurations, certificates and access tokens are
 * made once. The hosts' files and the variables follow from them, and are written again at each update.
 */
final class OperatorFolder {
    private static final Pattern CONFIGURATION = Pattern.compile("n(\\d{1,6})\\.yaml(\\.removed)?");
    private static final String REMOVED = ".removed";

    private final Path folder;
    private final Path tls;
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
            List<ServerConfig> present = configurations("");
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
                texts = ofNewCluster(ConfigurationText.members(named, options), options);
            } else {
                requireSameCluster(present.getFirst(), named, options);
                gone = removedConfigurations(present, HostNames.parse("remove", removed));
                texts = ofChangedCluster(present, HostNames.parse("add", added), gone);
                if (isHardening) {
                    texts.replaceAll(
                            (name, text) -> ConfigurationText.withBackups(ConfigurationText.withAuditLog(text)));
                }
            }
            List<ServerConfig> wanted = checked(texts);
            Optional<SharedName> sharedName = SharedName.find(
                    folder, options.sharedName(), hostsOf(wanted.getFirst().members()));
            requireAuthority(wanted, isRenewing || options.sharedName().isPresent());
            boolean isExposed = !present.isEmpty() && hasTokens(present.getFirst()) && tokens.canBeExposed();
            if (isExposed && !gone.isEmpty() && !isHardening) {
                throw CommandFailure.usage(
                        "remove",
                        "nothing was changed, because the removed host can have a token of access-tokens, and would keep"
                                + " all permissions. First run 'holdfast init --harden', and 'holdfast setup' on the"
                                + " hosts that stay. Then repeat this command. If the host is no longer a member, add --harden to it instead");
            }
            if (isHardening && hasTokens(present.getFirst())) {
                RunningMembers running = runningMembers(present.getFirst());
                requireUpgraded(running);
                requireSameMembers(running, present, gone);
                tokens.replaceAll();
            }
            retireKeys(configurations(REMOVED), present); // before one of these hosts is added again
            write(texts, gone);
            retireKeys(gone, wanted);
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

    // ---- the configurations

    private List<Path> configurationFiles() throws IOException {
        if (!Files.isDirectory(folder)) {
            return List.of();
        }
        try (Stream<Path> all = Files.list(folder)) {
            return all.filter(it -> numberOf(it) > 0)
                    .sorted(Comparator.comparingInt(OperatorFolder::numberOf))
                    .toList();
        }
    }

    private static int numberOf(Path file) {
        Matcher name = CONFIGURATION.matcher(file.getFileName().toString());
        return name.matches() ? Integer.parseInt(name.group(1)) : 0;
    }

    private List<ServerConfig> configurations(String ending) throws IOException {
        return configurationFiles().stream()
                .filter(it -> it.toString().endsWith(".yaml" + ending))
                .map(OperatorFolder::load)
                .toList();
    }

    private static ServerConfig load(Path file) {
        try {
            return ConfigFile.loadWithoutFiles(file);
        } catch (ConfigException e) {
            throw CommandFailure.usage("config", String.valueOf(e.getMessage()));
        }
    }

    private static List<String> hostsOf(List<MemberConfig> members) {
        return members.stream().map(it -> it.client().host()).toList();
    }

    private static void requireSameCluster(ServerConfig config, List<String> hosts, ClusterOptions options) {
        List<String> present = hostsOf(config.members());
        if (!hosts.isEmpty() && !Set.copyOf(hosts).equals(Set.copyOf(present))) {
            throw CommandFailure.usage(
                    "hosts",
                    config.file() + " belongs to a cluster on " + String.join(" ", present)
                            + ", so nothing was changed."
                            + " Change its hosts with --add and --remove, or name a new folder with --dir");
        }
        boolean isSame = options.cluster().orElse(config.cluster()).equals(config.cluster())
                && options.data()
                        .map(it -> config.file().resolveSibling(it).normalize())
                        .orElse(config.data())
                        .equals(config.data())
                && options.clientPort()
                        .map(it -> it == config.self().client().port())
                        .orElse(true)
                && options.doors().stream().allMatch(it -> config.listening().containsKey("bind." + it))
                && !(options.isDistant()
                        && config.get(ConfigKeys.ELECTION_TIMEOUT_MIN).toSeconds() < 2);
        if (!isSame) {
            throw CommandFailure.usage(
                    "config",
                    config.file() + " exists with other settings than these options, so nothing was changed. Edit the"
                            + " files n*.yaml, and run 'holdfast init' without options");
        }
    }

    private static Map<String, String> ofNewCluster(List<MemberConfig> members, ClusterOptions options)
            throws IOException {
        String first = ConfigurationText.withFirstHosts(
                ConfigurationText.withBackups(
                        ConfigurationText.withAuditLog(ConfigurationText.create(members, options))),
                members);
        ServerConfig model = checked(Map.of("n1.yaml", first)).getFirst();
        Map<String, String> texts = new LinkedHashMap<>();
        members.forEach(it -> texts.put(it.id() + ".yaml", copyFor(it, first, model, members)));
        return texts;
    }

    private static String copyFor(MemberConfig member, String text, ServerConfig model, List<MemberConfig> members) {
        return ConfigurationText.withMembers(ConfigurationText.forMember(text, model, member), members);
    }

    /** A host that an earlier run has removed counts too, so that the command can be repeated. */
    private List<ServerConfig> removedConfigurations(List<ServerConfig> present, List<String> hosts)
            throws IOException {
        List<ServerConfig> found = new ArrayList<>();
        for (String host : hosts) {
            found.add(Stream.concat(present.stream(), configurations(REMOVED).reversed().stream())
                    .filter(it ->
                            it.node().equals(host) || it.self().client().host().equals(host))
                    .findFirst()
                    .orElseThrow(() -> CommandFailure.usage(
                            "remove",
                            "--remove is '" + host + "'; it must be one of "
                                    + String.join(
                                            " ", hostsOf(present.getFirst().members())))));
        }
        return found;
    }

    private Map<String, String> ofChangedCluster(
            List<ServerConfig> present, List<String> added, List<ServerConfig> gone) throws IOException {
        if (hostsOf(gone.stream().map(ServerConfig::self).toList()).stream().anyMatch(added::contains)) {
            throw CommandFailure.usage(
                    "add",
                    "--add and --remove name the same host. A new machine with the old name needs only 'holdfast setup' with the old file");
        }
        List<String> goneIds = gone.stream().map(ServerConfig::node).toList();
        List<ServerConfig> staying =
                present.stream().filter(it -> !goneIds.contains(it.node())).toList();
        if (staying.isEmpty()) {
            throw CommandFailure.usage(
                    "remove",
                    "--remove names all hosts, so nothing was changed: new hosts alone would begin a second, empty"
                            + " cluster. First add them with --add and 'holdfast setup', and then remove the old ones."
                            + " If the old ones are lost, see docs/operators/restore.md. For a new cluster, name a new"
                            + " folder with --dir");
        }
        ServerConfig model = staying.getFirst();
        List<MemberConfig> members = new ArrayList<>(model.members());
        members.removeIf(it -> goneIds.contains(it.id()));
        // The id of a removed member is not used again, because the cluster may still have that member.
        int number = numberOf(configurationFiles().getLast());
        for (String host : added) {
            if (!hostsOf(members).contains(host)) {
                MemberConfig like = model.self();
                members.add(new MemberConfig(
                        "n" + ++number,
                        new HostPort(host, like.client().port()),
                        new HostPort(host, like.raft().port())));
            }
        }
        boolean isChanged = !added.isEmpty() || !gone.isEmpty();
        if (isChanged) {
            HostNames.checkCluster(hostsOf(members));
        }
        Map<String, String> texts = new LinkedHashMap<>();
        for (ServerConfig config : staying) {
            String text = Files.readString(config.file());
            texts.put(
                    config.file().getFileName().toString(),
                    isChanged ? ConfigurationText.withMembers(text, members) : text);
        }
        for (MemberConfig member : members) {
            if (staying.stream().noneMatch(it -> it.node().equals(member.id()))) {
                if (numberOf(Path.of(member.id() + ".yaml")) == 0) {
                    throw CommandFailure.usage(
                            "config", "no file n*.yaml has the member " + member.id() + "; add its configuration");
                }
                texts.putIfAbsent(
                        member.id() + ".yaml", copyFor(member, Files.readString(model.file()), model, members));
            }
        }
        texts.replaceAll((name, text) -> ConfigurationText.withFirstHosts(text, model.members()));
        if (!checked(texts).getFirst().members().equals(members)) {
            throw CommandFailure.usage(
                    "config",
                    "cannot change the members in " + model.file()
                            + "; edit the files n*.yaml, and run 'holdfast init'");
        }
        return texts;
    }

    /** Reads the texts, and requires that they describe one cluster. */
    private static List<ServerConfig> checked(Map<String, String> texts) throws IOException {
        List<ServerConfig> configs = new ArrayList<>();
        try (TemporaryFolder draft = TemporaryFolder.create("init")) {
            for (Map.Entry<String, String> text : texts.entrySet()) {
                Path file = Files.writeString(draft.path().resolve(text.getKey()), text.getValue());
                try {
                    configs.add(ConfigFile.loadWithoutFiles(file));
                } catch (ConfigException e) {
                    throw CommandFailure.usage(
                            "config", String.valueOf(e.getMessage()).replace(draft.path() + "/", ""));
                }
            }
        }
        Set<String> own = new HashSet<>();
        for (ServerConfig it : configs) {
            ServerConfig first = configs.getFirst();
            boolean isOwn = own.add("node " + it.node()) && own.add("certificate " + certificateOf(it));
            if (!isOwn
                    || !it.cluster().equals(first.cluster())
                    || !Set.copyOf(it.members()).equals(Set.copyOf(first.members()))) {
                throw CommandFailure.usage(
                        "config",
                        it.file().getFileName()
                                + " does not fit the files before it, so nothing was changed. All must have the"
                                + " same cluster and members, and each its own node and certificate");
            }
        }
        return configs;
    }

    /** {@return the name of a node's certificate without its ending, which also names the file for its host} */
    private static String certificateOf(ServerConfig config) {
        return config.get(ConfigKeys.TLS_CERTIFICATE)
                .map(it -> it.getFileName().toString())
                .filter(it -> it.endsWith(".pem") && HostFile.namedBy(config).contains(it))
                .map(it -> it.substring(0, it.length() - ".pem".length()))
                .orElseThrow(() -> CommandFailure.usage(
                        "config",
                        config.file().getFileName()
                                + " needs a tls.certificate of the form HOST.pem, without a folder"));
    }

    private void write(Map<String, String> texts, List<ServerConfig> gone) throws IOException {
        if (Files.notExists(folder)) {
            Files.createDirectories(folder);
            Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwx------"));
        }
        // The authority comes first, so that configurations without one are never the rest of an interrupted run.
        if (Files.notExists(tls.resolve("ca.pem"))) {
            CertificateFiles.make(tls, List.of(), Map.of());
        }
        for (Map.Entry<String, String> text : texts.entrySet()) {
            Path file = folder.resolve(text.getKey());
            if (Files.notExists(file) || !Files.readString(file).equals(text.getValue())) {
                Folders.write(file.toAbsolutePath(), text.getValue().getBytes(UTF_8));
            }
        }
        for (ServerConfig config : gone) {
            if (!config.file().toString().endsWith(REMOVED)) {
                Files.deleteIfExists(hostFileOf(config));
                Files.move(config.file(), Path.of(config.file() + REMOVED), StandardCopyOption.REPLACE_EXISTING);
            }
        }
    }

    // ---- the secrets, and the files that follow from them

    private void requireAuthority(List<ServerConfig> configs, boolean isRenewing) throws IOException {
        boolean isNew = configurationFiles().isEmpty();
        boolean signs =
                isRenewing || configs.stream().anyMatch(it -> Files.notExists(tls.resolve(certificateOf(it) + ".pem")));
        for (String name : signs ? List.of("ca.pem", "ca.key") : List.of("ca.pem")) {
            if (!isNew && Files.notExists(tls.resolve(name))) {
                throw CommandFailure.usage(
                        "dir",
                        tls.resolve(name)
                                + " is missing, so nothing was changed. Take it from your copy of the folder, or see"
                                + " 'A lost folder' in docs/operators/tls.md");
            }
        }
    }

    private Result complete(
            boolean isNewCluster, boolean isRenewing, Optional<SharedName> sharedName, List<String> removedIds)
            throws IOException {
        List<ServerConfig> configs = configurations("");
        Map<String, List<String>> missing = new LinkedHashMap<>();
        for (ServerConfig it : configs) {
            if (Files.notExists(tls.resolve(certificateOf(it) + ".pem"))) {
                missing.put(
                        certificateOf(it),
                        List.of(it.self().client().host(), it.self().raft().host()));
            }
        }
        if (!missing.isEmpty()) {
            CertificateFiles.make(tls, List.copyOf(missing.keySet()), missing);
        }
        if (sharedName.isPresent()) {
            addToCertificates(sharedName.get(), configs);
        }
        if (isRenewing) {
            CertificateFiles.renew(
                            tls,
                            configs.stream().map(OperatorFolder::certificateOf).toList(),
                            List.of())
                    .forEach((file, end) -> Printer.note("renewed " + file + " until " + end));
        }
        ServerConfig first = configs.getFirst();
        Map<String, byte[]> made = new TreeMap<>();
        if (hasTokens(first)) {
            tokens.update(
                    isNewCluster,
                    configs.stream().anyMatch(it -> Files.exists(hostFileOf(it))),
                    configs.stream().anyMatch(it -> it.get(ConfigKeys.TLS_RAFT) != RaftEncryption.REQUIRED));
            Map<String, String> keys = new TreeMap<>();
            for (ServerConfig it : configs) {
                keys.put(it.node(), keyOf(it));
            }
            // Nodes that do not understand hashes would refuse the line for the token of Prometheus.
            Optional<String> ofMetrics = tokens.doHostsGetHashes()
                    ? new MonitoringFolder(folder.resolve(MonitoringFolder.NAME), tls).update(configs)
                    : Optional.empty();
            made.put(ConfigurationText.TOKENS, tokens.packForHosts(keys, ofMetrics));
        }
        List<Host> hosts = new ArrayList<>();
        for (ServerConfig it : configs) {
            hosts.add(new Host(it.node(), it.self().client().host(), pack(it, made)));
        }
        Optional<String> shared =
                sharedName.map(it -> it.name() + ":" + first.self().client().port());
        return new Result(
                first.cluster(),
                hosts,
                writeVariables(first, shared),
                removedIds,
                isNewCluster,
                sharedName,
                ApplicationEndpoints.outdatedIn(folder, shared.orElse(endpointsOf(first))));
    }

    private void addToCertificates(SharedName shared, List<ServerConfig> configs) throws IOException {
        shared.save(folder);
        for (ServerConfig it : configs) {
            if (shared.isMissingIn(tls.resolve(certificateOf(it) + ".pem"))) {
                CertificateFiles.renew(tls, List.of(certificateOf(it)), List.of(shared.name()));
            }
        }
    }

    private static String endpointsOf(ServerConfig config) {
        return config.members().stream().map(it -> it.client().toString()).collect(Collectors.joining(","));
    }

    private Path hostFileOf(ServerConfig config) {
        return folder.resolve(certificateOf(config) + HostFile.ENDING);
    }

    private static boolean hasTokens(ServerConfig config) {
        return HostFile.namedBy(config).contains(ConfigurationText.TOKENS);
    }

    private RunningMembers runningMembers(ServerConfig config) {
        Map<String, Object> values = new HashMap<>(config.values());
        for (var key : List.of(ConfigKeys.TLS_CA, ConfigKeys.TLS_CERTIFICATE, ConfigKeys.TLS_KEY)) {
            values.put(key.name(), config.get(key).map(it -> Files.exists(it) ? it : tls.resolve(it.getFileName())));
        }
        return new RunningMembers(
                new ServerConfig(config.file(), config.members(), config.doors(), values, config.warnings()));
    }

    /**
     * A hardened file lets each host of the folder add itself, unless the cluster has recorded its removal. Below
     * {@link FeatureLevel#ACCESS_REPORTS}, it has recorded none.
     */
    private static void requireSameMembers(RunningMembers running, List<ServerConfig> present, List<ServerConfig> gone)
            throws IOException, InterruptedException {
        String refusal = "nothing was changed, because ";
        List<String> members;
        try {
            members = running.idsInCluster();
        } catch (HoldfastException e) {
            throw CommandFailure.usage("harden", refusal + "the cluster has not named its members: " + e.getMessage());
        }
        List<String> goneIds = gone.stream().map(ServerConfig::node).toList();
        for (String id : goneIds) {
            if (members.contains(id)) {
                throw CommandFailure.usage(
                        "remove", refusal + id + " is still a member. First run 'holdfast cluster remove " + id + "'");
            }
        }
        String others = present.stream()
                .map(ServerConfig::node)
                .filter(it -> !members.contains(it) && !goneIds.contains(it))
                .collect(Collectors.joining(" "));
        if (!others.isEmpty()) {
            throw CommandFailure.usage(
                    "harden",
                    refusal + "this folder has hosts that are no members, and their disks could join the cluster. Add"
                            + " '--remove " + others + "' to this command, or first add them with 'holdfast setup'");
        }
    }

    /** Below this level, an old node would keep accepting the withdrawn tokens, and could install no later file. */
    private static void requireUpgraded(RunningMembers running) throws IOException, InterruptedException {
        Optional<String> problem = running.whyLevelIsUnconfirmed(FeatureLevel.ACCESS_REPORTS);
        if (problem.isPresent()) {
            throw CommandFailure.usage(
                    "harden",
                    "nothing was changed, because --harden needs feature level " + FeatureLevel.ACCESS_REPORTS
                            + ", and " + problem.get());
        }
    }

    /** A host that returns under its name gets a new key, so that its old disk stays useless. */
    private void retireKeys(List<ServerConfig> removed, List<ServerConfig> present) throws IOException {
        for (ServerConfig config : removed) {
            String name = certificateOf(config);
            if (Files.exists(tls.resolve(name + ".pem"))
                    && present.stream().noneMatch(it -> certificateOf(it).equals(name))) {
                tokens.addRemovedHost(config.node(), keyOf(config));
                Files.deleteIfExists(tls.resolve(name + ".key"));
                Files.delete(tls.resolve(name + ".pem"));
            }
        }
    }

    private String keyOf(ServerConfig config) throws IOException {
        Path file = tls.resolve(certificateOf(config) + ".pem");
        try {
            return FormerMembers.keyOf(Pem.certificates(file.toString(), Files.readAllBytes(file)).getFirst());
        } catch (CertificateException e) {
            throw CommandFailure.usage(
                    "dir", e.getMessage() + "; delete it and its key, and repeat this command");
        }
    }

    private Path pack(ServerConfig config, Map<String, byte[]> made) throws IOException {
        Map<String, byte[]> files = new TreeMap<>(Map.of(HostFile.CONFIGURATION, Files.readAllBytes(config.file())));
        for (String name : HostFile.namedBy(config)) {
            Path file = Files.exists(tls.resolve(name)) ? tls.resolve(name) : folder.resolve(name);
            if (Files.notExists(file) || name.equals("ca.key")) {
                throw CommandFailure.usage(
                        "config",
                        config.file() + " names " + name
                                + "; it must be a file in this folder or in tls, and not the authority's key");
            }
            files.put(name, made.getOrDefault(name, Files.readAllBytes(file)));
        }
        Path file = hostFileOf(config);
        SecretFiles.replace(file, new HostFile(files).toBytes());
        return file;
    }

    private Path writeVariables(ServerConfig first, Optional<String> sharedEndpoint) throws IOException {
        Path root = folder.toAbsolutePath().normalize();
        Map<String, String> variables = new LinkedHashMap<>();
        variables.put("HOSTS", String.join(" ", hostsOf(first.members())));
        variables.put("HOLDFAST_ENDPOINTS", endpointsOf(first));
        sharedEndpoint.ifPresent(it -> variables.put(ApplicationEndpoints.VARIABLE, it));
        variables.put("HOLDFAST_TLS_CA", root.resolve("tls/ca.pem").toString());
        if (first.get(ConfigKeys.TLS_CLIENT_CA).isPresent()) {
            // The nodes accept each other's certificates at the ports for clients.
            variables.put(
                    "HOLDFAST_TLS_CERTIFICATE",
                    root.resolve("tls/" + certificateOf(first) + ".pem").toString());
            variables.put(
                    "HOLDFAST_TLS_KEY",
                    root.resolve("tls/" + certificateOf(first) + ".key").toString());
        }
        if (Files.exists(tokens.ofOperator())) {
            variables.put(
                    "HOLDFAST_ACCESS_TOKEN_FILE",
                    root.resolve(tokens.ofOperator().getFileName()).toString());
        }
        Path file = folder.resolve("ops.env");
        SecretFiles.replace(file, VariablesFile.text(variables));
        return file;
    }
}
