package io.holdfast.server.membership;

import io.holdfast.internal.v1.AccessReport;
import io.holdfast.server.access.AccessTokens;
import io.holdfast.statemachine.disk.Folders;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * A file in the data folder that asks the running node to create an administrator. The node deletes the file when the
 * cluster has stored the administrator.
 *
 * <p>The request needs no credentials, because a user who can write to the data folder could change the whole state
 * anyway.
 */
public final class RecoveryRequest {
    private RecoveryRequest() {}

    /** {@return the file, which need not exist} */
    public static Path fileIn(Path dataFolder) {
        return dataFolder.resolve("new-administrator");
    }

    /** Writes the request. The file gets only the hash of the token. */
    public static void write(Path dataFolder, String name, String token) throws IOException {
        Folders.write(
                fileIn(dataFolder),
                AccessReport.Recovery.newBuilder()
                        .setName(name)
                        .setToken(AccessTokens.hash(token))
                        .build()
                        .toByteArray());
    }

    static Optional<AccessReport.Recovery> read(Path dataFolder) throws IOException {
        Path file = fileIn(dataFolder);
        return Files.exists(file)
                ? Optional.of(AccessReport.Recovery.parseFrom(Files.readAllBytes(file)))
                : Optional.empty();
    }
}
