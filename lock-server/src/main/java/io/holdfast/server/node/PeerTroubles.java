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
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Lists the problems of a node with the other nodes, and knows their priorities. Thread safe. */
final class PeerTroubles {
    private static final Logger LOG = LoggerFactory.getLogger(PeerTroubles.class);

    private final Path file;

    /** The configuration file, as it is now. */
    private volatile ServerConfig configured;

    // Only for the thread that calls reloadIfChanged().
    private Optional<FileTime> modified = Optional.empty();

    PeerTroubles(ServerConfig config) {
        this.file = config.file();
        this.configured = config;
    }

    /** {@return the priority that the file gives to a member; 0 if the file lacks that member} */
    int priorityOf(String memberId) {
        return configured.members().stream()
                .filter(it -> it.id().equals(memberId))
                .mapToInt(MemberConfig::priority)
                .findFirst()
                .orElse(0);
    }

    /** Reads the priorities again if the file has changed, so that a change needs no restart. */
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
     * @param invited the nodes that the cluster expects, but that are no members yet
     */
    List<Trouble> list(List<String> refusals, List<Cluster.Member> invited) {
        List<Trouble> troubles = new ArrayList<>();
        if (!refusals.isEmpty()) {
            troubles.add(new Trouble(
                    Trouble.Kind.WRONG_PEER, "messages between nodes are refused: " + String.join("; ", refusals)));
        }
        for (Cluster.Member it : invited) {
            troubles.add(new Trouble(
                    Trouble.Kind.MEMBERS_DIFFER,
                    it.id() + " at " + it.endpoint() + " has not joined yet: start its node without data, or run"
                            + " 'holdfast restore --join' there. If it is gone, remove it"));
        }
        return troubles;
    }
}
