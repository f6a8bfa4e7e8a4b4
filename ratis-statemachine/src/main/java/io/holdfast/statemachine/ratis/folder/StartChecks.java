package io.holdfast.statemachine.ratis.folder;

import io.holdfast.statemachine.disk.DamagedDataException;
import io.holdfast.statemachine.port.Ports;
import io.holdfast.statemachine.ratis.config.RaftNodeConfig;
import io.holdfast.statemachine.ratis.config.RaftSettings;
import io.holdfast.statemachine.snapshot.StateStore;
import java.io.IOException;
import java.net.BindException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Checks the data folder and the port before Ratis starts, and creates messages for what is wrong.
 *
 * <p>Ratis would start with the data of another cluster. If the port is in use, it would end the process without a
 * message.
 */
public final class StartChecks {
    private StartChecks() {}

    public static void check(RaftNodeConfig config) throws IOException {
        checkFolder(config);
        checkFiles(config);
        checkPort(config);
    }

    private static void checkFolder(RaftNodeConfig config) throws IOException {
        Path storage = RaftSettings.storage(config);
        Path own = GroupFolder.of(config).root();
        Optional<Path> other;
        try {
            Files.createDirectories(storage);
            try (Stream<Path> folders = Files.list(storage)) {
                other = folders.filter(Files::isDirectory)
                        .filter(folder -> !folder.equals(own))
                        .findFirst();
            }
        } catch (IOException e) {
            throw unusable(config, e);
        }
        if (other.isPresent()) {
            throw new IOException("Data folder " + config.folder() + " belongs to another cluster than "
                    + config.cluster() + ": it contains " + other.get());
        }
    }

    private static void checkFiles(RaftNodeConfig config) throws IOException {
        GroupFolder folder = GroupFolder.of(config);
        try {
            if (folder.isEmpty()) {
                return;
            }
            FileChannel lock = folder.lock();
            try {
                long snapshotIndex = StateStore.check(folder.root(), config.cluster());
                MetaGuard.check(folder, LogCheck.check(folder.current(), snapshotIndex));
            } finally {
                lock.close();
            }
        } catch (DamagedDataException e) {
            throw e;
        } catch (IOException e) {
            throw unusable(config, e);
        }
    }

    private static void checkPort(RaftNodeConfig config) throws BindException {
        Optional<IOException> failure = Ports.tryToBind(config.bindHost(), config.bindPort());
        if (failure.isPresent()) {
            throw cannotListen(config, failure.get());
        }
    }

    /** {@return an exception that names the address on which this node cannot listen} */
    public static BindException cannotListen(RaftNodeConfig config, Exception cause) {
        BindException named = new BindException("Raft cannot listen on " + config.bindAddress() + ": " + reason(cause));
        named.initCause(cause);
        return named;
    }

    /** {@return the {@link DamagedDataException} among the causes, or else an exception that names the data folder} */
    public static IOException unusable(RaftNodeConfig config, Exception cause) {
        for (Throwable inner = cause; inner != null; inner = inner.getCause()) {
            if (inner instanceof DamagedDataException damage) {
                return damage;
            }
        }
        return new IOException("Data folder " + config.folder() + " cannot be used: " + reason(cause), cause);
    }

    /** {@return the message of the innermost cause, which usually explains the problem best} */
    public static String reason(Throwable thrown) {
        String reason = thrown.toString();
        for (Throwable cause = thrown; cause != null; cause = cause.getCause()) {
            if (cause.getMessage() != null) {
                reason = cause.getMessage();
            }
        }
        return reason;
    }
}
