package io.holdfast.jepsen.process;

import io.holdfast.statemachine.disk.Folders;
import io.holdfast.support.server.SystemCommand;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Objects;

/**
 * Simulates a power failure, after which a node has only what it has synced: a file has its content of its last sync,
 * and a folder has the names of its last sync. That is the least that POSIX promises; most file systems keep more.
 *
 * <p>A library in the node, {@code record-syncs.c}, records each sync, also those of RocksDB. Needs Linux and a C
 * compiler.
 */
public final class PowerSupply {
    private static final String SOURCE = "record-syncs.c";
    private static final String RECORDS = "synced";
    private static final String ROOT = "root";
    private static final String DATA = "data";
    private static final String LASTS = "power-lasts";
    private static final String OFF = "power-is-off";

    private PowerSupply() {}

    /**
     * Compiles the library.
     *
     * @param folder an existing folder for the library
     * @return how nodes are started whose power can fail
     */
    public static JavaCommand in(JavaCommand java, Path folder) throws IOException {
        Path source = folder.toAbsolutePath().resolve(SOURCE);
        Path library = source.resolveSibling("record-syncs.so");
        Path launcher = source.resolveSibling("java-recording-syncs");
        try (InputStream in = Objects.requireNonNull(PowerSupply.class.getResourceAsStream(SOURCE))) {
            Files.copy(in, source);
        }
        try {
            String unused = SystemCommand.run(
                    "cc", "-O2", "-shared", "-fPIC", "-pthread", "-o", library.toString(), source.toString(), "-ldl");
        } catch (UncheckedIOException e) {
            throw new IOException("a power failure needs the C compiler cc: install the packages gcc and libc6-dev", e);
        }
        Files.writeString(
                launcher,
                "#!/bin/sh\nLD_PRELOAD=\"${0%/*}/" + library.getFileName() + " ${LD_PRELOAD-}\" exec '" + java.java()
                        + "' \"$@\"\n");
        Files.setPosixFilePermissions(launcher, PosixFilePermissions.fromString("rwxr-xr-x"));
        return new JavaCommand(launcher, java.jvmArguments(), java.classPath());
    }

    /** Lets the next process of a node complete only so many syncs. Further ones wait until {@link #restore}. */
    public static void lastFor(Path nodeFolder, int syncs) {
        try {
            Files.writeString(nodeFolder.resolve(LASTS), Integer.toString(syncs));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** {@return whether a node has used up the syncs of {@link #lastFor}} */
    public static boolean isOff(Path nodeFolder) {
        return Files.exists(nodeFolder.resolve(OFF));
    }

    /** Replaces the data of a node that was killed by what it had synced. */
    public static void restore(Path nodeFolder) {
        Path records = nodeFolder.resolve(RECORDS);
        try {
            // Without this record, the node has changed nothing since its last power failure.
            if (Files.exists(records.resolve(ROOT))) {
                Folders.delete(nodeFolder.resolve(DATA));
                for (String line : lines(records.resolve(ROOT))) {
                    if (line.endsWith(" " + DATA)) {
                        rebuild(records, line, nodeFolder);
                    }
                }
            }
            for (String name : List.of(RECORDS, LASTS, OFF)) {
                Folders.delete(nodeFolder.resolve(name));
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot rebuild the data in " + nodeFolder, e);
        }
    }

    /** A file or folder that has a name but was never synced is empty. */
    private static void rebuild(Path records, String line, Path parent) throws IOException {
        String[] fields = line.split(" ", 3);
        Path record = records.resolve(fields[1]);
        Path path = parent.resolve(fields[2]);
        if (fields[0].equals("d")) {
            Files.createDirectory(path);
            for (String inner : lines(record)) {
                rebuild(records, inner, path);
            }
        } else if (Files.exists(record)) {
            Files.copy(record, path);
        } else {
            Files.createFile(path);
        }
    }

    private static List<String> lines(Path record) throws IOException {
        return Files.exists(record) ? Files.readAllLines(record) : List.of();
    }
}
