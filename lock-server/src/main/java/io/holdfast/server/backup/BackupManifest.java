package io.holdfast.server.backup;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The description of a backup, which is the first entry of its file.
 *
 * @param product version of the software that created the backup
 * @param facts the state in the backup
 * @param createdAt when it was created, by the wall clock of the node
 * @param files the files of the snapshot
 * @param identity the identity of the cluster; empty below {@link #IDENTITY_LEVEL}
 */
public record BackupManifest(
        String product, Facts facts, Instant createdAt, List<Item> files, Optional<String> identity) {
    /** The newest format of backup files that this version can read. */
    public static final int FORMAT = 1;

    /**
     * The first feature level whose backups contain the cluster identity. Backups of a lower level leave it out,
     * because older versions refuse a manifest with that field.
     */
    public static final int IDENTITY_LEVEL = 14;

    /** Copies the list. */
    public BackupManifest {
        files = List.copyOf(files);
    }

    /**
     * The state in a backup.
     *
     * @param cluster name of the cluster
     * @param term term of its last log entry
     * @param index index of its last log entry
     * @param leaseTimeNanos lease time at this index, in ns
     * @param lastToken the greatest token up to this index; 0 if there is none
     * @param featureLevel the feature level of the cluster at this index
     * @param digest the digest of the state, 16 hexadecimal digits; empty in the backups that a node makes by itself
     */
    public record Facts(
            String cluster,
            long term,
            long index,
            long leaseTimeNanos,
            long lastToken,
            int featureLevel,
            String digest) {}

    /**
     * A file of the snapshot.
     *
     * @param name its name in the folder of the snapshot
     * @param bytes its size
     * @param sha256 its SHA-256, 64 hexadecimal digits
     */
    public record Item(String name, long bytes, String sha256) {}

    /**
     * Describes a snapshot. Reads all its files.
     *
     * @param product version of the software
     * @param facts the state in it
     * @param createdAt the present time
     * @param folder the folder of the snapshot, whose files do not change
     * @return its manifest
     * @throws IOException if a file cannot be read
     */
    public static BackupManifest of(String product, Facts facts, Instant createdAt, Path folder) throws IOException {
        List<Item> items = new ArrayList<>();
        try (Stream<Path> files = Files.list(folder)) {
            for (Path file : files.sorted().toList()) {
                String name = String.valueOf(file.getFileName());
                items.add(new Item(name, Files.size(file), Sha256.of(file)));
            }
        }
        return new BackupManifest(product, facts, createdAt, items, Optional.empty());
    }

    /** {@return this manifest with the identity of its cluster, if its feature level permits that} */
    public BackupManifest withIdentity(Optional<String> ofCluster) {
        return new BackupManifest(
                product, facts, createdAt, files, ofCluster.filter(_ -> facts.featureLevel() >= IDENTITY_LEVEL));
    }

    /** {@return the size of all files before compression} */
    public long contentBytes() {
        return files.stream().mapToLong(Item::bytes).sum();
    }
}
