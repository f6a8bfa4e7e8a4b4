package io.holdfast.redis.server;

import static io.holdfast.redis.server.ServerCommands.bulk;

import io.holdfast.core.keyspace.Budget;
import io.holdfast.door.ConnectionLimits;
import io.holdfast.redis.keyspace.CommandTable;
import io.holdfast.redis.keyspace.RedisCommand;
import io.holdfast.redis.server.ReplyQueue.PendingReply;
import io.holdfast.redis.value.CommandException;
import io.holdfast.redis.value.RedisNumbers;
import io.holdfast.redis.value.RedisReply;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.DecoderException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * One client: its protocol version, transaction and subscriptions. Only the thread of the connection uses the fields.
 */
final class ClientConnection extends SimpleChannelInboundHandler<List<String>> implements Subscriptions.Subscriber {
    /** The connection stops reading while its waiting and running commands have this many bytes. */
    private static final long MAX_COMMAND_BYTES = 512 << 10;

    /** The heap of a subscription or a watched key, without its name. */
    private static final int NAME_BYTES = 256;

    /** Stands for the revision of a key whose {@code WATCH} failed. */
    private static final long WATCH_FAILED = Long.MAX_VALUE;

    /** How often, and how many times, a subscription checks whether the node has caught up. */
    private static final int CATCH_UP_MILLIS = 50;

    private static final int CATCH_UP_CHECKS = 100;

    private static final Pattern WILDCARD = Pattern.compile("[*?\\[\\\\]");

    private static final int MAX_SUBSCRIPTIONS = 10_000;

    /** How often a waiting {@code HOLDFAST.LOCK} tries again even if nobody has released the lock, in ns. */
    private static final long RETRY_NANOS = 1_000_000_000;

    private static final Set<String> WITHOUT_PASSWORD = Set.of("auth", "hello", "quit", "reset");
    private static final Set<String> WHILE_SUBSCRIBED = Set.of(
            "subscribe",
            "psubscribe",
            "ssubscribe",
            "unsubscribe",
            "punsubscribe",
            "sunsubscribe",
            "ping",
            "quit",
            "reset");

    /**
     * Commands that change what the connection does next, with their number of words as in {@link RedisCommand#arity}.
     */
    private static final Map<String, Integer> CONNECTION_COMMANDS = Map.ofEntries(
            Map.entry("multi", 1),
            Map.entry("exec", 1),
            Map.entry("discard", 1),
            Map.entry("watch", -2),
            Map.entry("quit", -1),
            Map.entry("reset", 1),
            Map.entry("subscribe", -2),
            Map.entry("psubscribe", -2),
            Map.entry("ssubscribe", -2),
            Map.entry("unsubscribe", -1),
            Map.entry("punsubscribe", -1),
            Map.entry("sunsubscribe", -1));

    /** Commands with subcommands, which errors name too. */
    private static final Set<String> CONTAINERS = Set.of("client", "cluster", "command", "config", "script");

    /** Commands that the server itself sends for transactions. */
    private static final Set<String> INTERNAL = Set.of("holdfast.exec", "holdfast.revision");

    private static final AtomicLong LAST_ID = new AtomicLong();

    private final int maxRequestBytes;
    private final CommandSubmitter commands;
    private final Subscriptions subscriptions;
    private final long id = LAST_ID.incrementAndGet();

    /** Commands that wait because an earlier one must end first. */
    private final Deque<List<String>> inbox = new ArrayDeque<>();

    private final ReplyQueue replies;
    private final ConnectionLimits limits;

    private final Set<String> channels = new TreeSet<>();
    private final Set<String> patterns = new TreeSet<>();
    private final Map<String, Long> watched = new LinkedHashMap<>();
    private @Nullable ChannelHandlerContext context;
    private @Nullable List<List<String>> transaction;
    private boolean transactionFailed;
    private long transactionBytes;

    /** The heap of the commands in the inbox and under way, of the queued ones, and of all names that are kept. */
    private long commandBytes;

    private long queuedBytes;
    private long subscribedBytes;
    private long watchedBytes;
    private long reportedBytes;
    private int catchUpChecks;
    private int version = 2;
    private String name = "";
    private @Nullable LockWait lockWait;
    private @Nullable RedisReply protocolError;
    private boolean authenticated;
    private boolean blocked;
    private boolean running;
    private boolean isAdvanceDue;
    private boolean closing;

    ClientConnection(
            int maxRequestBytes, CommandSubmitter commands, Subscriptions subscriptions, ConnectionLimits limits) {
        this.limits = limits;
        this.replies = new ReplyQueue(limits);
        this.maxRequestBytes = maxRequestBytes;
        this.commands = commands;
        this.subscriptions = subscriptions;
        authenticated = commands.isAuthenticated();
    }

    @Override
    public void handlerAdded(ChannelHandlerContext newContext) {
        context = newContext;
    }

    private ChannelHandlerContext context() {
        return Objects.requireNonNull(context);
    }

    @Override
    protected void channelRead0(ChannelHandlerContext ignored, List<String> command) {
        if (protocolError != null) {
            return;
        }
        inbox.add(command);
        commandBytes += RequestDecoder.bytes(command);
        if (commandBytes >= MAX_COMMAND_BYTES) {
            context().channel().config().setAutoRead(false);
        }
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext ignored) {
        advance();
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext ignored) {
        advance();
    }

    @Override
    public void channelInactive(ChannelHandlerContext ignored) {
        closing = true;
        inbox.clear();
        if (lockWait != null) {
            lockWait.end();
        }
        leaveAll();
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ignored, Throwable problem) {
        if (problem instanceof DecoderException && !closing) {
            Throwable cause = problem.getCause() == null ? problem : problem.getCause();
            if (protocolError == null) {
                protocolError = new RedisReply.ErrorReply("ERR Protocol error: " + cause.getMessage());
            }
            advance();
        } else if (!closing) {
            close(); // the client has gone
        }
    }

    /** Runs waiting commands and sends known replies while that is possible, and reads on if there is room for more. */
    private void advance() {
        isAdvanceDue = false;
        do {
            runInbox();
            sendReplies();
        } while (canRun());
        long heldBytes = commandBytes + queuedBytes + subscribedBytes + watchedBytes + name.length();
        limits.add(heldBytes - reportedBytes);
        reportedBytes = heldBytes;
        boolean hasRoom = inbox.size() + replies.size() < ReplyQueue.MAX_PENDING
                && commandBytes < MAX_COMMAND_BYTES
                && (inbox.isEmpty() || !limits.isScarce());
        context()
                .channel()
                .config()
                .setAutoRead(!closing
                        && protocolError == null
                        && hasRoom
                        && context().channel().isWritable());
    }

    private void runInbox() {
        running = true;
        while (canRun()) {
            List<String> command = inbox.remove();
            commandBytes -= RequestDecoder.bytes(command);
            try {
                run(CommandTable.lowerCase(command.getFirst()), command);
            } catch (CommandException e) {
                reply(e.reply());
            }
        }
        running = false;
        // The commands before the error are answered first, unless one of them waits for a lock.
        if (protocolError != null && !closing && (inbox.isEmpty() || lockWait != null)) {
            inbox.clear();
            closeAfter(protocolError);
        }
    }

    private boolean canRun() {
        return !blocked && !closing && !inbox.isEmpty() && replies.hasRoom();
    }

    // ---- replies ----

    private void reply(RedisReply reply) {
        replies.add(reply);
    }

    private void closeAfter(RedisReply reply) {
        replies.addLast(reply);
        closing = true;
        context().channel().config().setAutoRead(false);
    }

    private void sendReplies() {
        replies.send(context(), version);
    }

    private void close() {
        var unused = context().close();
    }

    /** Submits a command on data. If its outcome is unknown, the connection is closed, as when Redis stops. */
    private void submit(List<String> command, Consumer<RedisReply> then) {
        long bytes = RequestDecoder.bytes(command);
        commandBytes += bytes;
        commands.submit(command).whenComplete((reply, problem) -> {
            // The reply counts also while it waits for the thread of the connection.
            long replyBytes = problem == null ? RedisReply.bytes(reply) : 0;
            limits.add(replyBytes);
            Runnable end = () -> {
                limits.add(-replyBytes);
                commandBytes -= bytes;
                // A closed connection must not collect the replies to its remaining commands.
                if (problem != null || !context().channel().isActive()) {
                    close();
                    return;
                }
                then.accept(reply);
                if (!running && !isAdvanceDue) { // if it is running, the command ended at once, and the caller proceeds
                    // After the other replies of the same log entry, so that one write sends all of them.
                    isAdvanceDue = true;
                    context().executor().execute(this::advance);
                }
            };
            if (context().executor().inEventLoop()) {
                end.run();
            } else {
                context().executor().execute(end);
            }
        });
    }

    private void submit(List<String> command) {
        PendingReply next = replies.reserve();
        submit(command, next::set);
    }

    // ---- commands ----

    private void run(String command, List<String> words) {
        checkWords(command, words);
        if (commands.isLoading() && !command.equals("quit")) {
            throw new CommandException(
                    "LOADING this node has not caught up with a leader since its start; try again later");
        }
        // The connection can be older than the node's knowledge that no password is needed.
        authenticated = authenticated || commands.isAuthenticated();
        if (!authenticated && !WITHOUT_PASSWORD.contains(command)) {
            throw new CommandException("NOAUTH Authentication required.");
        }
        boolean subscribed = !channels.isEmpty() || !patterns.isEmpty();
        if (subscribed && version == 2 && !WHILE_SUBSCRIBED.contains(command)) {
            boolean hasSubcommand = CONTAINERS.contains(command) && words.size() > 1;
            throw new CommandException("ERR Can't execute '" + command
                    + (hasSubcommand ? "|" + CommandTable.lowerCase(words.get(1)) : "")
                    + "': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context");
        }
        switch (command) {
            case "multi", "exec", "discard", "watch" -> runTransactionCommand(command, words);
            case "quit" -> closeAfter(RedisReply.OK);
            case "reset" -> reset();
            default -> {
                if (transaction != null) {
                    enqueue(command, words, transaction);
                } else {
                    runNow(command, words, subscribed);
                }
            }
        }
    }

    /** Refuses an unknown command and a wrong number of words. In a transaction, that makes all of it fail. */
    private void checkWords(String command, List<String> words) {
        RedisCommand found = INTERNAL.contains(command) ? null : CommandTable.COMMANDS.get(command);
        Integer arity = found != null
                ? (Integer) found.arity()
                : ServerCommands.contains(command)
                        ? (Integer) ServerCommands.words(command)
                        : CONNECTION_COMMANDS.get(command);
        if (arity == null) {
            transactionFailed |= transaction != null;
            throw new CommandException(CommandTable.unknownCommand(words).text());
        }
        boolean valid = arity < 0 ? words.size() >= -arity : words.size() == arity;
        if (!valid || (command.equals("ping") && words.size() > 2 && transaction == null)) {
            transactionFailed |= transaction != null;
            throw new CommandException("ERR wrong number of arguments for '" + command + "' command");
        }
    }

    private void runNow(String command, List<String> words, boolean subscribed) {
        switch (command) {
            case "wait" -> awaitCopies(words);
            case "ping" -> {
                ServerCommands.requireServing(commands.replication());
                boolean asMessage = subscribed && version == 2;
                String text = words.size() < 2 ? "" : words.get(1);
                if (asMessage) {
                    reply(RedisReply.strings(List.of("pong", text)));
                } else {
                    reply(words.size() < 2 ? new RedisReply.Status("PONG") : bulk(text));
                }
            }
            case "subscribe", "ssubscribe" -> subscribe(command, words, false);
            case "psubscribe" -> subscribe(command, words, true);
            case "unsubscribe", "sunsubscribe" -> unsubscribe(command, words, false);
            case "punsubscribe" -> unsubscribe(command, words, true);
            case "publish", "spublish" -> {
                PendingReply next = replies.reserve();
                submit(
                        words,
                        reply -> next.set(
                                reply instanceof RedisReply.Int
                                        ? new RedisReply.Int(subscriptions.count(words.get(1)))
                                        : reply));
            }
            case "holdfast.lock" -> lock(words);
            default -> {
                if (ServerCommands.contains(command)) {
                    reply(answer(command, words));
                } else {
                    submit(words);
                }
            }
        }
    }

    /** Answers {@code WAIT}. Later commands of the connection wait meanwhile. */
    private void awaitCopies(List<String> words) {
        long wanted = RedisNumbers.integerArgument(words.get(1));
        long timeoutMillis = RedisNumbers.integer(words.get(2))
                .orElseThrow(() -> new CommandException("ERR timeout is not an integer or out of range"));
        if (timeoutMillis < 0) {
            throw new CommandException("ERR timeout is negative");
        }
        PendingReply result = replies.reserve();
        blocked = true;
        var unused = commands.replication()
                .awaitCopies(wanted, timeoutMillis, context().channel()::isActive)
                .thenAcceptAsync(
                        copies -> {
                            result.set(new RedisReply.Int(copies));
                            blocked = false;
                            advance();
                        },
                        context().executor());
    }

    /** Answers a command that needs no keys. */
    private RedisReply answer(String command, List<String> words) {
        return switch (command) {
            case "auth" -> {
                boolean hasUser = words.size() > 2;
                checkPassword(hasUser ? words.get(1) : "default", words.get(hasUser ? 2 : 1));
                yield RedisReply.OK;
            }
            case "hello" -> hello(words);
            case "client" -> client(words);
            case "unwatch" -> {
                unwatch();
                yield RedisReply.OK;
            }
            default -> ServerCommands.run(command, words, commands.replication());
        };
    }

    private void checkPassword(String user, String password) {
        switch (commands.login(user, password)) {
            case ACCEPTED -> authenticated = true;
            case REFUSED -> throw new CommandException("WRONGPASS invalid username-password pair or user is disabled.");
            case NOT_NEEDED ->
                throw new CommandException("ERR AUTH <password> called without any password configured for the default"
                        + " user. Are you sure your configuration is correct?");
        }
    }

    private RedisReply hello(List<String> words) {
        int newVersion = version;
        int next = 1;
        if (words.size() > 1) {
            OptionalLong wanted = RedisNumbers.integer(words.get(1));
            if (wanted.isEmpty()) {
                throw new CommandException("ERR Protocol version is not an integer or out of range");
            }
            if (wanted.getAsLong() != 2 && wanted.getAsLong() != 3) {
                throw new CommandException("NOPROTO unsupported protocol version");
            }
            newVersion = (int) wanted.getAsLong();
            next = 2;
        }
        while (next < words.size()) {
            String option = CommandTable.lowerCase(words.get(next));
            if (option.equals("auth") && next + 2 < words.size()) {
                checkPassword(words.get(next + 1), words.get(next + 2));
                next += 3;
            } else if (option.equals("setname") && next + 1 < words.size()) {
                name = words.get(next + 1);
                next += 2;
            } else {
                throw new CommandException("ERR Syntax error in HELLO option '" + words.get(next) + "'");
            }
        }
        if (!authenticated) {
            throw new CommandException(
                    "NOAUTH HELLO must be called with the client already authenticated, otherwise the"
                            + " HELLO <proto> AUTH <user> <pass> option can be used to authenticate the client and select the"
                            + " RESP protocol version at the same time");
        }
        version = newVersion;
        return new RedisReply.Mapping(List.of(
                bulk("server"), bulk("redis"),
                bulk("version"), bulk(ServerCommands.REDIS_VERSION),
                bulk("proto"), new RedisReply.Int(version),
                bulk("id"), new RedisReply.Int(id),
                bulk("mode"), bulk("standalone"),
                bulk("role"), bulk("master"),
                bulk("modules"), RedisReply.strings(List.of())));
    }

    private RedisReply client(List<String> words) {
        String subcommand = CommandTable.lowerCase(words.get(1));
        return switch (subcommand) {
            case "id" -> new RedisReply.Int(id);
            case "getname" -> name.isEmpty() ? RedisReply.NULL : bulk(name);
            case "setname" -> {
                if (words.size() != 3) {
                    throw new CommandException("ERR wrong number of arguments for 'client|setname' command");
                }
                name = words.get(2);
                yield RedisReply.OK;
            }
            case "setinfo", "no-evict", "no-touch" -> RedisReply.OK;
            default -> throw new CommandException("ERR unknown subcommand '" + words.get(1) + "'. Try CLIENT HELP.");
        };
    }

    private void reset() {
        leaveAll();
        endTransaction();
        unwatch();
        version = 2;
        name = "";
        commands.logout();
        authenticated = commands.isAuthenticated();
        reply(new RedisReply.Status("RESET"));
    }

    /** Tries to lock until the time given by WAIT is over. Later commands of the connection wait meanwhile. */
    private void lock(List<String> words) {
        if (words.size() == 5) {
            submit(words);
            return;
        }
        if (words.size() != 7 || !CommandTable.lowerCase(words.get(5)).equals("wait")) {
            throw new CommandException("ERR syntax error");
        }
        long waitMillis = Math.max(0, Math.min(RedisNumbers.integerArgument(words.get(6)), TimeUnit.DAYS.toMillis(1)));
        blocked = true;
        lockWait = new LockWait(words.subList(0, 5), System.nanoTime() + waitMillis * 1_000_000, replies.reserve());
        lockWait.tryLock();
    }

    /** A {@code HOLDFAST.LOCK} that waits until it gets the lock. Only the thread of the connection uses its fields. */
    private final class LockWait implements Runnable {
        private final List<String> words;
        private final long endNanos;
        private final PendingReply result;
        private boolean isTrying;
        private boolean isReleased;
        private @Nullable Future<?> retry;

        LockWait(List<String> words, long endNanos, PendingReply result) {
            this.words = words;
            this.endNanos = endNanos;
            this.result = result;
            subscriptions.addLockWait(words.get(1), this);
        }

        /** Tries again, because the lock was released. */
        @Override
        public void run() {
            context().executor().execute(() -> {
                isReleased = true;
                if (!isTrying && lockWait == this) {
                    tryLock();
                }
            });
        }

        void tryLock() {
            if (retry != null) {
                retry.cancel(false);
            }
            isTrying = true;
            isReleased = false;
            submit(words, this::tried);
        }

        private void tried(RedisReply reply) {
            isTrying = false;
            long left = endNanos - System.nanoTime();
            if (!(reply instanceof RedisReply.Null) || closing || left <= 0) {
                result.set(reply);
                blocked = false;
                end();
            } else if (isReleased) {
                tryLock();
            } else {
                retry = context().executor().schedule(this::tryLock, Math.min(left, RETRY_NANOS), TimeUnit.NANOSECONDS);
            }
        }

        void end() {
            subscriptions.removeLockWait(words.get(1), this);
            if (retry != null) {
                retry.cancel(false);
            }
            lockWait = null;
        }
    }

    // ---- transactions ----

    private void runTransactionCommand(String command, List<String> words) {
        switch (command) {
            case "multi" -> {
                if (transaction != null) {
                    throw new CommandException("ERR MULTI calls can not be nested");
                }
                transaction = new ArrayList<>();
                reply(RedisReply.OK);
            }
            case "discard" -> {
                if (transaction == null) {
                    throw new CommandException("ERR DISCARD without MULTI");
                }
                endTransaction();
                unwatch();
                reply(RedisReply.OK);
            }
            case "watch" -> {
                if (transaction != null) {
                    throw new CommandException("ERR WATCH inside MULTI is not allowed");
                }
                watch(words.subList(1, words.size()));
            }
            default -> exec();
        }
    }

    /** Notes the revision of each key. Later commands wait for it. If it fails, so does the next {@code EXEC}. */
    private void watch(List<String> keys) {
        List<String> request = new ArrayList<>(List.of("holdfast.revision"));
        request.addAll(keys);
        PendingReply result = replies.reserve();
        blocked = true;
        submit(request, reply -> {
            for (int i = 0; i < keys.size(); i++) {
                long revision = reply instanceof RedisReply.Array array
                        ? ((RedisReply.Int) array.items().get(i)).value()
                        : WATCH_FAILED;
                watchedBytes += watched.containsKey(keys.get(i))
                        ? 0
                        : NAME_BYTES + keys.get(i).length();
                watched.merge(keys.get(i), revision, (first, later) -> first == WATCH_FAILED ? later : first);
            }
            result.set(reply instanceof RedisReply.Array ? RedisReply.OK : reply);
            blocked = false;
        });
    }

    private void unwatch() {
        watched.clear();
        watchedBytes = 0;
    }

    private void enqueue(String command, List<String> words, List<List<String>> queue) {
        if (CONNECTION_COMMANDS.containsKey(command)) {
            transactionFailed = true;
            throw new CommandException("ERR Holdfast does not support '" + command + "' inside MULTI");
        }
        transactionBytes +=
                words.stream().mapToLong(word -> word.length() + 16L).sum();
        if (transactionBytes > maxRequestBytes) {
            transactionFailed = true;
            queue.clear();
            limits.tooLarge();
            throw new CommandException("ERR transaction too large: at most " + maxRequestBytes + " bytes");
        }
        queue.add(words);
        queuedBytes += RequestDecoder.bytes(words);
        reply(new RedisReply.Status("QUEUED"));
    }

    /** Submits the commands on data as one request. The others are answered here, in their places. */
    private void exec() {
        List<List<String>> queue = transaction;
        if (queue == null) {
            throw new CommandException("ERR EXEC without MULTI");
        }
        boolean failed = transactionFailed;
        boolean hasWatchFailed = watched.containsValue(WATCH_FAILED);
        endTransaction();
        List<String> request = new ArrayList<>(List.of("holdfast.exec", Integer.toString(watched.size())));
        watched.forEach((key, revision) -> request.addAll(List.of(key, Long.toString(revision))));
        unwatch();
        if (failed) {
            throw new CommandException("EXECABORT Transaction discarded because of previous errors.");
        }
        if (hasWatchFailed) {
            reply(RedisReply.NULL_ARRAY); // as if a watched key had changed
            return;
        }
        for (List<String> command : queue) {
            if (!ServerCommands.contains(CommandTable.lowerCase(command.getFirst()))) {
                request.add(Integer.toString(command.size()));
                request.addAll(command);
            }
        }
        PendingReply result = replies.reserve();
        submit(
                request,
                reply -> result.set(
                        reply instanceof RedisReply.Array array
                                ? new RedisReply.Array(
                                        addServerReplies(queue, array.items().iterator()))
                                : reply));
    }

    private List<RedisReply> addServerReplies(List<List<String>> queue, Iterator<? extends RedisReply> others) {
        List<RedisReply> all = new ArrayList<>();
        long serverBytes = 0;
        for (List<String> command : queue) {
            String commandName = CommandTable.lowerCase(command.getFirst());
            if (!ServerCommands.contains(commandName)) {
                all.add(others.next());
            } else if (serverBytes > Budget.MAX_OUTPUT) {
                all.add(new RedisReply.ErrorReply(
                        "ERR not executed: the reply has more than " + Budget.MAX_OUTPUT + " bytes"));
            } else {
                try {
                    all.add(answer(commandName, command));
                } catch (CommandException e) {
                    all.add(e.reply());
                }
                serverBytes += RedisReply.bytes(all.getLast());
            }
        }
        return all;
    }

    private void endTransaction() {
        transaction = null;
        transactionFailed = false;
        transactionBytes = 0;
        queuedBytes = 0;
    }

    // ---- subscriptions ----

    private void subscribe(String command, List<String> words, boolean pattern) {
        Set<String> names = pattern ? patterns : channels;
        if (channels.size() + patterns.size() + words.size() > MAX_SUBSCRIPTIONS) {
            throw new CommandException("ERR too many subscriptions: at most " + MAX_SUBSCRIPTIONS + " per connection");
        }
        for (String channel : words.subList(1, words.size())) {
            if (!commands.canSubscribe(pattern ? WILDCARD.split(channel, 2)[0] : channel)) {
                throw new CommandException(
                        "NOPERM this user has no permissions to access one of the channels used as arguments");
            }
        }
        if (!commands.hasCaughtUp()) {
            runAfterCatchingUp(words);
            return;
        }
        for (String channel : words.subList(1, words.size())) {
            subscribedBytes += names.add(channel) ? NAME_BYTES + channel.length() : 0;
            subscriptions.add(pattern, channel, this);
            confirm(command, bulk(channel));
        }
    }

    /** Delays a subscription while the node replays its log, which contains messages from before its start. */
    private void runAfterCatchingUp(List<String> words) {
        if (++catchUpChecks > CATCH_UP_CHECKS) {
            catchUpChecks = 0;
            throw new CommandException("LOADING this node is still catching up with the cluster; try again later");
        }
        inbox.addFirst(words);
        commandBytes += RequestDecoder.bytes(words);
        blocked = true;
        Runnable again = () -> {
            blocked = false;
            advance();
        };
        var unused = context().executor().schedule(again, CATCH_UP_MILLIS, TimeUnit.MILLISECONDS);
    }

    private void unsubscribe(String command, List<String> words, boolean pattern) {
        Set<String> names = pattern ? patterns : channels;
        List<String> left = words.size() > 1 ? words.subList(1, words.size()) : List.copyOf(names);
        for (String channel : left) {
            subscribedBytes -= names.remove(channel) ? NAME_BYTES + channel.length() : 0;
            subscriptions.remove(pattern, channel, this);
            confirm(command, bulk(channel));
        }
        if (left.isEmpty()) {
            confirm(command, RedisReply.NULL);
        }
    }

    private void confirm(String command, RedisReply channel) {
        replies.push(new RedisReply.Array(
                List.of(bulk(command), channel, new RedisReply.Int(channels.size() + patterns.size()))));
    }

    private void leaveAll() {
        channels.forEach(channel -> subscriptions.remove(false, channel, this));
        patterns.forEach(pattern -> subscriptions.remove(true, pattern, this));
        channels.clear();
        patterns.clear();
        subscribedBytes = 0;
    }

    @Override
    public void receive(String channel, String text) {
        push(channel, RedisReply.strings(List.of("message", channel, text)));
    }

    @Override
    public void receiveByPattern(String pattern, String channel, String text) {
        push(channel, RedisReply.strings(List.of("pmessage", pattern, channel, text)));
    }

    @Override
    public void messagesLost() {
        close();
    }

    /**
     * Sends a message. Closes the connection instead if the client does not read its messages, or may no longer receive
     * them.
     */
    private void push(String channel, RedisReply message) {
        if (!context().channel().isActive()) {
            return;
        }
        long bytes = NAME_BYTES + RedisReply.bytes(message);
        limits.add(bytes);
        context().executor().execute(() -> {
            limits.add(-bytes);
            boolean isReading = context().channel().isWritable() && replies.size() <= 2 * ReplyQueue.MAX_PENDING;
            if (!isReading || !commands.isAuthenticated() || !commands.canSubscribe(channel)) {
                close();
            } else if (!closing) {
                replies.push(message);
                sendReplies();
            }
        });
    }
}
