package io.holdfast.support.server;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** A folder with little space, once it is mounted. Mounting needs root. */
public final class SmallDisk implements AutoCloseable {

    private final Path folder;
    private boolean isMounted;

    /** An ordinary folder, which need not exist yet. */
    public SmallDisk(Path folder) {
        this.folder = folder.toAbsolutePath();
    }

    /** Mounts a small disk there. */
    public void mount(int mebibytes) throws IOException {
        Files.createDirectories(folder);
        String unused = SystemCommand.run(
                "mount", "-t", "tmpfs", "-o", "size=" + mebibytes + "m", "holdfast-faults", folder.toString());
        isMounted = true;
    }

    /** Writes a file that takes all free space. */
    public void fill() {
        if (!isMounted) {
            throw new IllegalStateException("not mounted: " + folder);
        }
        try (var out = Files.newOutputStream(filling())) {
            byte[] block = new byte[4096];
            while (true) {
                out.write(block);
            }
        } catch (IOException e) {
            if (!String.valueOf(e.getMessage()).contains("No space left")) {
                throw new UncheckedIOException(e);
            }
        }
    }

    /** Deletes the file of {@link #fill}. */
    public void free() throws IOException {
        Files.delete(filling());
    }

    private Path filling() {
        return folder.resolve("filling");
    }

    /** Unmounts the disk; its files are lost. */
    @Override
    public void close() {
        if (isMounted) {
            // With -l, a node that has just been stopped can still close its files.
            String unused = SystemCommand.run("umount", "-l", folder.toString());
        }
    }
}
