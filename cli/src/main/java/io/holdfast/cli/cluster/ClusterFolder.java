package io.holdfast.cli.cluster;

import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.process.TemporaryFolder;
import java.io.IOException;
import java.io.Reader;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Optional;
import java.util.Properties;
import java.util.stream.Stream;

/**
 * The folder of a local cluster. It contains a marker file, which shows that 'holdfast up' made the folder, the
 * endpoints for other commands, and a folder for each node. Other files in it are never touched.
 *
 * @param root an absolute path
 */
record ClusterFolder(Path root) {
    private static final String MARKER = "holdfast-cluster";
    private static final String ENDPOINTS = "endpoints";
    private static final String LOCK = ".lock";

    /**
     * The size and the ports of a cluster.
     *
     * @param nodes the number of nodes
     * @param port the port below that of the first node
     * @param isSecure whether it has TLS and permissions
     */
    record Shape(int nodes, int port, boolean isSecure) {}

    /** {@return the cluster in this folder, running or not} */
    Optional<Shape> shape() {
        Path marker = root.resolve(MARKER);
        if (!Files.exists(marker)) {
            return Optional.empty();
        }
        Properties properties = new Properties();
        try (Reader reader = Files.newBufferedReader(marker)) {
            properties.load(reader);
            return Optional.of(new Shape(
                    Integer.parseInt(properties.getProperty("nodes", "")),
                    Integer.parseInt(properties.getProperty("port", "")),
                    Boolean.parseBoolean(properties.getProperty("secure"))));
        } catch (IOException | IllegalArgumentException e) {
            throw CommandFailure.usage("data", marker + " cannot be read: " + e.getMessage());
        }
    }

    /** Writes the marker file. */
    void writeShape(Shape shape) {
        replace(
                MARKER,
                "# 'holdfast up' made this folder; 'holdfast up --fresh' deletes the cluster in it.\nnodes="
                        + shape.nodes() + "\nport=" + shape.port() + "\nsecure=" + shape.isSecure() + "\n");
    }

    /** Writes the endpoints, which other commands use by default. */
    void writeEndpoints(String endpoints) {
        replace(ENDPOINTS, endpoints + "\n");
    }

    /** Replaces a file so that readers see the old text or the new one, but never a part of it. */
    private void replace(String name, String text) {
        try {
            Path draft = root.resolve("." + name + ".new");
            Files.writeString(draft, text);
            Files.move(draft, root.resolve(name), StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
        } catch (IOException e) {
            throw unusable(e);
        }
    }

    private CommandFailure unusable(IOException e) {
        return CommandFailure.usage("data", "cannot write to " + root + ": " + e.getMessage());
    }

    /** A change of the cluster. */
    interface Change<T> {
        T make() throws InterruptedException;
    }

    /** Makes a change while no other process makes one in this folder. */
    <T> T locked(Change<T> change) throws InterruptedException {
        try {
            requireOurs();
            Files.createDirectories(root);
            try (FileChannel file =
                    FileChannel.open(root.resolve(LOCK), StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
                var unused = file.lock(); // until the file is closed
                return change.make();
            }
        } catch (IOException e) {
            throw unusable(e);
        }
    }

    private void requireOurs() throws IOException {
        if (Files.exists(root) && !Files.isDirectory(root)) {
            throw CommandFailure.usage("data", root + " is not a folder");
        }
        if (!Files.exists(root) || Files.exists(root.resolve(MARKER))) {
            return;
        }
        try (Stream<Path> files = Files.list(root)) {
            if (files.anyMatch(file -> !file.endsWith(LOCK))) {
                throw CommandFailure.usage(
                        "data", root + " is not empty, and 'holdfast up' did not make it; name another folder");
            }
        }
    }

    /** Deletes the cluster: the given files and folders, the endpoints and the marker. */
    void delete(Iterable<Path> parts) {
        try {
            for (Path part : parts) {
                TemporaryFolder.delete(part);
            }
            Files.deleteIfExists(root.resolve(ENDPOINTS));
            Files.deleteIfExists(root.resolve(MARKER));
        } catch (IOException e) {
            throw new UncheckedIOException("cannot delete the cluster in " + root, e);
        }
    }
}
