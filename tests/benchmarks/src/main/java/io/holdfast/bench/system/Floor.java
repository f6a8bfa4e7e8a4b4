package io.holdfast.bench.system;

import io.holdfast.statemachine.disk.Folders;
import io.holdfast.support.server.Servers;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * The limit of this machine for a lock service with three synced copies. Three {@link FloorNode}s store one record for
 * each acquire and one for each release. There is no consensus and no lock table, so callers do not exclude each other.
 */
final class Floor implements LockSystem, BenchCaller {
    private static final int FIRST_PORT = 17_600;
    private static final byte[] RECORD = new byte[FloorNode.RECORD_BYTES];

    private final Path folder;
    private final Servers servers;
    private final Lock sending = new ReentrantLock();

    /** The callers that wait for an answer, oldest first. Guarded by {@link #sending}. */
    private final Queue<CountDownLatch> callers = new ArrayDeque<>();

    private @Nullable Socket leader;
    private InputStream answers = InputStream.nullInputStream();

    Floor(Path folder) {
        this.folder = folder;
        this.servers = new Servers(folder);
    }

    @Override
    public boolean hasLocks() {
        return false;
    }

    @Override
    public void start() throws IOException {
        Folders.delete(folder);
        String node = FloorNode.class.getName();
        servers.start("n1", Servers.javaCommand(node, port(0), port(1), port(2)));
        servers.start("n2", Servers.javaCommand(node, port(1)));
        servers.start("n3", Servers.javaCommand(node, port(2)));
        leader = FloorNode.connect(FIRST_PORT);
        answers = new BufferedInputStream(leader.getInputStream());
    }

    private String port(int node) {
        return Integer.toString(FIRST_PORT + node);
    }

    @Override
    public BenchCaller caller(int number) {
        return this;
    }

    @Override
    public Object acquire(String name) throws IOException, InterruptedException {
        store();
        return name;
    }

    @Override
    public void release(String name, Object hold) throws IOException, InterruptedException {
        store();
    }

    /** Sends a record. The oldest caller reads its own answer, so a single caller needs no second thread. */
    private void store() throws IOException, InterruptedException {
        CountDownLatch isOldest;
        sending.lock();
        try {
            Objects.requireNonNull(leader, "not started").getOutputStream().write(RECORD);
            isOldest = new CountDownLatch(callers.isEmpty() ? 0 : 1);
            callers.add(isOldest);
        } finally {
            sending.unlock();
        }
        isOldest.await();
        try {
            if (answers.read() < 0) {
                throw new IOException("the leader has ended");
            }
        } finally {
            wakeNextCaller();
        }
    }

    private void wakeNextCaller() {
        sending.lock();
        try {
            callers.remove();
            if (!callers.isEmpty()) {
                callers.element().countDown();
            }
        } finally {
            sending.unlock();
        }
    }

    @Override
    public List<ProcessHandle> servers() {
        return servers.running();
    }

    @Override
    public void stop() throws IOException, InterruptedException {
        servers.stop();
        if (leader != null) {
            leader.close();
        }
    }
}
