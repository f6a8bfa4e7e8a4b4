package io.holdfast.statemachine.snapshot;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import org.rocksdb.RocksDB;
import org.rocksdb.util.Environment;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Loads the native code of RocksDB from the data folder.
 *
 * <p>By default RocksDB copies it to the temporary folder of the system. This leaves a file of 15 MB behind each time a
 * node is killed.
 */
final class NativeLibrary {
    private static final Logger LOG = LoggerFactory.getLogger(NativeLibrary.class);

    private static boolean isLoaded;

    private NativeLibrary() {}

    /**
     * Loads the native code, unless this process has loaded it already.
     *
     * @param folder folder for the file, which is deleted afterwards
     * @throws IOException if the code cannot run from any folder
     */
    static synchronized void load(Path folder) throws IOException {
        if (isLoaded) {
            return;
        }
        try {
            loadFrom(Files.createDirectories(folder));
        } catch (IOException | UnsatisfiedLinkError e) {
            // The disk can be full. The node must start all the same, because it may be able to free space.
            LOG.info("Native code cannot run from {}, trying the temporary folder: {}", folder, e.getMessage());
            loadFromTemporaryFolder(folder);
        }
        isLoaded = true;
    }

    private static void loadFrom(Path folder) throws IOException {
        // RocksDB looks for the file under another name than in the jar.
        Path file = folder.resolve(Environment.getJniLibraryFileName("rocksdbjni"));
        try {
            unpack(file);
            RocksDB.loadLibrary(List.of(folder.toString()));
        } finally {
            Files.deleteIfExists(file);
        }
    }

    private static void loadFromTemporaryFolder(Path tried) throws IOException {
        try {
            Path folder = Files.createTempDirectory("holdfast-native-");
            try {
                loadFrom(folder);
                return;
            } finally {
                Files.delete(folder);
            }
        } catch (IOException | UnsatisfiedLinkError e) {
            LOG.debug("Native code cannot run from the temporary folder", e);
        }
        try {
            RocksDB.loadLibrary(); // knows ROCKSDB_SHAREDLIB_DIR and installed libraries
        } catch (UnsatisfiedLinkError | RuntimeException e) {
            throw new IOException(
                    "the native code of RocksDB cannot run from " + tried + " or the temporary folder ("
                            + e.getMessage() + "); set ROCKSDB_SHAREDLIB_DIR to a writable folder that is not"
                            + " mounted with noexec",
                    e);
        }
    }

    static String name() {
        return Environment.getJniLibraryFileName("rocksdb");
    }

    private static void unpack(Path file) throws IOException {
        String name = name();
        try (InputStream in = RocksDB.class.getResourceAsStream("/" + name)) {
            if (in == null) {
                throw new UnsatisfiedLinkError("the jar of RocksDB does not contain " + name);
            }
            Files.copy(in, file, StandardCopyOption.REPLACE_EXISTING);
        }
    }
}
