package io.holdfast.server.config;

import static io.holdfast.server.config.YamlFile.isNull;
import static io.holdfast.server.config.YamlFile.kind;
import static io.holdfast.server.config.YamlFile.line;
import static io.holdfast.server.config.YamlFile.text;

import io.holdfast.port.ProtocolPort;
import io.holdfast.server.config.ConfigException.Problem;
import io.holdfast.server.text.Spelling;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.NodeTuple;
import org.yaml.snakeyaml.nodes.ScalarNode;
import org.yaml.snakeyaml.nodes.SequenceNode;

/** Reads the configuration file of a node and reports all its problems together. */
public final class ConfigFile {
    private static final String MEMBERS_LIMIT =
            "a list of 1 to " + ConfigKeys.MAX_MEMBERS + " members, each with id, client, raft";

    private static final Pattern SHELL_WORD = Pattern.compile("^~|\\$[{(A-Za-z_]");
    private static final String NO_EXPANSION = "Holdfast does not expand ~ or variables; write the full path";

    private final Path file;
    private final List<ProtocolPort> protocolPorts;
    private final List<ConfigKey<?>> keys;
    private final Section top;
    private final boolean needsFiles;
    private final List<Problem> problems = new ArrayList<>();
    private final List<String> warnings = new ArrayList<>();
    private final Map<String, Object> values = new HashMap<>();

    private ConfigFile(Path file, List<ProtocolPort> protocolPorts, MappingNode root, boolean needsFiles) {
        this.needsFiles = needsFiles;
        this.file = file;
        this.protocolPorts = protocolPorts;
        this.keys = ConfigKeys.all(protocolPorts);
        this.top = new Section(root, "");
    }

    /**
     * Reads and checks a file.
     *
     * @param file the file; relative paths in it start at its own folder
     * @return the configuration, including defaults
     * @throws ConfigException if the file is not valid
     */
    public static ServerConfig load(Path file) throws ConfigException {
        return load(file, ProtocolPorts.ALL);
    }

    /** Reads and checks a file like {@link #load(Path)}, for a node with other ports than the usual ones. */
    public static ServerConfig load(Path file, List<ProtocolPort> protocolPorts) throws ConfigException {
        return load(file, protocolPorts, true, ConfigFile::refuseOpenPorts);
    }

    /**
     * Reads and checks a file for a command that starts no node. It accepts open ports, because {@code holdfast certs}
     * must work before they have certificates.
     *
     * @param file the file; relative paths in it start at its own folder
     * @return the configuration, including defaults
     * @throws ConfigException if the file is not valid
     */
    public static ServerConfig loadWithoutNode(Path file) throws ConfigException {
        return load(file, ProtocolPorts.ALL, true, config -> {});
    }

    /**
     * Reads and checks a file like {@link #loadWithoutNode}, but does not need the files that it names.
     *
     * @param file the file; relative paths in it start at its own folder
     * @return the configuration, including defaults
     * @throws ConfigException if the file is not valid
     */
    public static ServerConfig loadWithoutFiles(Path file) throws ConfigException {
        return load(file, ProtocolPorts.ALL, false, config -> {});
    }

    private static ServerConfig load(
            Path file, List<ProtocolPort> protocolPorts, boolean needsFiles, Consumer<ConfigFile> lastCheck)
            throws ConfigException {
        Path absolute = file.toAbsolutePath().normalize();
        YamlFile yaml = YamlFile.read(absolute);
        ConfigFile config = new ConfigFile(absolute, protocolPorts, yaml.parse(), needsFiles);
        List<MemberConfig> members = config.read();
        lastCheck.accept(config);
        if (!config.problems.isEmpty()) {
            throw new ConfigException(config.problems.stream()
                    .sorted(Comparator.comparingInt(Problem::line))
                    .map(yaml::explain)
                    .toList());
        }
        return new ServerConfig(absolute, members, protocolPorts, config.values, config.warnings);
    }

    private List<MemberConfig> read() {
        for (ConfigKey<?> key : keys) {
            readValue(key);
        }
        List<MemberConfig> members = members();
        // Defaults that follow from other keys.
        self(members).ifPresent(self -> {
            values.putIfAbsent(ConfigKeys.BIND_CLIENT.name(), self.client());
            values.putIfAbsent(ConfigKeys.BIND_RAFT.name(), self.raft());
        });
        values.putIfAbsent(
                ConfigKeys.TICK_MAX_STEP.name(),
                value(ConfigKeys.TICK_MAX_INTERVAL).multipliedBy(2));
        Duration electionMin = value(ConfigKeys.ELECTION_TIMEOUT_MIN);
        if (!top.isSet(ConfigKeys.ELECTION_TIMEOUT_MAX.name())
                && electionMin.compareTo(value(ConfigKeys.ELECTION_TIMEOUT_MAX)) >= 0) {
            values.put(ConfigKeys.ELECTION_TIMEOUT_MAX.name(), electionMin.multipliedBy(2));
        }
        checkCombinations();
        refuseBlankProtection();
        refuseUnknownOpenPorts();
        List<String> known = new ArrayList<>();
        keys.forEach(key -> known.add(key.name()));
        known.add(ConfigKeys.MEMBERS);
        top.refuseUnknownKeys(known);
        return members;
    }

    private <T> void readValue(ConfigKey<T> key) {
        top.read(key).or(key::defaultValue).ifPresent(value -> values.put(key.name(), resolve(key, value)));
    }

    private Path backupFolder(Path named) {
        Path folder = absolute(ConfigKeys.BACKUP_FOLDER, named);
        if (values.get(ConfigKeys.DATA.name()) instanceof Path data) {
            if (named.toString().equals(ConfigKeys.BESIDE_DATA_FOLDER)) {
                return Path.of(data + ".backups");
            }
            if (folder.startsWith(data)) {
                top.refuse(ConfigKeys.BACKUP_FOLDER.name(), "outside of the data folder " + data);
            }
        }
        return folder;
    }

    /** Makes paths absolute, and checks that the node can read the files that are set. */
    private Object resolve(ConfigKey<?> key, Object value) {
        if (value instanceof Path path) {
            return absolute(key, folderOfEarlierVersions(key).orElse(path));
        }
        if (value instanceof Optional<?> optional && optional.orElse(null) instanceof Path path) {
            if (key.equals(ConfigKeys.BACKUP_FOLDER)) {
                return Optional.of(backupFolder(path));
            }
            boolean isOutput = key.equals(ConfigKeys.AUDIT_FILE);
            if (isOutput
                    && path.toString().equals(ConfigKeys.IN_DATA_FOLDER)
                    && values.get(ConfigKeys.DATA.name()) instanceof Path data) {
                return Optional.of(data.resolve("audit.log"));
            }
            Path found = absolute(key, path);
            if (needsFiles && !isOutput && !Files.isReadable(found)) {
                top.refuse(
                        key.name(),
                        key.limit() + "; " + found + " cannot be read" + (isForShell(path) ? ". " + NO_EXPANSION : ""));
            }
            return Optional.of(found);
        }
        return value;
    }

    /**
     * Expanding a path would give root and the service different folders, and would hide the data of a running node.
     */
    private Path absolute(ConfigKey<?> key, Path path) {
        Path found = file.resolveSibling(path).normalize();
        if (isForShell(path)) {
            warnings.add(key + " is " + path + ", which names " + found + ". " + NO_EXPANSION
                    + ". If the node has run, stop it and move its files first");
        }
        return found;
    }

    private static boolean isForShell(Path path) {
        return SHELL_WORD.matcher(path.toString()).find();
    }

    /**
     * Version 0.5 and earlier took the name of an alias for its value. The data that they stored there must be found.
     */
    private Optional<Path> folderOfEarlierVersions(ConfigKey<?> key) {
        // The node of an alias is that of its anchor, which stands before the key.
        Optional<String> alias = YamlFile.find(top.root, key.name())
                .filter(it -> it.getValueNode().getStartMark().getIndex()
                        < it.getKeyNode().getStartMark().getIndex())
                .map(NodeTuple::getValueNode)
                .filter(it -> !text(it).equals(Optional.of(it.getAnchor())))
                .map(Node::getAnchor)
                .filter(it -> Files.exists(file.resolveSibling(it).resolve("identity")));
        alias.ifPresent(it -> warnings.add(key + " is the alias *" + it
                + ", but an earlier version has put the data into the folder " + file.resolveSibling(it)
                + ", which stays in use; write that path"));
        return alias.map(Path::of);
    }

    private <T> T value(ConfigKey<T> key) {
        return new ServerConfig(file, List.of(), protocolPorts, values, List.of()).get(key);
    }

    private void checkCombinations() {
        Duration electionMin = value(ConfigKeys.ELECTION_TIMEOUT_MIN);
        require(
                value(ConfigKeys.ELECTION_TIMEOUT_MAX).compareTo(electionMin) > 0,
                ConfigKeys.ELECTION_TIMEOUT_MAX,
                "more than raft.election-timeout-min, which is " + electionMin.toMillis()
                        + "ms; twice as much is usual",
                ConfigKeys.ELECTION_TIMEOUT_MIN);
        Duration interval = value(ConfigKeys.TICK_MAX_INTERVAL);
        require(
                value(ConfigKeys.TICK_MAX_STEP).compareTo(interval) >= 0,
                ConfigKeys.TICK_MAX_STEP,
                "at least tick.max-interval, which is " + interval.toMillis() + "ms",
                ConfigKeys.TICK_MAX_INTERVAL);
        Map<HostPort, String> used = new HashMap<>();
        new ServerConfig(file, List.of(), protocolPorts, values, List.of())
                .listening()
                .forEach((key, address) -> {
                    String other = used.putIfAbsent(address, key);
                    if (other != null) {
                        refuse(key, "different from " + other, other);
                    }
                });
        boolean hasCertificate = value(ConfigKeys.TLS_CERTIFICATE).isPresent();
        boolean hasKey = value(ConfigKeys.TLS_KEY).isPresent();
        boolean hasAuthority = value(ConfigKeys.TLS_CA).isPresent()
                || value(ConfigKeys.TLS_CLIENT_CA).isPresent();
        String together = "a PEM file, because tls.certificate and tls.key must be set together";
        require(hasCertificate || !hasKey, ConfigKeys.TLS_CERTIFICATE, together, ConfigKeys.TLS_KEY);
        require(hasKey || !hasCertificate, ConfigKeys.TLS_KEY, together, ConfigKeys.TLS_CERTIFICATE);
        require(
                hasCertificate || !hasAuthority,
                ConfigKeys.TLS_CERTIFICATE,
                "a PEM file, because tls.ca and tls.client-ca need it",
                ConfigKeys.TLS_KEY);
        require(
                value(ConfigKeys.TLS_CLIENT_CA).isPresent() || !value(ConfigKeys.CERTIFICATES_AT_ALL_PORTS),
                ConfigKeys.TLS_CLIENT_CA,
                "a PEM file, because tls.principals is all-ports",
                ConfigKeys.CERTIFICATES_AT_ALL_PORTS);
        boolean isRaftEncrypted = value(ConfigKeys.TLS_RAFT) == RaftEncryption.REQUIRED;
        require(
                isRaftEncrypted || !value(ConfigKeys.MEMBERS_ARE_ADMINISTRATORS),
                ConfigKeys.TLS_RAFT,
                "required, because access.member-certificates is admin",
                ConfigKeys.MEMBERS_ARE_ADMINISTRATORS);
        String needed = "a PEM file, because tls.raft is required";
        require(hasCertificate || !isRaftEncrypted, ConfigKeys.TLS_CERTIFICATE, needed, ConfigKeys.TLS_KEY);
        require(
                value(ConfigKeys.TLS_CA).isPresent() || !isRaftEncrypted,
                ConfigKeys.TLS_CA,
                needed,
                ConfigKeys.TLS_CERTIFICATE);
    }

    /**
     * Refuses a blank key that leaves a port open to other machines, because a template whose variable is not set must
     * not switch protection off. Any other blank key has its default.
     */
    private void refuseBlankProtection() {
        new ServerConfig(file, List.of(), protocolPorts, values, List.of())
                .listening()
                .forEach((bind, port) -> {
                    if (port.isLoopback()
                            || bind.equals(ConfigKeys.BIND_RAFT.name())
                            || bind.equals(ConfigKeys.BIND_METRICS.name())) {
                        return;
                    }
                    ConfigKey<?> tls = value(ConfigKeys.TLS_CERTIFICATE).isPresent()
                            ? ConfigKeys.TLS_CLIENT_CA
                            : ConfigKeys.TLS_CERTIFICATE;
                    String password = bind.substring("bind.".length()) + ".password-file";
                    for (String key : List.of(tls.name(), ConfigKeys.ACCESS_TOKENS.name(), password)) {
                        if (top.find(key).orElse(null) instanceof ScalarNode it
                                && isNull(it)
                                && it.getValue().isEmpty()
                                && problems.stream()
                                        .noneMatch(problem -> problem.key().equals(key))) {
                            top.report(
                                    top.lineOf(key),
                                    key,
                                    "is blank, so it does not protect the port " + port
                                            + "; it must be a file, or none if that is intended");
                        }
                    }
                });
    }

    /** Refuses each port that would serve other machines without credentials, unless the file opens it. */
    private void refuseOpenPorts() {
        if (problems.isEmpty()) {
            PortProtection.problems(new ServerConfig(file, List.of(), protocolPorts, values, List.of()))
                    .forEach((key, what) -> top.report(top.lineOf(key), key, what));
        }
    }

    private void refuseUnknownOpenPorts() {
        List<String> ports = keys.stream()
                .map(ConfigKey::name)
                .filter(name -> name.startsWith(PortProtection.BIND))
                .map(name -> name.substring(PortProtection.BIND.length()))
                .toList();
        Set<String> open = value(ConfigKeys.OPEN_PORTS);
        if (!open.equals(Set.of(ConfigKeys.ALL_PORTS)) && !ports.containsAll(open)) {
            top.refuse(
                    ConfigKeys.OPEN_PORTS.name(),
                    "none, all, or a list of some of these ports: " + String.join(", ", ports));
        }
    }

    private void require(boolean isValid, ConfigKey<?> key, String limit, ConfigKey<?> other) {
        if (!isValid) {
            refuse(key.name(), limit, other.name());
        }
    }

    /** Reports a value that does not fit to another key, unless one of the two is reported already. */
    private void refuse(String key, String limit, String other) {
        if (problems.stream().noneMatch(it -> it.key().equals(key) || it.key().equals(other))) {
            top.refuse(key, limit);
        }
    }

    private List<MemberConfig> members() {
        List<Node> items = top.items(ConfigKeys.MEMBERS, MEMBERS_LIMIT);
        if (items.size() > ConfigKeys.MAX_MEMBERS) {
            top.report(
                    top.lineOf(ConfigKeys.MEMBERS),
                    ConfigKeys.MEMBERS,
                    "has " + items.size() + " members; it must be " + MEMBERS_LIMIT);
        }
        List<MemberConfig> members = new ArrayList<>();
        Map<String, String> used = new HashMap<>();
        for (int i = 0; i < items.size(); i++) {
            String name = ConfigKeys.MEMBERS + "[" + i + "]";
            if (items.get(i) instanceof MappingNode mapping) {
                member(new Section(mapping, name + "."), used).ifPresent(members::add);
            } else {
                top.report(
                        line(items.get(i)),
                        name,
                        "is " + kind(items.get(i)) + "; it must be a group of keys: id, client, raft");
            }
        }
        return members;
    }

    /** Reads a member. No other member can have the same id or one of its addresses. */
    private static Optional<MemberConfig> member(Section section, Map<String, String> used) {
        for (ConfigKey<?> key : ConfigKeys.OF_MEMBER) {
            section.read(key)
                    .filter(value -> !key.equals(ConfigKeys.MEMBER_PRIORITY))
                    .ifPresent(value -> {
                        String other = used.putIfAbsent(value.toString(), section.prefix + key);
                        if (other != null) {
                            section.report(
                                    section.lineOf(key.name()),
                                    key.name(),
                                    "is " + value + ", and so is " + other + "; each must have its own");
                        }
                    });
        }
        section.refuseUnknownKeys(
                ConfigKeys.OF_MEMBER.stream().map(ConfigKey::name).toList());
        return section.parse(ConfigKeys.MEMBER_ID)
                .flatMap(id -> section.parse(ConfigKeys.MEMBER_CLIENT)
                        .flatMap(client -> section.parse(ConfigKeys.MEMBER_RAFT)
                                .map(raft -> new MemberConfig(
                                        id,
                                        client,
                                        raft,
                                        section.parse(ConfigKeys.MEMBER_PRIORITY)
                                                .orElse(0)))));
    }

    private Optional<MemberConfig> self(List<MemberConfig> members) {
        Object node = values.get(ConfigKeys.NODE.name());
        Optional<MemberConfig> self =
                members.stream().filter(member -> member.id().equals(node)).findFirst();
        // A member with other problems is not in the list, but its id can still be the one of this node.
        boolean isListed = top.find(ConfigKeys.MEMBERS).orElse(null) instanceof SequenceNode list
                && list.getValue().stream()
                        .flatMap(item -> YamlFile.find(item, ConfigKeys.MEMBER_ID.name()).stream())
                        .anyMatch(id -> text(id.getValueNode()).orElse("").equals(node));
        if (node != null && top.isSet(ConfigKeys.MEMBERS) && !isListed) {
            top.refuse(
                    ConfigKeys.NODE.name(),
                    "the id of a member: "
                            + members.stream().map(MemberConfig::id).collect(Collectors.joining(", ")));
        }
        return self;
    }

    /** A group of keys in the file: the whole file, or one member. */
    private final class Section {
        private final MappingNode root;
        private final String prefix;

        Section(MappingNode root, String prefix) {
            this.root = root;
            this.prefix = prefix;
        }

        /** {@return the value in the file; empty if there is none or it is not allowed, which is reported} */
        <T> Optional<T> read(ConfigKey<T> key) {
            if (!isSet(key.name())) {
                if (key.defaultText().isEmpty()) {
                    report(lineOf(key.name()), key.name(), "is missing; it must be " + key.limit());
                }
                return Optional.empty();
            }
            Optional<T> value = parse(key);
            if (value.isEmpty()) {
                Optional<String> hint = find(key.name()).flatMap(YamlFile::text).flatMap(key.hint());
                refuse(key.name(), key.limit() + hint.map(it -> ". " + it).orElse(""));
            }
            return value;
        }

        <T> Optional<T> parse(ConfigKey<T> key) {
            Optional<Node> node = find(key.name());
            if (node.orElse(null) instanceof SequenceNode list && key.equals(ConfigKeys.OPEN_PORTS)) {
                List<String> names = list.getValue().stream()
                        .map(it -> text(it).orElse(kind(it)))
                        .toList();
                return key.parser().apply(names.isEmpty() ? key.defaultText() : String.join(",", names));
            }
            return node.flatMap(YamlFile::text).flatMap(key.parser());
        }

        boolean isSet(String name) {
            return find(name).filter(node -> !isNull(node)).isPresent();
        }

        /** {@return the items of a list; if there are none, reports this} */
        List<Node> items(String name, String limit) {
            Optional<Node> found = find(name);
            if (found.isEmpty()) {
                report(0, name, "is missing; it must be " + limit);
                return List.of();
            }
            if (found.get() instanceof SequenceNode list && !list.getValue().isEmpty()) {
                return list.getValue();
            }
            refuse(name, limit);
            return List.of();
        }

        /** Reports a value that is not allowed. */
        void refuse(String name, String limit) {
            String value = find(name).map(YamlFile::kind).orElse("not set");
            report(lineOf(name), name, "is " + value + "; it must be " + limit);
        }

        void report(int line, String name, String what) {
            problems.add(new Problem(file, line, prefix + name, prefix + name + " " + what));
        }

        int lineOf(String name) {
            return find(name).map(YamlFile::line).orElse(prefix.isEmpty() ? 0 : line(root));
        }

        private Optional<Node> find(String name) {
            return YamlFile.find(root, name).map(NodeTuple::getValueNode);
        }

        void refuseUnknownKeys(List<String> known) {
            refuseUnknownKeys(root, "", known);
        }

        private void refuseUnknownKeys(MappingNode mapping, String path, List<String> known) {
            Set<String> seen = new HashSet<>();
            for (NodeTuple entry : mapping.getValue()) {
                String name = path + YamlFile.key(entry);
                Node node = entry.getValueNode();
                int line = line(entry.getKeyNode());
                boolean isGroup = known.stream().anyMatch(it -> it.startsWith(name + "."));
                boolean hasDot = YamlFile.key(entry).contains(".");
                if (!seen.add(name)) {
                    report(line, name, "is set twice");
                } else if (isGroup && node instanceof MappingNode group) {
                    refuseUnknownKeys(group, name + ".", known);
                } else if (isGroup && !isNull(node)) {
                    report(line, name, "is " + kind(node) + "; it must be a group of keys");
                } else if (!isGroup && (hasDot || !known.contains(name))) {
                    report(line, name, "is not a known key" + suggestion(name, hasDot, known));
                }
            }
        }

        private static String suggestion(String name, boolean hasDot, List<String> known) {
            if (name.endsWith("<<")) {
                return "; YAML 1.2 has no merge keys, so repeat the keys, or use an alias for each value";
            }
            if (hasDot && known.contains(name)) {
                int dot = name.indexOf('.');
                return "; write " + name.substring(dot + 1) + ", indented, under " + name.substring(0, dot) + ":";
            }
            Set<String> all = new LinkedHashSet<>(known);
            known.stream().filter(it -> it.indexOf('.') >= 0).forEach(it -> all.add(it.substring(0, it.indexOf('.'))));
            // The key can also be correct, but in the wrong group.
            List<String> lastParts = known.stream()
                    .map(it -> it.substring(it.lastIndexOf('.') + 1))
                    .toList();
            return Spelling.nearest(name, all)
                    .or(() -> Spelling.nearest(name.substring(name.lastIndexOf('.') + 1), lastParts)
                            .map(it -> known.get(lastParts.indexOf(it))))
                    .map(it -> "; did you mean " + it + "?")
                    .orElse("; config/holdfast.yaml shows all keys");
        }
    }
}
