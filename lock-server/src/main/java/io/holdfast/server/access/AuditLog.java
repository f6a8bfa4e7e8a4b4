package io.holdfast.server.access;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.util.JsonFormat;
import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.holdfast.server.config.ConfigKeys;
import io.holdfast.server.config.ServerConfig;
import io.holdfast.server.health.Trouble;
import io.holdfast.v1.ErrorReason;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.net.SocketAddress;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes a line of JSON for each administrative request, forced release and refusal. Each node records the requests
 * that it received from clients. Thread safe.
 *
 * <p>A thread of its own writes the lines. If the disk is full or too slow for them, some are lost. The node then
 * reports a problem, and the next line says how many.
 */
public final class AuditLog implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(AuditLog.class);

    /** Records nothing. */
    public static final AuditLog NONE = new AuditLog(Optional.empty());

    private static final int MAX_WAITING = 10_000;
    private static final int MAX_REQUEST_CHARS = 4_096;
    private static final long CLOSE_SECONDS = 2;
    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(2);
    private static final long STALLED_NANOS = TimeUnit.SECONDS.toNanos(5);
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final JsonFormat.Printer REQUESTS = JsonFormat.printer().omittingInsignificantWhitespace();

    private final Optional<ServerConfig> config;
    private final AtomicLong lostLines = new AtomicLong();
    private final ThreadPoolExecutor writer = new ThreadPoolExecutor(
            0,
            1,
            1,
            TimeUnit.SECONDS,
            new ArrayBlockingQueue<>(MAX_WAITING),
            new DefaultThreadFactory("holdfast-audit", true));

    private volatile @Nullable AuditFile file;
    private volatile Optional<String> failure = Optional.empty();
    private volatile OptionalLong writingSinceNanos = OptionalLong.empty();

    /** The lost lines that the file mentions. Only for the writer's thread. */
    private long recordedLosses;

    /** Only for the thread that polls. */
    private long retriedNanos = System.nanoTime();

    private AuditLog(Optional<ServerConfig> config) {
        this.config = config;
    }

    /** Creates the log that a configuration names. It records nothing until {@link #open}. */
    static AuditLog of(ServerConfig config) {
        return config.get(ConfigKeys.AUDIT_FILE).isEmpty() ? NONE : new AuditLog(Optional.of(config));
    }

    /**
     * Opens the file.
     *
     * @throws IOException if it cannot be written; the message names its key
     */
    public void open() throws IOException {
        if (config.isEmpty()) {
            return;
        }
        AuditFile opened = new AuditFile(config.get());
        opened.open();
        file = opened;
    }

    /** Records the end of a call. */
    void record(
            Caller caller,
            Attributes connection,
            MethodDescriptor<?, ?> method,
            @Nullable Object request,
            Status status,
            ErrorReason reason) {
        if (file == null || caller.isForwarded()) {
            return; // the node that received the request from the client records it
        }
        Map<String, Object> line = new LinkedHashMap<>();
        line.put("request", request instanceof Message message ? shown(message) : "");
        if (!status.isOk()) {
            line.put("reason", reason.name());
            line.put("message", String.valueOf(status.getDescription()));
        }
        record(
                caller,
                connection.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR),
                String.valueOf(method.getFullMethodName()),
                status.isOk(),
                line);
    }

    /**
     * Records what a client did or tried.
     *
     * @param address the client; null if unknown
     * @param action the method or command
     * @param isDone false if it was refused or failed
     * @param details further fields
     */
    public void record(
            Caller caller,
            @Nullable SocketAddress address,
            String action,
            boolean isDone,
            Map<String, Object> details) {
        AuditFile out = file;
        if (out == null) {
            return;
        }
        Map<String, Object> line = line(caller, address, action, isDone);
        line.putAll(details);
        try {
            writer.execute(() -> {
                if (!write(out, line)) {
                    lostLines.incrementAndGet();
                }
            });
        } catch (RejectedExecutionException e) {
            lostLines.incrementAndGet();
        }
    }

    private Map<String, Object> line(Caller caller, @Nullable SocketAddress address, String action, boolean isDone) {
        Map<String, Object> line = new LinkedHashMap<>();
        line.put("time", Instant.now().toString());
        line.put("node", config.map(ServerConfig::node).orElse(""));
        line.put("principal", caller.name());
        line.put("address", address == null ? "" : address.toString().replaceFirst("^.*/", ""));
        line.put("action", action);
        line.put("done", isDone);
        return line;
    }

    /** {@return whether the line is in the file} Runs on the writer's thread. */
    private boolean write(AuditFile out, Map<String, Object> line) {
        long lost = lostLines.get();
        if (lost > recordedLosses) {
            line.put("lostBefore", lost - recordedLosses);
        }
        writingSinceNanos = OptionalLong.of(System.nanoTime());
        try {
            out.append(JSON.writeValueAsString(line));
            recordedLosses = lost;
            if (failure.isPresent()) {
                LOG.info("The audit log is written again");
            }
            failure = Optional.empty();
            return true;
        } catch (IOException e) {
            if (failure.isEmpty()) {
                LOG.error("The audit log loses lines: {}", e.getMessage());
            }
            failure = Optional.of(String.valueOf(e.getMessage()));
            return false;
        } finally {
            writingSinceNanos = OptionalLong.empty();
        }
    }

    /** After a failure, tries to write a line about the loss every few seconds. One thread calls this regularly. */
    public void poll() {
        AuditFile out = file;
        if (out == null || failure.isEmpty() || System.nanoTime() - retriedNanos < RETRY_NANOS) {
            return;
        }
        retriedNanos = System.nanoTime();
        try {
            writer.execute(() -> {
                if (failure.isPresent()) {
                    var unused = write(out, line(Caller.NODE, null, "audit log resumed", true));
                }
            });
        } catch (RejectedExecutionException e) {
            LOG.debug("Other lines wait, and will show whether the file can be written");
        }
    }

    /** {@return the problem if the last line could not be written, or the present one takes seconds} */
    public Optional<Trouble> trouble() {
        OptionalLong since = writingSinceNanos;
        long waitedNanos = since.isEmpty() ? 0 : System.nanoTime() - since.getAsLong();
        Optional<String> why = waitedNanos < STALLED_NANOS
                ? failure
                : Optional.of(
                        "its disk has accepted no line for " + TimeUnit.NANOSECONDS.toSeconds(waitedNanos) + " s");
        return why.map(it -> new Trouble(Trouble.Kind.AUDIT_FAILED, "the audit log is not written: " + it));
    }

    /** {@return how many lines were not written since the start} */
    public long lostLines() {
        return lostLines.get();
    }

    private static String shown(Message request) {
        try {
            String text = REQUESTS.print(OwnerPrivacy.hide(request, null));
            return text.length() <= MAX_REQUEST_CHARS ? text : text.substring(0, MAX_REQUEST_CHARS) + "…";
        } catch (InvalidProtocolBufferException e) {
            return "";
        }
    }

    /** Writes the remaining lines and closes the file. */
    @Override
    public void close() {
        writer.shutdown();
        AuditFile opened = file;
        try {
            // If the disk is stalled, closing the file would wait for it too.
            if (writer.awaitTermination(CLOSE_SECONDS, TimeUnit.SECONDS) && opened != null) {
                opened.close();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
