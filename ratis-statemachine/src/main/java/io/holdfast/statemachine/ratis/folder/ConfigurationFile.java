package io.holdfast.statemachine.ratis.folder;

import io.holdfast.statemachine.disk.DamagedDataException;
import io.holdfast.statemachine.ratis.config.RaftNodeConfig;
import io.holdfast.statemachine.ratis.config.RaftPeers;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.thirdparty.com.google.protobuf.InvalidProtocolBufferException;

/**
 * Reads {@code raft-meta.conf}, in which Ratis stores the newest applied list of members. The file has no checksum, and
 * Ratis accepts many kinds of damage in it.
 */
public final class ConfigurationFile {
    public static final String FILE = "raft-meta.conf";

    private ConfigurationFile() {}

    /**
     * Reads the ids of the voting members in the data of a stopped node.
     *
     * @return the ids; none if the node has applied no list of members yet
     * @throws IOException if the file is damaged
     */
    public static List<String> members(RaftNodeConfig config) throws IOException {
        Path file = PendingData.of(config).present().configuration();
        if (Files.notExists(file)) {
            return List.of();
        }
        return parse(file, Files.readAllBytes(file)).getConfigurationEntry().getPeersList().stream()
                .map(it -> it.getId().toStringUtf8())
                .sorted()
                .toList();
    }

    /**
     * {@return the content of this file for a cluster with one member} The list of members has the given log index, as
     * if it had arrived with a snapshot at that index.
     */
    static byte[] ofOnlyMember(RaftNodeConfig.Member member, long index) {
        return LogEntryProto.newBuilder()
                .setIndex(index)
                .setConfigurationEntry(RaftConfigurationProto.newBuilder()
                        .addPeers(RaftPeers.of(member).getRaftPeerProto()))
                .build()
                .toByteArray();
    }

    /**
     * Reads the log entry in the file and checks it more strictly than Ratis does.
     *
     * @param file path for the error message
     * @param bytes content of the file
     * @return the log entry
     * @throws DamagedDataException if Ratis cannot have written this content
     */
    static LogEntryProto parse(Path file, byte[] bytes) throws DamagedDataException {
        LogEntryProto entry;
        try {
            entry = LogEntryProto.parseFrom(bytes);
        } catch (InvalidProtocolBufferException e) {
            throw damaged(file);
        }
        // Encoding the entry again finds bytes that do not belong to it. The term is 0 if the file came with a
        // snapshot.
        if (!Arrays.equals(entry.toByteArray(), bytes)
                || entry.getTerm() < 0
                || !isValid(entry.getConfigurationEntry())) {
            throw damaged(file);
        }
        return entry;
    }

    private static DamagedDataException damaged(Path file) {
        return new DamagedDataException(file, -1, "the content is not a list of members as Ratis writes it");
    }

    /** {@return log index of the entry in the file; −1 if it cannot be read} */
    static long index(Path file) {
        try {
            return parse(file, Files.readAllBytes(file)).getIndex();
        } catch (IOException e) {
            return -1;
        }
    }

    private static boolean isValid(RaftConfigurationProto configuration) {
        List<RaftPeerProto> peers = configuration.getPeersList();
        return !peers.isEmpty()
                && peers.stream().map(RaftPeerProto::getId).distinct().count() == peers.size()
                && Stream.of(
                                peers,
                                configuration.getOldPeersList(),
                                configuration.getListenersList(),
                                configuration.getOldListenersList())
                        .flatMap(List::stream)
                        .allMatch(RaftPeers::isValid);
    }
}
