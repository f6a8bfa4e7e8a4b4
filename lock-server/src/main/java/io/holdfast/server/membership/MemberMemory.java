package io.holdfast.server.membership;

import io.holdfast.internal.v1.MemberRecord;
import io.holdfast.internal.v1.RememberedMembers;
import io.holdfast.server.access.AccessKeyspace;
import io.holdfast.server.backup.EarlierData;
import io.holdfast.server.config.ServerConfig;
import io.holdfast.server.routing.Cluster;
import io.holdfast.statemachine.disk.Folders;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;

/**
 * The file in which a node remembers the present and the removed members. The node needs this information before it has
 * applied its log, and its configuration file can be out of date. The file is compressed with gzip, whose checksum
 * detects damage.
 */
public final class MemberMemory {
    private static final String FILE = "members";

    private MemberMemory() {}

    /**
     * Reads the file in the data folder, or else in the last folder that was moved aside.
     *
     * @return its content, which is empty if there is no file
     * @throws IOException if the file in the data folder is damaged; the message names it
     */
    public static RememberedMembers read(ServerConfig config) throws IOException {
        Path own = config.data().resolve(FILE);
        if (Files.exists(own)) {
            return read(own);
        }
        for (Path aside : EarlierData.of(config).folders()) {
            try {
                return read(aside.resolve(FILE));
            } catch (IOException _) {
                // Try the next one: damage is a usual reason for moving a folder aside.
            }
        }
        return RememberedMembers.getDefaultInstance();
    }

    /** {@return whether a data folder has the file} */
    public static boolean isIn(Path dataFolder) {
        return Files.exists(dataFolder.resolve(FILE));
    }

    private static RememberedMembers read(Path file) throws IOException {
        try (InputStream stored = Files.newInputStream(file);
                InputStream in = new GZIPInputStream(stored)) {
            return RememberedMembers.parseFrom(in.readAllBytes());
        } catch (IOException e) {
            throw new IOException(
                    file + " is damaged (" + e + "); delete it, and the node learns its content from the cluster", e);
        }
    }

    /**
     * {@return the configured members together with the members that the cluster has recorded} If a member is in both
     * lists, the recorded addresses are used.
     *
     * <p>If the records do not contain this node with its configured addresses, this method assumes that the whole
     * cluster has moved, and returns only the configured members.
     */
    public static List<Cluster.Member> merge(ServerConfig config, Collection<MemberRecord> ofCluster) {
        Map<String, Cluster.Member> members = new LinkedHashMap<>();
        config.members()
                .forEach(it -> members.put(
                        it.id(),
                        new Cluster.Member(
                                it.id(), it.client().toString(), it.raft().toString())));
        List<Cluster.Member> known =
                ofCluster.stream().map(MemberRecords::memberOf).toList();
        if (known.contains(members.get(config.node()))) {
            known.forEach(it -> members.put(it.id(), it));
        }
        return List.copyOf(members.values());
    }

    /** {@return whether a member had been removed when the file was written} */
    public static boolean showsRemoval(RememberedMembers memory, String id) {
        return memory.getRemovedKeysList().contains(AccessKeyspace.markOfMember(id))
                && memory.getMembersList().stream().noneMatch(it -> it.getId().equals(id));
    }

    static void write(Path dataFolder, RememberedMembers content) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (OutputStream out = new GZIPOutputStream(bytes)) {
            content.writeTo(out);
        }
        Folders.write(dataFolder.resolve(FILE), bytes.toByteArray());
    }
}
