package io.holdfast.server.node;

import io.holdfast.server.config.ConfigException;
import io.holdfast.server.config.ConfigFile;
import io.holdfast.server.config.MemberConfig;
import io.holdfast.server.config.ServerConfig;
import io.holdfast.server.health.Trouble;
import io.holdfast.server.routing.Cluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Lists the problems that can make a node work with the wrong nodes. Thread safe. */
final class PeerTroubles {
    private static final Logger LOG = LoggerFactory.getLogger(PeerTroubles.class);

    private final Path file;
    private final String nodeId;

    /** The configuration file, whose members the node will use at its next start. */
    private volatile ServerConfig configured;

    // Only for the thread that calls reloadIfChanged().
    private Optional<FileTime> modified = Optional.empty();

    PeerTroubles(ServerConfig config) {
        this.file = config.file();
        this.nodeId = config.node();
        this.configured = config;
    }

    /** {@return the members in a configuration} */
    static List<Cluster.Member> members(ServerConfig config) {
        return config.members().stream()
                .map(it -> new Cluster.Member(
                        it.id(), it.client().toString(), it.raft().toString()))
                .toList();
    }

    /** {@return the priority that the file gives to a member; 0 if the file lacks that member} */
    int priorityOf(String memberId) {
        return configured.members().stream()
                .filter(it -> it.id().equals(memberId))
                .mapToInt(MemberConfig::priority)
                .findFirst()
                .orElse(0);
    }

    /** Reads the members again if the file has changed, so that a correction needs no restart. */
    void reloadIfChanged() {
        try {
            Optional<FileTime> now = Optional.of(Files.getLastModifiedTime(file));
            if (!now.equals(modified)) {
                configured = ConfigFile.loadWithoutNode(file);
                modified = now;
            }
        } catch (IOException | ConfigException e) {
            LOG.debug("The configuration file is missing or being edited", e);
        }
    }

    /**
     * Lists the problems.
     *
     * @param refusals why the node has refused messages of other nodes recently
     * @param view the state of the cluster
     */
    List<Trouble> list(List<String> refusals, Cluster.View view) {
        Set<String> inFile = describe(members(configured));
        List<Trouble> troubles = new ArrayList<>();
        if (!refusals.isEmpty()) {
            troubles.add(new Trouble(
                    Trouble.Kind.WRONG_PEER, "messages between nodes are refused: " + String.join("; ", refusals)));
        }
        // Without a leader, the members that this node knows can be out of date.
        if (view.leaderId().isPresent() && !inFile.equals(describe(view.members()))) {
            troubles.add(new Trouble(
                    Trouble.Kind.MEMBERS_DIFFER,
                    "the members in " + file + " are " + String.join(", ", inFile)
                            + ", but those of the cluster are " + String.join(", ", describe(view.members()))
                            + ": correct the file, which the node needs if it loses its disk. A file alone"
                            + " changes no address; see docs/operators/addresses.md"));
        }
        return troubles;
    }

    /** The node needs only the addresses of the others to find its cluster. A single node can change its own. */
    private Set<String> describe(List<Cluster.Member> members) {
        Set<String> texts = new TreeSet<>();
        members.forEach(
                member -> texts.add(member.id().equals(nodeId) ? nodeId : member.id() + " at " + member.raftAddress()));
        return texts;
    }
}
