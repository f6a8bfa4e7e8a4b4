package io.holdfast.statemachine.ratis.identity;

import io.holdfast.statemachine.disk.DamagedDataException;
import io.holdfast.statemachine.disk.Folders;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.locks.ReentrantLock;
import java.util.zip.CRC32C;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Says who this node is, and keeps the id of its cluster in the data folder. That id never changes. Thread safe. */
public final class NodeIdentity {
    private static final Logger LOG = LoggerFactory.getLogger(NodeIdentity.class);

    private static final String FILE = "cluster-id";

    private final String nodeId;
    private final Path dataFolder;
    private final ReentrantLock writing = new ReentrantLock();
    private volatile Optional<ClusterId> clusterId;
    private final CompletableFuture<String> replacement = new CompletableFuture<>();

    private NodeIdentity(String nodeId, Path dataFolder, Optional<ClusterId> clusterId) {
        this.nodeId = nodeId;
        this.dataFolder = dataFolder;
        this.clusterId = clusterId;
    }

    /**
     * Reads the saved id, if there is one.
     *
     * @throws DamagedDataException if the file is damaged
     */
    public static NodeIdentity read(String nodeId, Path dataFolder) throws IOException {
        Path file = dataFolder.resolve(FILE);
        if (Files.notExists(file)) {
            return new NodeIdentity(nodeId, dataFolder, Optional.empty());
        }
        String content = new String(Files.readAllBytes(file), StandardCharsets.US_ASCII);
        Optional<ClusterId> id = content.lines().findFirst().flatMap(ClusterId::parse);
        if (id.isEmpty() || !content.equals(content(id.get()))) {
            throw new DamagedDataException(file, -1, "the content is not a cluster id with its checksum");
        }
        return new NodeIdentity(nodeId, dataFolder, id);
    }

    /** Saves the id of a node that does not run. */
    public static void write(Path dataFolder, ClusterId id) throws IOException {
        Folders.write(dataFolder.resolve(FILE), content(id).getBytes(StandardCharsets.US_ASCII));
    }

    /** Deletes the id of a node that has no data, because it must not start a new cluster with the old id. */
    public static void delete(Path dataFolder) throws IOException {
        if (Files.deleteIfExists(dataFolder.resolve(FILE))) {
            Folders.force(dataFolder);
        }
    }

    private static String content(ClusterId id) {
        CRC32C crc = new CRC32C();
        crc.update(id.text().getBytes(StandardCharsets.US_ASCII));
        return id.text() + "\nchecksum " + HexFormat.of().toHexDigits((int) crc.getValue()) + "\n";
    }

    public String nodeId() {
        return nodeId;
    }

    /** {@return the id; empty while this node does not know it, or the cluster has none} */
    public Optional<ClusterId> clusterId() {
        return clusterId;
    }

    /**
     * Checks whether another node belongs to a later restore of this cluster, and if so completes
     * {@link #replacement()}. Must be called with the cluster id in each reply of another node.
     */
    public void meet(String otherNode, ClusterId other, boolean hasSameName) {
        if (clusterId.filter(it -> it.isReplacedBy(other, hasSameName)).isPresent()) {
            replacement.complete(otherNode);
        }
    }

    /** {@return the first node that has answered with the id of a later restore of this cluster} */
    public CompletionStage<String> replacement() {
        return replacement;
    }

    /** Saves the id, unless this node has one already. */
    public void learn(ClusterId id) throws IOException {
        writing.lock();
        try {
            if (clusterId.isEmpty()) {
                write(dataFolder, id);
                clusterId = Optional.of(id);
                LOG.info("The cluster has the id {}", id.value());
            }
        } finally {
            writing.unlock();
        }
    }
}
