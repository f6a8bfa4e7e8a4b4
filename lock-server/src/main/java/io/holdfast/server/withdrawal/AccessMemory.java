package io.holdfast.server.withdrawal;

import io.holdfast.internal.v1.RememberedAccess;
import io.holdfast.statemachine.disk.Folders;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;

/** The file in which a node remembers access apart from its log. It is compressed, which gives it a checksum. */
public final class AccessMemory {
    private static final String FILE = "access";

    final Path folder;
    final RememberedAccess content;

    private AccessMemory(Path folder, RememberedAccess content) {
        this.folder = folder;
        this.content = content;
    }

    /**
     * Reads the file in a data folder.
     *
     * @return its content, which is empty if there is no file
     * @throws IOException if it is damaged; the message names it
     */
    public static AccessMemory read(Path dataFolder) throws IOException {
        Path file = dataFolder.resolve(FILE);
        if (Files.notExists(file)) {
            return new AccessMemory(dataFolder, RememberedAccess.getDefaultInstance());
        }
        try (InputStream stored = Files.newInputStream(file);
                InputStream in = new GZIPInputStream(stored)) {
            return new AccessMemory(dataFolder, RememberedAccess.parseFrom(in.readAllBytes()));
        } catch (IOException e) {
            throw new IOException(
                    file + " is damaged (" + e + "); delete it, and the node learns its content from the cluster", e);
        }
    }

    /** {@return whether the node was restored, and knows changes of access that its cluster may still lack} */
    public boolean hasUnreportedChanges() {
        return content.hasRestore() && (content.getRestore().getIsNewer() || content.getRemovedFileTokensCount() > 0);
    }

    /** {@return the file, which need not exist} */
    public Path file() {
        return folder.resolve(FILE);
    }

    static void write(Path dataFolder, RememberedAccess content) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (OutputStream out = new GZIPOutputStream(bytes)) {
            content.writeTo(out);
        }
        Folders.write(dataFolder.resolve(FILE), bytes.toByteArray());
    }
}
