package io.holdfast.server.backup;

import io.holdfast.server.config.ConfigKeys;
import io.holdfast.server.config.ServerConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The data of a cluster that a host has outside its node's data folder: automatic backups, and old data folders.
 *
 * @param backups the backups that the node has made by itself, beginning with the highest log index
 * @param folders the data folders that a restore or {@code server --rejoin} has moved aside, beginning with the latest
 */
public record EarlierData(List<Path> backups, List<Path> folders) {
    /** The middle part of the name of a folder that was moved aside, as in {@code data.aside-TIME}. */
    public static final String ASIDE = ".aside-";

    /** Copies the lists. */
    public EarlierData {
        backups = List.copyOf(backups);
        folders = List.copyOf(folders);
    }

    /** {@return all backups and old data folders on the host of a node} */
    public static EarlierData of(ServerConfig config) throws IOException {
        return of(config, -1);
    }

    /** {@return the old data folders, and the backups whose file name has a log index above {@code afterIndex}} */
    public static EarlierData of(ServerConfig config, long afterIndex) throws IOException {
        Optional<Path> backups = config.get(ConfigKeys.BACKUP_FOLDER);
        return new EarlierData(
                backups.isPresent() ? BackupFolder.filesIn(backups.get(), afterIndex) : List.of(),
                foldersBeside(config.data()));
    }

    private static List<Path> foldersBeside(Path data) throws IOException {
        Path parent = data.resolveSibling("");
        if (!Files.isDirectory(parent) || !Files.isReadable(parent)) {
            return List.of(); // a user who cannot read the folder has moved nothing aside in it
        }
        try (Stream<Path> files = Files.list(parent)) {
            return files.filter(it -> String.valueOf(it.getFileName()).startsWith(data.getFileName() + ASIDE))
                    .sorted()
                    .toList()
                    .reversed();
        }
    }

    /**
     * {@return why this host must not begin an empty cluster, and what the operator can do; empty if it may} An empty
     * cluster would grant held locks again, with lower fencing tokens (invariants I1 and I2).
     */
    public Optional<String> objectionToNewCluster() {
        return Stream.concat(backups.stream().limit(1).map(it -> it.resolveSibling("")), folders.stream())
                .map(Path::toString)
                .reduce((one, other) -> one + " and " + other)
                .map(places -> "this host has data of an earlier cluster in " + places
                        + ", and an empty cluster would grant its locks again, with lower fencing tokens. If other"
                        + " nodes of that cluster run, just start this one. Otherwise use 'holdfast restore'. To give up"
                        + " that cluster for good, first move this data to another place");
    }
}
