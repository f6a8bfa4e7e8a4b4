package io.holdfast.server.api;

import com.google.protobuf.ByteString;
import io.grpc.stub.ServerCallStreamObserver;
import io.holdfast.server.api.Operations.PinnedSnapshot;
import io.holdfast.server.backup.BackupManifest;
import io.holdfast.server.backup.BackupWriter;
import io.holdfast.server.backup.Sha256;
import io.holdfast.server.error.ApiException;
import io.holdfast.server.error.StatusMapper;
import io.holdfast.v1.BackupEnd;
import io.holdfast.v1.BackupFacts;
import io.holdfast.v1.BackupResponse;
import io.holdfast.v1.ClusterServiceGrpc;
import io.holdfast.v1.ErrorReason;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Sends backups to clients. Each runs on a thread of its own, because it reads files and waits for slow clients. */
final class BackupSender {
    private static final Logger LOG = LoggerFactory.getLogger(BackupSender.class);

    /** Each backup prevents the removal of a snapshot. */
    static final int MAX_BACKUPS = 2;

    private static final String METHOD = ClusterServiceGrpc.getBackupMethod().getFullMethodName();

    private final ExecutorService threads = new ThreadPoolExecutor(
            0, MAX_BACKUPS, 1, TimeUnit.SECONDS, new SynchronousQueue<>(), new DefaultThreadFactory("holdfast-backup"));
    private final String nodeId;
    private final Operations operations;
    private final Duration clientTimeout;

    /**
     * Creates a sender.
     *
     * @param clientTimeout how long a client can read nothing before its backup is cancelled
     */
    BackupSender(String nodeId, Operations operations, Duration clientTimeout) {
        this.nodeId = nodeId;
        this.operations = operations;
        this.clientTimeout = clientTimeout;
    }

    void send(ServerCallStreamObserver<BackupResponse> client) {
        // Created here and not on the new thread, because gRPC accepts handlers only until this method returns.
        Output out = new Output(client, clientTimeout);
        try {
            threads.execute(() -> run(client, out));
        } catch (RejectedExecutionException e) {
            fail(
                    client,
                    threads.isShutdown()
                            ? ApiException.because(ErrorReason.SHUTTING_DOWN, "node " + nodeId + " is stopping")
                            : ApiException.limit("backups at a time", MAX_BACKUPS));
        }
    }

    private void run(ServerCallStreamObserver<BackupResponse> client, Output out) {
        try (PinnedSnapshot snapshot = operations.openBackup()) {
            out.send(BackupResponse.newBuilder()
                    .setFacts(facts(snapshot.manifest()))
                    .build());
            OutputStream chunks = new BufferedOutputStream(out, Output.CHUNK_BYTES);
            BackupWriter.write(snapshot.manifest(), snapshot.folder(), chunks);
            chunks.flush();
            BackupEnd end = BackupEnd.newBuilder()
                    .setBytes(out.bytes)
                    .setSha256(ByteString.copyFrom(out.digest.digest()))
                    .build();
            out.send(BackupResponse.newBuilder().setEnd(end).build());
            operations.backupSent();
            client.onCompleted();
        } catch (ClientGoneException e) {
            LOG.info("A backup was cancelled: {}", e.getMessage());
            fail(client, ApiException.because(ErrorReason.SHUTTING_DOWN, String.valueOf(e.getMessage())));
        } catch (IOException e) {
            LOG.warn("A backup failed: {}", e.toString());
            fail(
                    client,
                    ApiException.because(
                            ErrorReason.DISK_UNUSABLE, "node " + nodeId + " cannot make a backup: " + e.getMessage()));
        } catch (RuntimeException e) {
            fail(client, e);
        }
    }

    private static void fail(ServerCallStreamObserver<BackupResponse> client, RuntimeException failure) {
        try {
            client.onError(StatusMapper.of(failure, METHOD));
        } catch (RejectedExecutionException e) {
            LOG.debug("The node stopped before a client received the error of its backup");
        }
    }

    private BackupFacts facts(BackupManifest manifest) {
        BackupManifest.Facts facts = manifest.facts();
        return BackupFacts.newBuilder()
                .setNodeId(nodeId)
                .setCluster(facts.cluster())
                .setTerm(facts.term())
                .setIndex(facts.index())
                .setLeaseTime(facts.leaseTimeNanos())
                .setLastToken(facts.lastToken())
                .setDigest(facts.digest())
                .setContentBytes(manifest.contentBytes())
                .build();
    }

    /** Cancels the running backups and refuses new ones. */
    void close() {
        threads.shutdownNow();
    }

    /** The client has cancelled the call, or does not read. */
    private static final class ClientGoneException extends IOException {
        private static final long serialVersionUID = 1L;

        ClientGoneException(String message) {
            super(message);
        }
    }

    /** Sends each write as one message, as fast as the client reads them. For one thread. */
    private static final class Output extends OutputStream {
        /** Both sides see progress only when a whole message has passed. */
        private static final int CHUNK_BYTES = 32 << 10;

        final MessageDigest digest = Sha256.start();
        long bytes;
        private final ServerCallStreamObserver<BackupResponse> client;
        private final Duration timeout;

        // The connection's thread signals that the client reads again, or has cancelled.
        private final ReentrantLock lock = new ReentrantLock();
        private final Condition changed = lock.newCondition();

        Output(ServerCallStreamObserver<BackupResponse> client, Duration timeout) {
            this.client = client;
            this.timeout = timeout;
            client.setOnReadyHandler(this::wake);
            client.setOnCancelHandler(this::wake);
        }

        @Override
        public void write(int b) throws IOException {
            write(new byte[] {(byte) b}, 0, 1);
        }

        @Override
        public void write(byte[] from, int offset, int length) throws IOException {
            digest.update(from, offset, length);
            bytes += length;
            send(BackupResponse.newBuilder()
                    .setData(ByteString.copyFrom(from, offset, length))
                    .build());
        }

        /** Waits until the client is ready, and sends a message. */
        void send(BackupResponse message) throws ClientGoneException {
            long left = timeout.toNanos();
            lock.lock();
            try {
                while (!client.isReady() && !client.isCancelled()) {
                    if (left <= 0) {
                        throw new ClientGoneException("the client read nothing for " + timeout.toSeconds() + " s");
                    }
                    left = changed.awaitNanos(left);
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new ClientGoneException("the node is stopping");
            } finally {
                lock.unlock();
            }
            if (client.isCancelled()) {
                throw new ClientGoneException("the client cancelled it");
            }
            client.onNext(message);
        }

        private void wake() {
            lock.lock();
            try {
                changed.signalAll();
            } finally {
                lock.unlock();
            }
        }
    }
}
