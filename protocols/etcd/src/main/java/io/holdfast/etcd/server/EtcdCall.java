package io.holdfast.etcd.server;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import io.holdfast.core.model.Bytes;
import io.holdfast.etcd.keyspace.EtcdCode;
import io.holdfast.etcd.keyspace.EtcdError;
import io.holdfast.etcd.keyspace.EtcdKeyspace;
import io.holdfast.etcd.keyspace.KeyRange;
import io.holdfast.etcd.v1.EmptyResponse;
import io.holdfast.etcd.v1.EtcdCommand;
import io.holdfast.etcd.v1.EtcdReply;
import io.holdfast.etcd.v1.RequestOp;
import io.holdfast.etcd.v1.Sender;
import io.holdfast.etcd.v1.TxnRequest;
import io.holdfast.port.NodeMemory.Ceiling;
import io.holdfast.port.NodeMemory.Counted;
import io.holdfast.port.PortCaller;
import io.holdfast.port.PortClient;
import io.holdfast.port.PortCluster;
import io.holdfast.port.RequestClass;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One call of a method, by gRPC or by JSON: passes its requests to a handler, and lets that submit commands and send
 * responses. Counts all its memory for the connection. Used only by the thread of the connection.
 */
final class EtcdCall {
    /** The way to the client. */
    interface Transport {
        /** Sends an encoded response. */
        void send(ByteString response);

        /** Ends the call, with an error unless that is null. */
        void end(@Nullable EtcdError error);

        /** {@return whether the client has read most of the responses} */
        boolean isWritable();

        /** {@return the memory of the stream that carries the call, which the connection has counted} */
        default int streamBytes() {
            return 0;
        }
    }

    /** Serves one call. It can end the call by throwing {@link EtcdError.Thrown}. */
    interface Handler {
        void onRequest(Message request);

        /** Reports that the client sends no more requests. */
        default void onRequestsEnded() {}

        /** {@return whether a command is under way whose reply the client should get before the node stops} */
        default boolean awaitsReply() {
            return false;
        }
    }

    /** The memory of a call, and of a command or response on its way, without the message. */
    private static final int CALL_BYTES = 1024;

    static final int MESSAGE_BYTES = 256;

    private static final int ITEM_BYTES = 128;

    /** The pause before a refused command is repeated. The limit of requests starts again each second. */
    private static final int RETRY_MILLIS = 250;

    private static final int STOP_POLL_MILLIS = 5;

    /** Clients repeat a call at another node after this error of etcd. */
    static final EtcdError STOPPED = new EtcdError(EtcdCode.UNAVAILABLE, "etcdserver: server stopped");

    static final EtcdError DEADLINE_EXCEEDED = new EtcdError(EtcdCode.DEADLINE_EXCEEDED, "context deadline exceeded");

    /** etcd clients send a token without this scheme, and clients of the HTTP API with it. */
    private static final String BEARER = "Bearer ";

    private final EtcdConnection connection;
    private final EtcdMethod method;
    private final Transport transport;
    private final String token;
    private final boolean requiresLeader;
    private final Handler handler;
    private final List<Runnable> afterClose = new ArrayList<>(0);

    private long countedBytes;
    private long lastingBytes;
    private boolean isLasting;
    private int bufferedBytes;
    private @Nullable Future<?> timeout;
    private boolean hasRequest;
    private boolean isClosed;

    /**
     * Starts a call.
     *
     * @param token the access token; empty if there is none
     * @param requiresLeader whether the call must fail while the node has no leader
     */
    EtcdCall(EtcdConnection connection, EtcdMethod method, Transport transport, String token, boolean requiresLeader) {
        this.connection = connection;
        this.method = method;
        this.transport = transport;
        this.token = token.startsWith(BEARER) ? token.substring(BEARER.length()) : token;
        this.requiresLeader = requiresLeader;
        this.handler = method.handler().apply(this);
        count(CALL_BYTES + token.length());
    }

    // ---- for the transport

    /**
     * Refuses the call at once if it cannot succeed, before its requests are read.
     *
     * @param grpcTimeout the header {@code grpc-timeout}; empty if there is none
     */
    void start(String grpcTimeout) {
        guarded(() -> {
            if (!grpcTimeout.isEmpty()) {
                // The client cancels the call too, but not if it is frozen or its connection is dead.
                Future<?> deadline = after(GrpcTimeout.millis(grpcTimeout), () -> fail(DEADLINE_EXCEEDED));
                whenClosed(() -> deadline.cancel(false));
            }
            if (requiresLeader && connection.node().cluster().leaderId().isEmpty()) {
                throw EtcdError.NO_LEADER.exception();
            }
            if (method.needsCredentials()) {
                caller();
            }
            if (method.streamsResponses()) {
                makeLasting();
                endIfNodeCannotServe();
            }
        });
    }

    EtcdMethod method() {
        return method;
    }

    /** Refuses a request that cannot fit into a log entry. */
    void checkSize(long requestBytes) {
        if (requestBytes > connection.node().maxCommandBytes()) {
            connection.limits().tooLarge();
            throw EtcdError.TOO_LARGE.exception();
        }
    }

    void onRequest(Message request) {
        boolean isExpected = !hasRequest || method.streamsRequests();
        hasRequest = true;
        stopTimeout();
        if (isExpected && !isClosed) {
            connection.limits().activity().request();
            handler.onRequest(request);
        }
    }

    /** Reports how much of the next request has arrived. The rest must follow in time. */
    void onBuffered(int bytes) {
        count(bytes - bufferedBytes);
        bufferedBytes = bytes;
        if (timeout == null && !isClosed && (bytes > 0 || (!hasRequest && !method.streamsRequests()))) {
            timeout = after(TimeUnit.SECONDS.toMillis(ProtocolDetector.TIMEOUT_SECONDS), () -> {
                connection.limits().tooSlow();
                fail(EtcdError.own(
                        EtcdCode.INVALID_ARGUMENT,
                        "the request did not arrive within " + ProtocolDetector.TIMEOUT_SECONDS + " s"));
            });
        }
    }

    private void stopTimeout() {
        if (timeout != null) {
            timeout.cancel(false);
            timeout = null;
        }
    }

    void onRequestsEnded() {
        if (!hasRequest && !method.streamsRequests()) {
            throw EtcdError.own(EtcdCode.INVALID_ARGUMENT, "the call has no request")
                    .exception();
        }
        handler.onRequestsEnded();
    }

    void onWritable() {
        connection.watches().resume(this);
    }

    /** Frees what the call holds, because it has ended or its client has gone. */
    void close() {
        if (!isClosed) {
            countLasting(-lastingBytes);
            count(-countedBytes);
            isClosed = true;
            stopTimeout();
            afterClose.forEach(Runnable::run);
        }
    }

    /** Runs a step of the call, and ends the call if the step fails. */
    void guarded(Runnable step) {
        try {
            step.run();
        } catch (EtcdError.Thrown e) {
            fail(e.error());
        } catch (RuntimeException e) {
            fail(EtcdError.own(EtcdCode.INTERNAL, "internal error: " + e));
        }
    }

    // ---- for the handler

    EtcdConnection connection() {
        return connection;
    }

    boolean isClosed() {
        return isClosed;
    }

    boolean isWritable() {
        return transport.isWritable();
    }

    /** {@return whether watches can continue} A call with one response is not told when its client has read. */
    boolean canSend() {
        return !method.streamsResponses() || isWritable();
    }

    void whenClosed(Runnable cleanup) {
        afterClose.add(cleanup);
    }

    /** Counts memory until the call is closed; a negative number frees it earlier. */
    void count(long bytes) {
        if (!isClosed) {
            countedBytes += bytes;
            connection.limits().add(bytes);
        }
    }

    /** Like {@link #count}, for memory that stays while the call waits. */
    void countLasting(long bytes) {
        if (!isClosed) {
            lastingBytes += bytes;
            connection.limits().buffers().addLasting(bytes);
        }
    }

    /** Counts the call and its stream as lasting memory from now on, because it stays open. */
    void makeLasting() {
        long bytes = ownPassingBytes();
        isLasting = true;
        count(-bytes);
        countLasting(bytes);
    }

    private long ownPassingBytes() {
        return isLasting ? 0 : CALL_BYTES + token.length() + transport.streamBytes();
    }

    /**
     * Makes room for the call to wait with this much further memory, or else throws {@link EtcdError.Thrown}. Libraries
     * repeat a call only after the code {@code UNAVAILABLE}.
     */
    void makeRoomToWait(long bytes) {
        Optional<Ceiling> exceeded = connection.limits().buffers().makeRoom(ownPassingBytes() + bytes);
        if (exceeded.isPresent()) {
            connection.recordUnsupported(
                    "a watch or waiter above " + exceeded.get().name());
            throw EtcdError.own(EtcdCode.UNAVAILABLE, exceeded.get().refusal()).exception();
        }
    }

    /** Runs a step later, unless the call is closed by then. */
    Future<?> after(long millis, Runnable step) {
        return connection.thread().schedule(() -> runIfOpen(step), millis, TimeUnit.MILLISECONDS);
    }

    /** Repeats a step until the call is closed. */
    void every(long seconds, Runnable step) {
        if (!isClosed) {
            Future<?> task = connection
                    .thread()
                    .scheduleWithFixedDelay(() -> runIfOpen(step), seconds, seconds, TimeUnit.SECONDS);
            whenClosed(() -> task.cancel(false));
        }
    }

    void runIfOpen(Runnable step) {
        if (!isClosed) {
            guarded(step);
        }
    }

    /** For a call that lasts long: ends it if the node stops, or if it requires a leader and there is no majority. */
    void endIfNodeCannotServe() {
        whenClosed(connection.whenStopping(this::endBecauseOfStop));
        if (requiresLeader) {
            every(1, () -> {
                if (!connection.node().cluster().isServing()) {
                    fail(EtcdError.NO_LEADER);
                }
            });
        }
    }

    private void endBecauseOfStop() {
        var unused = after(STOP_POLL_MILLIS, () -> {
            if (handler.awaitsReply()) {
                endBecauseOfStop();
            } else {
                fail(STOPPED);
            }
        });
    }

    /** {@return the caller with its current permissions} Throws {@link EtcdError.Thrown} if it has none. */
    PortCaller caller() {
        return client().caller().orElseThrow(EtcdError.INVALID_TOKEN::exception);
    }

    /** {@return whether the call has no token, and its connection has no permissions without one} */
    boolean isAnonymous() {
        return token.isEmpty() && !connection.hasCaller();
    }

    private PortClient client() {
        return connection.clientFor(token, method.name(), RequestClass.OTHER);
    }

    /** {@return whether the caller can read all keys of a range} If not, writes the refusal to the audit log. */
    boolean checkRead(KeyRange range) {
        PortCaller caller = caller();
        boolean canRead = caller.isAdministrator()
                || caller.readable().stream()
                        .anyMatch(prefix ->
                                KeyRange.prefix(Bytes.encodeUtf8(prefix)).contains(range));
        if (!canRead) {
            client().auditRefusal(Optional.of(caller), method.name(), Map.of());
        }
        return canRead;
    }

    /** Submits a command, and answers the call with its reply. */
    void answerWith(EtcdCommand.Builder command) {
        submit(command, reply -> answer(reply.getRevision(), reply.getResponse()));
    }

    /** Submits a command, and ends the call if it fails. */
    void submit(EtcdCommand.Builder command, Consumer<EtcdReply> onReply) {
        submit(command, onReply, this::fail);
    }

    /** Submits a command of a call that lasts long, and repeats it while it is refused because of load. */
    void submitUntilAccepted(EtcdCommand.Builder command, Consumer<EtcdReply> onReply) {
        submitUntilAccepted(command, onReply, this::fail);
    }

    void submitUntilAccepted(EtcdCommand.Builder command, Consumer<EtcdReply> onReply, Consumer<EtcdError> onError) {
        submit(command, onReply, repeating(() -> submitUntilAccepted(command, onReply, onError), onError));
    }

    /** Like {@link #submitUntilAccepted}, but also a query gets a log entry. */
    void logUntilAccepted(EtcdCommand.Builder command, Consumer<EtcdReply> onReply) {
        execute(command.build(), Source.LOG, onReply, repeating(() -> logUntilAccepted(command, onReply), this::fail));
    }

    private Consumer<EtcdError> repeating(Runnable attempt, Consumer<EtcdError> onOtherError) {
        return error -> {
            if (isCausedByLoad(error)) {
                var unused = after(RETRY_MILLIS, attempt);
            } else {
                onOtherError.accept(error);
            }
        };
    }

    /** {@return whether the limit of requests or an overloaded leader has refused a command} */
    boolean isCausedByLoad(EtcdError error) {
        PortCluster cluster = connection.node().cluster();
        return error.equals(EtcdError.TOO_MANY_REQUESTS)
                || error.equals(EtcdError.OVERLOADED)
                || (error.equals(EtcdError.NO_LEADER) && cluster.leaderId().isPresent() && cluster.isServing());
    }

    /**
     * Submits a command, or answers it as a linearizable read if it needs no log entry. Exactly one of the two
     * functions is called, also if the call is closed by then.
     */
    void submit(EtcdCommand.Builder command, Consumer<EtcdReply> onReply, Consumer<EtcdError> onError) {
        EtcdCommand built = command.build();
        execute(built, EtcdKeyspace.isQuery(built) ? Source.CURRENT_STATE : Source.LOG, onReply, onError);
    }

    /** Answers a query from the state of this node, which can be out of date. */
    void readHere(EtcdCommand.Builder query, Consumer<EtcdReply> onReply, Consumer<EtcdError> onError) {
        execute(query.build(), Source.ANY_STATE, onReply, onError);
    }

    /** Where a reply comes from. */
    private enum Source {
        LOG,
        CURRENT_STATE,
        ANY_STATE
    }

    private void execute(EtcdCommand built, Source source, Consumer<EtcdReply> onReply, Consumer<EtcdError> onError) {
        RequestClass requestClass = built.hasKeepAlive() ? RequestClass.RENEWAL : RequestClass.OTHER;
        PortClient client = connection.clientFor(token, method.name(), requestClass);
        // The functions below must not refer to the command itself, so that it is dropped with its connection.
        Counted<EtcdCommand> kept = connection
                .limits()
                .buffers()
                .hold(built, MESSAGE_BYTES + 2L * built.getSerializedSize() + bytesOfItems(built.getTxn()));
        CompletableFuture<Bytes> answer = new CompletableFuture<>();
        var unused = answer.thenApply(reply -> connection.limits().buffers().offer(reply, reply.length()))
                .whenCompleteAsync(
                        (counted, unknown) -> guarded(() -> {
                            Optional<EtcdCommand> command = kept.take();
                            if (unknown != null) {
                                connection.discard(client);
                                onError.accept(EtcdError.TIMED_OUT);
                                return;
                            }
                            Consumer<EtcdError> onRefusal = error -> {
                                if (source == Source.CURRENT_STATE
                                        && error.equals(EtcdError.NEEDS_ENTRY)
                                        && command.isPresent()) {
                                    execute(command.get(), Source.LOG, onReply, onError);
                                } else {
                                    onError.accept(error);
                                }
                            };
                            // If a large reply was refused, the outcome is unknown for the client.
                            counted.take()
                                    .ifPresentOrElse(
                                            encoded -> onReply(client, reply(encoded), onReply, onRefusal),
                                            () -> onError.accept(EtcdError.TIMED_OUT));
                        }),
                        task -> connection.limits().send(connection.thread(), bytesOf(answer), task));
        if (source == Source.LOG) {
            client.submit(caller -> encode(built, caller), requestClass, answer);
        } else {
            client.read(caller -> encode(built, caller), source == Source.CURRENT_STATE, RequestClass.OTHER, answer);
        }
    }

    private static int bytesOf(CompletableFuture<Bytes> answer) {
        return answer.state() == Future.State.SUCCESS ? answer.resultNow().length() : 0;
    }

    /** {@return the heap for the comparisons and operations of a txn} It can be thirty times their encoding. */
    static long bytesOfItems(TxnRequest txn) {
        long bytes = (long) ITEM_BYTES * txn.getCompareCount();
        for (List<RequestOp> branch : List.of(txn.getSuccessList(), txn.getFailureList())) {
            for (RequestOp operation : branch) {
                bytes += ITEM_BYTES + (operation.hasRequestTxn() ? bytesOfItems(operation.getRequestTxn()) : 0);
            }
        }
        return bytes;
    }

    private void onReply(PortClient client, EtcdReply reply, Consumer<EtcdReply> onReply, Consumer<EtcdError> onError) {
        if (reply.getCode() == 0) {
            onReply.accept(reply);
            return;
        }
        EtcdError error = new EtcdError(EtcdCode.of(reply.getCode()), reply.getError());
        if (error.equals(EtcdError.DENIED)) {
            client.auditRefusal(client.caller(), method.name(), Map.of());
        } else if (error.equals(EtcdError.TOO_LARGE)) {
            connection.limits().tooLarge();
        }
        onError.accept(error);
    }

    private static Bytes encode(EtcdCommand command, PortCaller caller) {
        if (caller.isAdministrator() && caller.name().isEmpty()) {
            return Bytes.of(command.toByteArray());
        }
        Sender.Builder sender = Sender.newBuilder()
                .setName(caller.name())
                .setPrincipal(caller.principal())
                .setIsAdministrator(caller.isAdministrator());
        if (!caller.isAdministrator()) {
            sender.setAreIdsBound(caller.areIdsBound());
            caller.readable().forEach(prefix -> sender.addReadable(ByteString.copyFromUtf8(prefix)));
            caller.writable().forEach(prefix -> sender.addWritable(ByteString.copyFromUtf8(prefix)));
        }
        return Bytes.of(command.toBuilder().setSender(sender).build().toByteArray());
    }

    static EtcdReply reply(Bytes encoded) {
        return parse(EtcdReply.parser(), KeyRange.bytes(encoded.latin1()));
    }

    /** Parses what the keyspace or the port has encoded. */
    static <M> M parse(Parser<M> parser, ByteString encoded) {
        try {
            return parser.parseFrom(encoded);
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException("a reply is damaged", e);
        }
    }

    /** Sends a response, which has no header yet. Encoded messages can be joined, and the header is always field 1. */
    void send(long revision, ByteString response) {
        if (!isClosed) {
            transport.send(EmptyResponse.newBuilder()
                    .setHeader(connection.cluster().header(revision))
                    .build()
                    .toByteString()
                    .concat(response));
        }
    }

    /** Sends a response of a service that is not etcd's own. */
    void sendWithoutHeader(Message response) {
        if (!isClosed) {
            transport.send(response.toByteString());
        }
    }

    /** Sends the last response. */
    void answer(long revision, ByteString response) {
        send(revision, response);
        end(null);
    }

    void fail(EtcdError error) {
        if (error.equals(EtcdError.NO_LEADER) && method.streamsResponses() && !requiresLeader) {
            end(EtcdError.TIMED_OUT); // the Go client resumes its watches after this error, but not after "no leader"
            return;
        }
        // etcd's Lock and Election services pass this error on without its code.
        boolean losesCode =
                error.equals(EtcdError.LEASE_NOT_FOUND) && !method.path().startsWith("/etcdserverpb.");
        end(losesCode ? new EtcdError(EtcdCode.UNKNOWN, error.text()) : error);
    }

    void end(@Nullable EtcdError error) {
        if (!isClosed) {
            if (error != null) {
                if (!hasRequest) {
                    connection.limits().activity().request(); // it was refused before it was read
                }
                connection.limits().activity().error();
                if (error.text().contains(EtcdError.NO_GATE)) {
                    connection.recordUnsupported("a put of an unknown recipe for a lock that another protocol uses");
                }
            }
            close();
            transport.end(error);
        }
    }
}
