package io.holdfast.client.internal.admin;

import io.grpc.Channel;
import io.grpc.StatusRuntimeException;
import io.holdfast.client.BackupInfo;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.internal.connect.ResponseStream;
import io.holdfast.client.internal.protocol.CallFailure;
import io.holdfast.v1.BackupEnd;
import io.holdfast.v1.BackupFacts;
import io.holdfast.v1.BackupRequest;
import io.holdfast.v1.BackupResponse;
import io.holdfast.v1.ClusterServiceGrpc;
import java.io.IOException;
import java.io.OutputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.HexFormat;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** Receives a backup from a node, and checks that it is complete. For one thread. */
public final class BackupStream {
    /**
     * If a node sends nothing for this time, it is frozen or unreachable. Before the first data it may have to take a
     * large snapshot.
     */
    private static final Duration MAX_SILENCE = Duration.ofMinutes(2);

    private final String endpoint;
    private final OutputStream out;
    private final BiConsumer<Long, Long> progress;
    private final MessageDigest digest;
    private @Nullable BackupFacts facts;
    private long bytes;

    /**
     * Creates a receiver.
     *
     * @param endpoint the node, for error messages
     * @param out receives the file
     * @param progress receives the bytes so far, and the size of the whole backup before compression
     */
    public BackupStream(String endpoint, OutputStream out, BiConsumer<Long, Long> progress) {
        this.endpoint = endpoint;
        this.out = out;
        this.progress = progress;
        try {
            this.digest = MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every JDK has SHA-256", e);
        }
    }

    public BackupInfo receive(Channel node) throws IOException, InterruptedException {
        var responses =
                new ResponseStream<>(node, ClusterServiceGrpc.getBackupMethod(), BackupRequest.getDefaultInstance());
        boolean isComplete = false;
        try {
            while (true) {
                BackupResponse part = responses
                        .next(MAX_SILENCE)
                        .orElseThrow(() -> incomplete("it sent nothing for " + MAX_SILENCE.toSeconds() + " s"));
                if (part.hasEnd()) {
                    BackupInfo info = end(part.getEnd());
                    isComplete = true;
                    return info;
                }
                write(part);
            }
        } catch (StatusRuntimeException e) {
            if (e.getStatus().isOk()) {
                throw incomplete("the node ended the call too early");
            }
            CallFailure failure = CallFailure.of(e);
            throw failure.isRetryable() && !failure.isOperationRefused()
                    ? incomplete(failure.message())
                    : failure.toException(false);
        } finally {
            if (!isComplete) {
                responses.close();
            }
        }
    }

    private void write(BackupResponse part) throws IOException {
        if (part.hasFacts() && facts == null) {
            facts = part.getFacts();
        } else if (part.hasData() && facts != null) {
            digest.update(part.getData().asReadOnlyByteBuffer());
            part.getData().writeTo(out);
            bytes += part.getData().size();
            progress.accept(bytes, facts.getContentBytes());
        } else {
            throw incomplete("the node sent something that is not a backup");
        }
    }

    private BackupInfo end(BackupEnd end) {
        byte[] sum = digest.digest();
        BackupFacts about = facts;
        if (about == null
                || end.getBytes() != bytes
                || !MessageDigest.isEqual(sum, end.getSha256().toByteArray())) {
            throw incomplete("some bytes are missing or changed");
        }
        return new BackupInfo(
                about.getNodeId(),
                about.getCluster(),
                about.getTerm(),
                about.getIndex(),
                about.getLeaseTime(),
                about.getLastToken(),
                about.getDigest(),
                about.getContentBytes(),
                bytes,
                HexFormat.of().formatHex(sum));
    }

    private HoldfastException.Unavailable incomplete(String why) {
        return new HoldfastException.Unavailable(
                false, "the backup from " + endpoint + " is incomplete: " + why + "; try again");
    }
}
