package io.holdfast.server.access;

import com.fasterxml.jackson.core.JsonProcessingException;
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
import io.holdfast.v1.ErrorReason;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.net.SocketAddress;
import java.nio.file.Path;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.logging.FileHandler;
import java.util.logging.Formatter;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import org.jspecify.annotations.Nullable;

/**
 * Writes a line of JSON for each administrative request, forced release and refusal. Each node records the requests
 * that it received from clients. Thread safe.
 *
 * <p>A thread of its own writes the lines. If the disk is too slow for them, some are lost, and the next line says how
 * many.
 */
public final class AuditLog implements AutoCloseable {
    /** Records nothing. */
    public static final AuditLog NONE = new AuditLog(Optional.empty());

    private static final int MAX_WAITING = 10_000;
    private static final int MAX_REQUEST_CHARS = 4_096;
    private static final long CLOSE_SECONDS = 2;
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final JsonFormat.Printer REQUESTS = JsonFormat.printer().omittingInsignificantWhitespace();

    private final Optional<ServerConfig> config;
    private final AtomicLong lost = new AtomicLong();
    private final ThreadPoolExecutor writer = new ThreadPoolExecutor(
            0,
            1,
            1,
            TimeUnit.SECONDS,
            new ArrayBlockingQueue<>(MAX_WAITING),
            new DefaultThreadFactory("holdfast-audit", true));

    private volatile @Nullable FileHandler file;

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
        Path path = config.get().get(ConfigKeys.AUDIT_FILE).orElseThrow();
        try {
            FileHandler opened = new FileHandler(
                    path.toString().replace("%", "%%") + ".%g",
                    config.get().get(ConfigKeys.AUDIT_MAX_BYTES).intValue(),
                    config.get().get(ConfigKeys.AUDIT_KEEP),
                    true);
            opened.setEncoding("UTF-8");
            opened.setFormatter(new Formatter() {
                @Override
                public String format(LogRecord line) {
                    return line.getMessage() + "\n";
                }
            });
            file = opened;
        } catch (IOException e) {
            throw new IOException("audit.file: cannot write " + path + ": " + e.getMessage(), e);
        }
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
        FileHandler out = file;
        if (out == null) {
            return;
        }
        Map<String, Object> line = new LinkedHashMap<>();
        line.put("time", Instant.now().toString());
        line.put("node", config.map(ServerConfig::node).orElse(""));
        line.put("principal", caller.name());
        line.put("address", address == null ? "" : address.toString().replaceFirst("^.*/", ""));
        line.put("action", action);
        line.put("done", isDone);
        line.putAll(details);
        try {
            writer.execute(() -> write(out, line));
        } catch (RejectedExecutionException e) {
            lost.incrementAndGet();
        }
    }

    private void write(FileHandler out, Map<String, Object> line) {
        long missing = lost.getAndSet(0);
        if (missing > 0) {
            line.put("lostBefore", missing);
        }
        try {
            out.publish(new LogRecord(Level.INFO, JSON.writeValueAsString(line)));
        } catch (JsonProcessingException e) {
            throw new IllegalStateException("texts and numbers are always valid JSON", e);
        }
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
        try {
            boolean unused = writer.awaitTermination(CLOSE_SECONDS, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        FileHandler opened = file;
        if (opened != null) {
            opened.close();
        }
    }
}
