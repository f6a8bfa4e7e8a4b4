package io.holdfast.server.config;

import java.nio.file.Path;
import java.util.List;

/** Writes configuration files for nodes that use the default of every optional key. */
public final class ConfigText {
    private ConfigText() {}

    /**
     * Returns the text of a configuration file.
     *
     * @param cluster name of the cluster
     * @param node id of the node
     * @param data folder for the data of the node; a relative path starts at the folder of the file
     * @param members the members of the cluster, including the node
     * @return YAML that {@link ConfigFile} reads
     */
    public static String of(String cluster, String node, Path data, List<MemberConfig> members) {
        StringBuilder text = new StringBuilder();
        text.append("cluster: ").append(quoted(cluster)).append('\n');
        text.append("node: ").append(quoted(node)).append('\n');
        text.append("data: ").append(quoted(data.toString())).append('\n');
        text.append("members:\n");
        for (MemberConfig member : members) {
            text.append("  - id: ").append(quoted(member.id())).append('\n');
            text.append("    client: ")
                    .append(quoted(member.client().toString()))
                    .append('\n');
            text.append("    raft: ").append(quoted(member.raft().toString())).append('\n');
            if (member.priority() != 0) {
                text.append("    priority: ").append(member.priority()).append('\n');
            }
        }
        return text.toString();
    }

    /** In single quotes, only the quote itself must be escaped. */
    private static String quoted(String value) {
        return "'" + value.replace("'", "''") + "'";
    }
}
