package io.holdfast.server.config;

import java.io.StringReader;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.yaml.snakeyaml.DumperOptions.FlowStyle;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.error.Mark;
import org.yaml.snakeyaml.error.YAMLException;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.NodeTuple;
import org.yaml.snakeyaml.nodes.SequenceNode;

/**
 * Writes and changes the text of configuration files.
 *
 * <p>A change replaces only the characters of its own key, so the comments and the layout of the operator stay. It
 * leaves a text that is not YAML as it is, and can remove an anchor. So the caller must read the result to check it.
 */
public final class ConfigText {
    private ConfigText() {}

    /**
     * Returns the text of a configuration file that has the default of every optional key.
     *
     * @param cluster name of the cluster
     * @param node id of the node
     * @param data folder for the data of the node; a relative path starts at the folder of the file
     * @param members the members of the cluster, including the node
     * @return YAML that {@link ConfigFile} reads
     */
    public static String of(String cluster, String node, Path data, List<MemberConfig> members) {
        return "cluster: " + scalar(cluster) + "\nnode: " + scalar(node) + "\ndata: " + scalar(data) + "\n"
                + list(members) + "\n";
    }

    /** {@return a value, in quotes unless it is a plain word or path} */
    public static String scalar(Object value) {
        String text = value.toString();
        return text.matches("[A-Za-z/][A-Za-z0-9._/-]*") && !text.matches("(?i)null|true|false|yes|no|on|off")
                ? text
                : "'" + text.replace("'", "''") + "'";
    }

    private static String list(List<MemberConfig> members) {
        return members.stream()
                .map(it -> "\n  - { id: " + scalar(it.id()) + ", client: " + scalar(it.client()) + ", raft: "
                        + scalar(it.raft()) + (it.priority() == 0 ? "" : ", priority: " + it.priority()) + " }")
                .collect(Collectors.joining("", "members:", ""));
    }

    /** {@return a configuration with other members} */
    public static String withMembers(String text, List<MemberConfig> members) {
        return find(text, ConfigKeys.MEMBERS)
                .map(it -> before(text, it.getKeyNode())
                        + list(members)
                        + after(text, it.getValueNode()).replaceFirst(".*", "")) // the comment of the last member
                .orElse(text);
    }

    /** {@return a configuration with another value for a key such as {@code tls.key}, if it has that key} */
    public static String withValue(String text, String key, Object value) {
        return find(text, key)
                .map(NodeTuple::getValueNode)
                .filter(old -> !YamlFile.isNull(old))
                .map(old -> before(text, old) + scalar(value) + after(text, old))
                .orElse(text);
    }

    /** {@return a configuration with a new group that has one key, unless it already has that group} */
    public static String withGroup(String text, String group, String key, String value) {
        return find(text, ConfigKeys.MEMBERS)
                .filter(members -> find(text, group).isEmpty())
                .map(members -> before(text, members.getKeyNode()))
                .map(start ->
                        start + group + ":\n  " + key + ": " + scalar(value) + "\n" + text.substring(start.length()))
                .orElse(text);
    }

    private static Optional<NodeTuple> find(String text, String key) {
        try {
            return YamlFile.find(new Yaml().compose(new StringReader(text)), key);
        } catch (YAMLException e) {
            return Optional.empty();
        }
    }

    private static String before(String text, Node node) {
        return text.substring(0, offset(text, node.getStartMark()));
    }

    /** A list or group without brackets ends only at the next key, and so would include the comments of that key. */
    private static String after(String text, Node node) {
        return switch (node) {
            case SequenceNode list
            when list.getFlowStyle() == FlowStyle.BLOCK ->
                after(text, list.getValue().getLast());
            case MappingNode group
            when group.getFlowStyle() == FlowStyle.BLOCK ->
                after(text, group.getValue().getLast().getValueNode());
            default -> text.substring(offset(text, node.getEndMark()));
        };
    }

    private static int offset(String text, Mark mark) {
        return text.offsetByCodePoints(0, mark.getIndex());
    }
}
