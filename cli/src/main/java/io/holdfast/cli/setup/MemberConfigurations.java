package io.holdfast.cli.setup;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.process.TemporaryFolder;
import io.holdfast.server.config.ConfigException;
import io.holdfast.server.config.ConfigFile;
import io.holdfast.server.config.ConfigKeys;
import io.holdfast.server.config.ConfigText;
import io.holdfast.server.config.HostPort;
import io.holdfast.server.config.MemberConfig;
import io.holdfast.server.config.ServerConfig;
import io.holdfast.statemachine.disk.Folders;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The files {@code n*.yaml} in the operator's folder. They say which hosts are members, and which were removed. */
final class MemberConfigurations {
    private static final Pattern CONFIGURATION = Pattern.compile("n(\\d{1,6})\\.yaml(\\.removed)?");
    private static final String REMOVED = ".removed";

    private final Path folder;

    MemberConfigurations(Path folder) {
        this.folder = folder;
    }

    List<ServerConfig> present() throws IOException {
        return configurations("");
    }

    List<ServerConfig> removed() throws IOException {
        return configurations(REMOVED);
    }

    private List<Path> configurationFiles() throws IOException {
        if (!Files.isDirectory(folder)) {
            return List.of();
        }
        try (Stream<Path> all = Files.list(folder)) {
            return all.filter(it -> numberOf(it) > 0)
                    .sorted(Comparator.comparingInt(MemberConfigurations::numberOf))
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
                .map(MemberConfigurations::load)
                .toList();
    }

    private static ServerConfig load(Path file) {
        try {
            return ConfigFile.loadWithoutFiles(file);
        } catch (ConfigException e) {
            throw CommandFailure.usage("config", String.valueOf(e.getMessage()));
        }
    }

    static List<String> hostsOf(List<MemberConfig> members) {
        return members.stream().map(it -> it.client().host()).toList();
    }

    static void requireSameCluster(ServerConfig config, List<String> hosts, ClusterOptions options) {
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
                && options.protocolPorts().stream()
                        .allMatch(it -> config.listening().containsKey("bind." + it))
                && !(options.isDistant()
                        && config.get(ConfigKeys.ELECTION_TIMEOUT_MIN).toSeconds() < 2);
        if (!isSame) {
            throw CommandFailure.usage(
                    "config",
                    config.file() + " exists with other settings than these options, so nothing was changed. Edit the"
                            + " files n*.yaml, and run 'holdfast init' without options");
        }
    }

    static Map<String, String> ofNewCluster(List<MemberConfig> members, ClusterOptions options) throws IOException {
        String first = ConfigurationText.withFirstHosts(ConfigurationText.create(members, options), members);
        ServerConfig model = checked(Map.of("n1.yaml", first)).getFirst();
        Map<String, String> texts = new LinkedHashMap<>();
        members.forEach(it -> texts.put(it.id() + ".yaml", copyFor(it, first, model, members)));
        return texts;
    }

    private static String copyFor(MemberConfig member, String text, ServerConfig model, List<MemberConfig> members) {
        return ConfigText.withMembers(ConfigurationText.forMember(text, model, member), members);
    }

    /** A host that an earlier run has removed counts too, so that the command can be repeated. */
    List<ServerConfig> toRemove(List<ServerConfig> present, List<String> hosts) throws IOException {
        List<ServerConfig> found = new ArrayList<>();
        for (String host : hosts) {
            found.add(Stream.concat(present.stream(), removed().reversed().stream())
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

    Map<String, String> ofChangedCluster(List<ServerConfig> present, List<String> added, List<ServerConfig> gone)
            throws IOException {
        if (hostsOf(gone.stream().map(ServerConfig::self).toList()).stream().anyMatch(added::contains)) {
            throw CommandFailure.usage(
                    "add",
                    "--add and --remove name the same host. A new machine with the old name needs only 'holdfast setup' with the old file."
                            + " To give it a new key, first remove the host, and then add it");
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
            texts.put(config.file().getFileName().toString(), isChanged ? ConfigText.withMembers(text, members) : text);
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
    static List<ServerConfig> checked(Map<String, String> texts) throws IOException {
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
            boolean isOwn = own.add("node " + it.node()) && own.add("certificate " + MemberCertificates.nameOf(it));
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

    void write(Map<String, String> texts, List<ServerConfig> gone) throws IOException {
        for (Map.Entry<String, String> text : texts.entrySet()) {
            Path file = folder.resolve(text.getKey());
            if (Files.notExists(file) || !Files.readString(file).equals(text.getValue())) {
                Folders.write(file.toAbsolutePath(), text.getValue().getBytes(UTF_8));
            }
        }
        for (ServerConfig config : gone) {
            if (!config.file().toString().endsWith(REMOVED)) {
                Files.deleteIfExists(FolderPacking.hostFile(folder, config));
                Files.move(config.file(), Path.of(config.file() + REMOVED), StandardCopyOption.REPLACE_EXISTING);
            }
        }
    }
}
