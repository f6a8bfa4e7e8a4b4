package io.holdfast.server.node;

import io.holdfast.server.backup.EarlierData;
import io.holdfast.server.config.ServerConfig;
import io.holdfast.statemachine.disk.Folders;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Instant;
import java.util.Optional;

/**
 * Replaces the data of a node in steps that can be interrupted at any moment.
 *
 * <p>Between the old and the new data, the folder looks like that of a new node, which could start a new cluster with
 * small fencing tokens (invariant I2). So a marker beside the folder names the old data, if any. A node with this
 * marker and without an identity does not start.
 */
final class Replacement {
    private final ServerConfig config;
    private final Path marker;

    Replacement(ServerConfig config) {
        this.config = config;
        this.marker = config.data().resolveSibling(config.data().getFileName() + ".restoring");
    }

    /**
     * Writes the marker, and renames the old data. {@link #end} must follow, also after a failure.
     *
     * @return the new name of the old data; empty if there is none
     */
    Optional<Path> begin(Instant now) throws StartException {
        if (Files.isSymbolicLink(config.data())) {
            throw DataFolder.refused(
                    config, "is a symbolic link, and the new data would not be on its disk; name its target in data");
        }
        if (DataFolder.hasIdentity(config)) {
            try {
                String aside = String.valueOf(DataFolder.aside(config, now).getFileName());
                Folders.write(marker, aside.getBytes(StandardCharsets.UTF_8));
            } catch (IOException e) {
                throw DataFolder.refused(config, "is unchanged, because " + marker + " cannot be written: " + e);
            }
            return DataFolder.moveAside(config, now);
        }
        Optional<Path> none = DataFolder.moveAside(config, now); // refuses the files of other programs
        try {
            Folders.write(marker, new byte[0]);
        } catch (IOException e) {
            return none; // a container may only be able to write into its volume, and there is no data to lose
        }
        return none;
    }

    /**
     * Ends a replacement of this process, or of one that was killed. Unless the new data is complete, deletes it and
     * puts the old data back. Without old data, the marker stays. Does nothing if there is no marker.
     */
    void end() throws StartException {
        if (!Files.exists(marker)) {
            return;
        }
        try {
            Optional<Path> aside = oldData();
            if (!DataFolder.hasIdentity(config) && DataFolder.isInUse(config)) {
                throw new IOException("another process uses the folder");
            }
            if (!DataFolder.hasIdentity(config) && Files.size(marker) == 0 && Files.isDirectory(config.data())) {
                DataFolder.clear(config.data());
            }
            if (!DataFolder.hasIdentity(config) && aside.isPresent()) {
                Folders.delete(config.data());
                Files.move(aside.get(), config.data(), StandardCopyOption.ATOMIC_MOVE);
                Folders.force(marker.resolveSibling(""));
            }
            if (DataFolder.hasIdentity(config)) {
                Files.delete(marker);
            }
        } catch (IOException e) {
            throw DataFolder.refused(config, "has an unfinished restore (" + e + "); repeat it with --replace");
        }
    }

    private Optional<Path> oldData() throws IOException {
        String name = Files.readString(marker);
        return Optional.of(name)
                .filter(it -> it.startsWith(config.data().getFileName() + EarlierData.ASIDE) && !it.contains("/"))
                .map(marker::resolveSibling)
                .filter(Files::isDirectory);
    }

    /** Removes the marker of a restore that was killed while the folder had complete data, old or new. */
    void forget() {
        try {
            Files.deleteIfExists(marker);
        } catch (IOException e) {
            return; // the marker has no effect while the folder has an identity
        }
    }

    /** Refuses to use a folder without an identity while its data is being replaced. */
    void requireNone() throws StartException {
        if (Files.exists(marker)) {
            throw DataFolder.refused(
                    config,
                    "has an unfinished restore: repeat 'holdfast restore --replace'. If the other nodes run, you can"
                            + " instead empty the folder and delete " + marker + ". Otherwise that would start a new"
                            + " cluster, whose fencing tokens are lower than those before");
        }
    }
}
