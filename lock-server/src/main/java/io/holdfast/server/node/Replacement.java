package io.holdfast.server.node;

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
 * small fencing tokens (invariant I2). So a marker beside the folder names the old data meanwhile. A node with this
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
        }
        return DataFolder.moveAside(config, now);
    }

    /**
     * Ends a replacement of this process, or of one that was killed. Puts the old data back unless the new data is
     * complete. Does nothing if there is no marker.
     */
    void end() throws StartException {
        if (!Files.exists(marker)) {
            return;
        }
        try {
            Optional<Path> aside = oldData();
            if (!DataFolder.hasIdentity(config) && aside.isPresent()) {
                if (DataFolder.isInUse(config)) {
                    throw new IOException("another process uses the folder");
                }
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
                .filter(it -> it.startsWith(config.data().getFileName() + ".aside-") && !it.contains("/"))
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
                    "has an unfinished restore: repeat 'holdfast restore --replace'. To start without data instead,"
                            + " empty the folder and delete " + marker);
        }
    }
}
