package io.holdfast.zookeeper.server;

import io.holdfast.core.keyspace.NamePrefixes;
import io.holdfast.core.model.Bytes;
import io.holdfast.port.PortCaller;
import io.holdfast.port.PortClient;
import io.holdfast.port.RequestClass;
import io.holdfast.zookeeper.protocol.JuteReader;
import io.holdfast.zookeeper.protocol.JuteWriter;
import io.holdfast.zookeeper.protocol.KeeperError;
import io.holdfast.zookeeper.protocol.KeeperRequest;
import io.holdfast.zookeeper.protocol.OpCode;
import io.holdfast.zookeeper.tree.PathAccess;
import io.holdfast.zookeeper.tree.SessionStep;
import io.holdfast.zookeeper.tree.TreeCommand;
import io.holdfast.zookeeper.tree.TreeReply;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Submits the requests of one connection after its handshake, and answers them in their order.
 *
 * <p>A read is answered outside the log when the earlier commands of the connection are answered. Each other request
 * except a ping is one numbered command, and the tree refuses a gap in the numbers. If a command is refused or its
 * outcome is unknown, no later one has an effect, and the connection is closed. A request that concerns only the
 * connection is sent as a ping, and handled at the place of that command in the log.
 *
 * <p>A command does not wait for earlier reads, but they must not see its effect. So each read that has no reply yet is
 * copied into the log before the command, and the first of its two replies counts. Replies arrive in log order, so the
 * reply from outside the log comes first only if the copy, and with it the command, was not applied yet.
 *
 * <p>The thread of the connection calls its methods. Replies are handled on the thread that delivers messages.
 */
final class SessionRequests {
    /** The connection stops reading at this many requests without a reply, or at this many bytes of them. */
    static final int MAX_PENDING = 1_000;

    private static final int MAX_PENDING_BYTES = 512 << 10;

    /** What a request without a reply needs besides its bytes. */
    private static final int PENDING_BYTES = 400;

    /** What a command contains besides the request and the permissions. */
    private static final int COMMAND_BYTES = 64;

    /** ZooKeeper's schemes for credentials. Another text can be a secret in the wrong place. */
    private static final Set<String> SCHEMES = Set.of("digest", "sasl", "x509", "auth", "world");

    private static final int PING_XID = -2;
    private static final int MAX_AUDITED_CHARS = 256;
    private static final String PING = new JuteWriter().addInt(OpCode.PING).toString();
    private static final String NULL_TOKEN = new JuteWriter().addInt(-1).toString();

    private final KeeperConnections port;
    private final PortClient client;
    private final FrameOutput output;
    private final ConnectionWatches watches;
    private final long session;
    private final long connection;
    private final boolean isResumed;
    private final Runnable readMore;

    // Only the thread of the connection uses these.
    private final ReadRenewals readRenewals;
    private long submitted;
    private long commands;

    /** The value of {@link #submitted} after the last command. */
    private long afterLastCommand;

    private @Nullable Sender ofLastCommand;

    /** The reads outside the log that wait for earlier commands. */
    private final Deque<OutsideRead> unstarted = new ArrayDeque<>(0);

    private int pings;
    private boolean isRenewing;
    private boolean hasLoggedIn;
    private boolean canHoldLocks;
    private @Nullable Sender sender;

    /** No request is read before this many commands are answered. */
    private long pausedUntil;

    // Only the thread that delivers messages writes these.
    private final AtomicLong answered = new AtomicLong();
    private long firstFailed = Long.MAX_VALUE;
    private volatile long lastZxid;

    /** The reads outside the log since the last command. A reply removes its read. */
    private final Queue<OutsideRead> uncopied = new ConcurrentLinkedQueue<>();

    private final AtomicLong pendingBytes = new AtomicLong();
    private final AtomicBoolean isReadingStopped = new AtomicBoolean();
    private final AtomicBoolean hasUnstartedReads = new AtomicBoolean();

    private record Sender(PortCaller caller, PathAccess access) {}

    private record Pending(
            long number,
            int xid,
            KeeperRequest request,
            Sender sender,
            long arrivedNanos,
            int bytes,
            AtomicBoolean hasReply) {}

    /** A read outside the log. It starts when {@code after} requests are answered. */
    private static final class OutsideRead {
        final Pending pending;
        final String stored;
        final long after;
        boolean isStarted;
        boolean isCopied;

        OutsideRead(Pending pending, String stored, long after) {
            this.pending = pending;
            this.stored = stored;
            this.after = after;
        }

        RequestClass classOfNextAttempt() {
            return isStarted || isCopied ? RequestClass.COUNTED : RequestClass.OTHER;
        }
    }

    /**
     * Starts after a handshake.
     *
     * @param connection the number that the handshake has given to the connection
     * @param readMore continues to read requests, if {@link #hasRoom} allows it
     */
    SessionRequests(
            KeeperConnections port,
            PortClient client,
            FrameOutput output,
            ConnectRequest handshake,
            long connection,
            Runnable readMore) {
        this.port = port;
        this.client = client;
        this.output = output;
        this.watches = new ConnectionWatches(handshake.session(), port.watches, output, client.limits());
        this.session = handshake.session();
        client.limits().activity().recordLease(session);
        this.readRenewals = new ReadRenewals(port, output, session, connection);
        this.connection = connection;
        this.readMore = readMore;
        this.isResumed = !handshake.isNewSession();
        this.canHoldLocks = isResumed;
        this.lastZxid = handshake.seenZxid();
    }

    /** {@return whether the next request can be read} If not, a later reply continues the reading. */
    boolean hasRoom() {
        isReadingStopped.set(true); // before the check, so that a reply that arrives now sees it
        long pending = submitted - answered.get();
        boolean hasRoom = submitted - pending >= pausedUntil
                && pending + pings < MAX_PENDING
                && pendingBytes.get() < MAX_PENDING_BYTES
                && (pending == 0 || !client.limits().exceedsFairShare());
        if (hasRoom) {
            isReadingStopped.set(false);
        }
        return hasRoom;
    }

    /** Handles a frame. Throws {@link IllegalArgumentException} if it has no xid. */
    void receive(String frame) {
        client.limits().activity().request();
        JuteReader in = new JuteReader(frame);
        int xid = in.readInt();
        KeeperRequest request = KeeperRequest.read(in);
        if (request instanceof KeeperRequest.Unsupported it && it.opCode() == OpCode.SASL) {
            refuseSasl(xid);
            return;
        }
        if (request instanceof KeeperRequest.Auth auth) {
            if (auth.scheme().equals("ip")) {
                output.sendReply(xid, 0, KeeperError.OK, ""); // as in ZooKeeper, it changes nothing
                return;
            }
            // The Java client stops for good at AuthFailed, and Curator then never reports that its locks are lost. A
            // client that can hold locks therefore continues with the permissions that it has, or is disconnected.
            if (!logIn(auth) && !canHoldLocks) {
                client.limits().activity().error();
                output.sendReply(xid, 0, KeeperError.AUTH_FAILED, "");
                output.end();
                return;
            }
        }
        Sender from = currentSender();
        if (from == null) {
            refuseWithoutCredentials(xid, request);
        } else if (request instanceof KeeperRequest.Ping) {
            client.limits().activity().recordRenewal();
            if (commands == 0 && canHoldLocks && !from.caller.name().isEmpty()) {
                // Only a command moves a principal's session to this connection. A client with a certificate sends no
                // auth packet, and a holder can have nothing else to send.
                submit(xid, request, PING, from, frame.length());
            } else {
                pings++;
                renew();
            }
        } else if (!(request instanceof KeeperRequest.OnTree)) {
            submit(xid, request, PING, from, frame.length());
        } else if (frame.length() > port.settings.maxRequestBytes()
                || frame.length() + from.access.size() + COMMAND_BYTES > port.node.maxCommandBytes()) {
            client.limits().tooLarge();
            client.limits().activity().recordUnsupported("a request above zookeeper.max-request-bytes");
            submit(xid, new KeeperRequest.Invalid(KeeperError.BAD_ARGUMENTS), PING, from, 0);
        } else {
            submit(xid, request, frame.substring(Integer.BYTES), from, frame.length());
        }
    }

    /**
     * Answers as ZooKeeper does after a failed login. The Java client ignores the error, and reports AuthFailed only
     * for a null token. A resumed session can hold locks, so it is only disconnected.
     */
    private void refuseSasl(int xid) {
        client.limits().activity().error();
        client.limits().activity().recordUnsupported(UnsupportedOperations.nameOf(OpCode.SASL));
        if (!isResumed) {
            output.sendReply(xid, 0, KeeperError.AUTH_FAILED, NULL_TOKEN);
        }
        output.end();
    }

    /** The credentials are {@code principal:token}. A cluster without access tokens accepts any, like ZooKeeper. */
    private boolean logIn(KeeperRequest.Auth auth) {
        String[] parts = Bytes.decodeUtf8(auth.credentials()).split(":", 2);
        String user = parts.length == 2 ? parts[0] : "";
        Optional<String> principal = Optional.of(user).filter(it -> !it.isEmpty() && !it.equals("default"));
        if (auth.scheme().equals("digest") && (client.login(principal, parts[parts.length - 1]) || client.isOpen())) {
            return true;
        }
        if (!auth.scheme().equals("digest")) {
            client.limits().activity().recordUnsupported("credentials of another scheme than digest");
        }
        String scheme = SCHEMES.contains(auth.scheme()) ? auth.scheme() : PortClient.UNKNOWN;
        client.auditRefusal(Optional.empty(), "auth", Map.of("scheme", scheme, "user", client.auditedUser(user)));
        return false;
    }

    private static String shortened(String text) {
        return text.substring(0, Math.min(text.length(), MAX_AUDITED_CHARS));
    }

    /** {@return the caller; null if it has no valid credentials, or may no longer read what it watches} */
    private @Nullable Sender currentSender() {
        PortCaller caller = client.caller().orElse(null);
        if (caller == null) {
            return null;
        }
        if (sender == null || !sender.caller.equals(caller)) {
            // The tree refuses another principal, unless the session had none.
            if (sender != null
                    && (sender.caller.name().isEmpty() || sender.caller.name().equals(caller.name()))
                    && !caller.readable().containsAll(sender.caller.readable())) {
                return null;
            }
            sender = new Sender(caller, accessOf(caller));
        }
        return sender;
    }

    private static PathAccess accessOf(PortCaller caller) {
        return new PathAccess(
                Bytes.encodeUtf8(caller.name()),
                Bytes.encodeUtf8(caller.principal()),
                caller.isAdministrator(),
                caller.isAdministrator() ? List.of() : NamePrefixes.encode(caller.readable()),
                caller.isAdministrator() ? List.of() : NamePrefixes.encode(caller.writable()));
    }

    /** Such a request does not renew the session, so a client that can hold locks must not get a reply. */
    private void refuseWithoutCredentials(int xid, KeeperRequest request) {
        client.limits().activity().error();
        if (client.caller().isEmpty()) {
            client.auditRefusal(Optional.empty(), action(request), details(request));
        }
        if (canHoldLocks || request instanceof KeeperRequest.Ping) {
            output.end();
        } else {
            output.sendReply(xid, 0, KeeperError.NO_AUTH, "");
        }
    }

    /** {@return whether the credentials of the client are valid, and it may still read what it watches} */
    boolean hasPermissions() {
        return currentSender() != null;
    }

    /** Renews the session without a ping, if the client still has its permissions. */
    void keepSession() {
        if (hasPermissions()) {
            renew();
        }
    }

    /** Renews the session together with others, and then answers the pings that have arrived until now. */
    private void renew() {
        if (isRenewing) {
            return;
        }
        isRenewing = true;
        int covered = pings;
        long arrivedNanos = port.nanoTime.getAsLong();
        port.batches.add(
                waitedMillis -> new SessionStep.Renewal(session, connection, waitedMillis),
                result -> output.later(() -> renewed(result, covered, arrivedNanos)));
    }

    private void renewed(SessionStep.Result result, int covered, long arrivedNanos) {
        if (!result.isLive()) {
            output.end();
            return;
        }
        output.renewed(arrivedNanos);
        for (int i = 0; i < covered; i++) {
            output.sendReply(PING_XID, lastZxid, KeeperError.OK, "");
        }
        pings -= covered;
        isRenewing = false;
        if (pings > 0) {
            renew();
        } else if (covered > 0 && output.isNearlyHeldBack() && !output.isEnded()) {
            // The reply to a slow ping waits for a newer renewal. Renew only once, because the client can be dead.
            keepSession();
        }
        readMore.run();
    }

    private void submit(int xid, KeeperRequest request, String stored, Sender from, int frameBytes) {
        // The bytes exist as a frame, as a request and as a command.
        int bytes = PENDING_BYTES + 3 * frameBytes;
        Pending pending =
                new Pending(submitted++, xid, request, from, port.nanoTime.getAsLong(), bytes, new AtomicBoolean());
        pendingBytes.addAndGet(bytes);
        client.limits().add(bytes);
        canHoldLocks = true;
        if (request instanceof KeeperRequest.Read && canReadOutsideLog(from)) {
            readRenewals.onRead(pending.arrivedNanos);
            OutsideRead read = new OutsideRead(pending, stored, afterLastCommand);
            uncopied.add(read);
            unstarted.add(read);
            startReads();
            return;
        }
        afterLastCommand = submitted;
        ofLastCommand = from;
        boolean isLogin = request instanceof KeeperRequest.Auth || request instanceof KeeperRequest.Ping;
        if (isLogin || request instanceof KeeperRequest.CloseSession) {
            // A ping must not overtake the command that moves the session to this connection, or that ends it.
            pausedUntil = submitted;
        }
        RequestClass requestClass = isLogin && !hasLoggedIn ? RequestClass.RELEASE : RequestClass.OTHER;
        hasLoggedIn |= isLogin;
        copyReads();
        sendCommand(pending, stored, requestClass);
    }

    private boolean isLinearizable(KeeperRequest request) {
        return !port.settings.hasLocalReads()
                || (request instanceof KeeperRequest.Read it && it.opCode() == OpCode.SYNC);
    }

    private void sendCommand(Pending pending, String stored, RequestClass requestClass) {
        long number = commands++;
        client.submit(caller -> encode(pending, number, caller, stored), requestClass, replyTo(pending, true));
    }

    private CompletableFuture<Bytes> replyTo(Pending pending, boolean isInLog) {
        CompletableFuture<Bytes> reply = new CompletableFuture<>();
        var unused = reply.whenComplete((encoded, unknown) -> replied(pending, encoded, isInLog));
        return reply;
    }

    /** Puts the reads that have no reply yet into the log. */
    private void copyReads() {
        for (OutsideRead read = uncopied.poll(); read != null; read = uncopied.poll()) {
            if (!read.pending.hasReply.get()) {
                sendCommand(read.pending, read.stored, read.classOfNextAttempt());
                read.isCopied = true;
            }
        }
    }

    /** Starts the reads whose earlier commands are answered. A later reply starts the others. */
    private void startReads() {
        while (!unstarted.isEmpty()) {
            hasUnstartedReads.set(true); // before the check, so that a reply that arrives now sees it
            if (answered.get() < unstarted.element().after) {
                return;
            }
            start(unstarted.remove());
        }
        hasUnstartedReads.set(false);
    }

    private void start(OutsideRead read) {
        Pending pending = read.pending;
        // After a login, the session has the new caller only from the copy on.
        if (!pending.hasReply.get() && !(read.isCopied && !pending.sender.equals(sender))) {
            client.read(
                    caller -> encode(pending, 0, caller, read.stored),
                    isLinearizable(pending.request),
                    read.classOfNextAttempt(),
                    replyTo(pending, false));
            read.isStarted = true;
        }
    }

    /** A command binds the session to its connection and caller, and renews it at once. A read does neither. */
    private boolean canReadOutsideLog(Sender from) {
        return from.equals(ofLastCommand) && !output.isNearlyHeldBack() && port.isAfterRestore(lastZxid);
    }

    private Bytes encode(Pending pending, long number, PortCaller caller, String stored) {
        PathAccess access = caller.equals(pending.sender.caller) ? pending.sender.access : accessOf(caller);
        return new TreeCommand.OfSession(session, connection, number, access, stored).encode();
    }

    /** Receives a reply in log order. A refusal, or null for an unknown outcome, can arrive before earlier replies. */
    private void replied(Pending pending, @Nullable Bytes encoded, boolean isInLog) {
        TreeReply reply = encoded == null ? TreeReply.REFUSED : TreeReply.decode(encoded);
        if (reply.status() == TreeReply.Status.REFUSED) {
            port.node.onMessageThread(() -> handle(pending, reply, isInLog));
        } else {
            handle(pending, reply, isInLog);
        }
    }

    private void handle(Pending pending, TreeReply reply, boolean isInLog) {
        if (pending.hasReply.getAndSet(true)) {
            return;
        }
        OutsideRead oldest = uncopied.peek();
        if (oldest != null && oldest.pending.number == pending.number) {
            uncopied.remove(oldest);
        }
        boolean isNext = pending.number == answered.get();
        if (reply.status() == TreeReply.Status.EXECUTED && isNext) {
            if (isInLog) {
                output.renewed(pending.arrivedNanos);
            }
            answer(pending, reply);
            answered.incrementAndGet();
        } else {
            client.limits().activity().error();
            firstFailed = Math.min(firstFailed, pending.number);
            if (reply.status() == TreeReply.Status.OTHER_CALLER && isNext) {
                audit(pending, Map.of("message", "the session belongs to another principal"));
            }
        }
        if (answered.get() == firstFailed) {
            output.end();
        }
        release(pending);
        if (hasUnstartedReads.getAndSet(false)) {
            output.later(this::startReads);
        }
        if (isReadingStopped.getAndSet(false)) {
            output.later(readMore);
        }
        if (output.isHeldBack() && !output.isEnded()) {
            output.later(this::keepSession); // the command took long, and the client need not ping while it waits
        }
    }

    private void release(Pending pending) {
        pendingBytes.addAndGet(-pending.bytes);
        client.limits().add(-pending.bytes);
    }

    private void answer(Pending pending, TreeReply reply) {
        port.watches.settle(watches);
        int error = reply.error();
        String body = reply.body();
        switch (pending.request) {
            case KeeperRequest.Read it -> {
                error = watches.afterRead(it, error);
                body = error == reply.error() ? body : "";
            }
            case KeeperRequest.AddWatch it -> {
                error = watches.add(it, pending.sender.access);
                body = error == KeeperError.OK ? new JuteWriter().addInt(error).toString() : "";
            }
            case KeeperRequest.FindWatch it -> error = watches.find(it);
            case KeeperRequest.SetWatches it -> watches.restore(it, pending.sender.access, port.node);
            case KeeperRequest.Invalid it -> error = it.error();
            case KeeperRequest.Unsupported it -> error = it.error();
            default -> {}
        }
        if (!KeeperError.isUsual(error)) {
            client.limits().activity().error();
            UnsupportedOperations.kindOf(pending.request, error)
                    .ifPresent(client.limits().activity()::recordUnsupported);
        }
        if (reply.isDenied() || error == KeeperError.NO_AUTH) {
            audit(pending, details(pending.request));
        }
        // A client restores its watches after its credentials. Until then, it has not seen later changes.
        if (pending.request instanceof KeeperRequest.Auth || pending.request instanceof KeeperRequest.Ping) {
            output.sendReply(pending.xid, 0, error, body);
            return;
        }
        lastZxid = reply.zxid();
        output.sendReply(pending.xid, reply.zxid(), error, body);
        if (pending.request instanceof KeeperRequest.CloseSession) {
            output.end();
        }
    }

    private void audit(Pending pending, Map<String, String> details) {
        client.auditRefusal(Optional.of(pending.sender.caller), action(pending.request), details);
    }

    private static String action(KeeperRequest request) {
        return request.getClass().getSimpleName();
    }

    private static Map<String, String> details(KeeperRequest request) {
        String path = switch (request) {
            case KeeperRequest.Write it -> it.path();
            case KeeperRequest.Read it -> it.path();
            case KeeperRequest.AddWatch it -> it.path();
            default -> "";
        };
        return path.isEmpty() ? Map.of() : Map.of("path", shortened(Bytes.decodeUtf8(path)));
    }

    /** Removes the watches. The session stays. */
    void close() {
        for (OutsideRead read = unstarted.poll(); read != null; read = unstarted.poll()) {
            // A read with a copy still gets its reply.
            if (!read.isCopied && !read.pending.hasReply.getAndSet(true)) {
                release(read.pending);
            }
        }
        readRenewals.close();
        port.node.onMessageThread(watches::close);
    }
}
