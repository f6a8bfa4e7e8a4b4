package io.holdfast.redis.server;

import static io.holdfast.redis.server.ServerCommands.bulk;

import io.holdfast.port.ConnectionLimits;
import io.holdfast.port.ListedClient;
import io.holdfast.port.NodeMemory.Counted;
import io.holdfast.port.NodeMemory.SharedBytes;
import io.holdfast.redis.keyspace.BlockingCommands;
import io.holdfast.redis.keyspace.CommandTable;
import io.holdfast.redis.keyspace.RedisCommand;
import io.holdfast.redis.keyspace.RequestOptions;
import io.holdfast.redis.keyspace.store.Databases;
import io.holdfast.redis.server.ReplyQueue.PendingReply;
import io.holdfast.redis.value.CommandException;
import io.holdfast.redis.value.RedisNumbers;
import io.holdfast.redis.value.RedisReply;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.DecoderException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs the commands of one client in their order, and sends the replies. Transactions, subscriptions, tracking and
 * waiting have classes of their own. Only the thread of the connection uses their fields.
 */
final class ClientConnection extends SimpleChannelInboundHandler<List<String>> {
    /** The connection stops reading while its waiting and running commands have this many bytes. */
    private static final long MAX_COMMAND_BYTES = 512 << 10;

    /** The heap of a subscription, a watched key or a tracked key, without its name. */
    static final int NAME_BYTES = 256;

    /** What a message needs besides its text while it waits for the thread of the connection. */
    private static final int PUSH_BYTES = 384;

    /** How often, and how many times, a subscription checks whether the node has caught up. */
    private static final int CATCH_UP_MILLIS = 50;

    private static final int CATCH_UP_CHECKS = 100;

    private static final String NOTIFICATIONS = "notify-keyspace-events";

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

    private static final AtomicLong LAST_ID = new AtomicLong();

    private final CommandSubmitter commands;
    private final Subscriptions subscriptions;
    private final long id;

    /** Commands that wait because an earlier one must end first. */
    private final Deque<List<String>> inbox = new ArrayDeque<>();

    private final ReplyQueue replies;
    private final PushQueue pushes;
    private final ConnectionLimits limits;

    private final ClientTransaction transaction;
    private final ClientSubscriptions channels;
    private final ClientTracking tracking;

    private @Nullable ChannelHandlerContext context;
    /** The heap of the commands in the inbox and under way. */
    private long commandBytes;

    private long reportedBytes;
    private int catchUpChecks;
    private volatile int version = 2; // other connections read it to send invalidations
    private String name = "";
    private int database;
    private @Nullable WaitingCommand waiting;
    private @Nullable RedisReply protocolError;
    private boolean authenticated;
    /** Whether later commands must wait, because they depend on the result of the running one. */
    private boolean blocked;
    /** Whether {@link #runInbox} is on the stack. */
    private boolean running;

    private boolean isAdvanceDue;
    private boolean closing;

    ClientConnection(
            int maxRequestBytes, CommandSubmitter commands, Subscriptions subscriptions, ConnectionLimits limits) {
        this.limits = limits;
        this.id = limits.activity().id().orElseGet(LAST_ID::incrementAndGet);
        this.replies = new ReplyQueue(limits, this::advance);
        this.pushes = new PushQueue(limits, this::advance);
        this.commands = commands;
        this.subscriptions = subscriptions;
        this.transaction = new ClientTransaction(this, replies, limits, maxRequestBytes);
        this.channels = new ClientSubscriptions(this, replies, commands, subscriptions, limits.buffers());
        this.tracking = new ClientTracking(this, commands, subscriptions.tracking, limits);
        authenticated = commands.isAuthenticated();
    }

    @Override
    public void handlerAdded(ChannelHandlerContext newContext) {
        context = newContext;
        subscriptions.tracking.addConnection(id, this);
    }

    ChannelHandlerContext context() {
        return Objects.requireNonNull(context);
    }

    @Override
    protected void channelRead0(ChannelHandlerContext ignored, List<String> command) {
        if (protocolError != null) {
            return;
        }
        limits.activity().request();
        inbox.add(command);
        commandBytes += RequestDecoder.bytes(command);
        if (commandBytes >= MAX_COMMAND_BYTES) {
            context().channel().config().setAutoRead(false);
        }
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext ignored) {
        pushes.sendSome(); // a client expects earlier messages before the replies to these commands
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
        if (waiting != null) {
            waiting.abandon();
        }
        channels.leaveAll();
        tracking.stop();
        subscriptions.tracking.removeConnection(id);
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
            replies.send(context(), version);
        } while (canRun());
        // Reported once for each round, because the count is shared with other connections.
        long heldBytes = commandBytes + transaction.bytes() + name.length();
        limits.add(heldBytes - reportedBytes);
        reportedBytes = heldBytes;
        // A client that sends faster than it reads is slowed down by TCP instead of filling the heap.
        boolean hasRoom = inbox.size() + replies.size() < ReplyQueue.MAX_PENDING
                && commandBytes < MAX_COMMAND_BYTES
                && (inbox.isEmpty() || !limits.exceedsFairShare());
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
        // The commands before the error are answered first, unless one of them waits.
        if (protocolError != null && !closing && (inbox.isEmpty() || waiting != null)) {
            inbox.clear();
            closeAfter(protocolError);
        }
    }

    private boolean canRun() {
        return !blocked && !closing && !inbox.isEmpty() && replies.hasRoom(context());
    }

    // ---- replies ----

    void reply(RedisReply reply) {
        replies.add(reply);
    }

    /** Sends a message from any thread, unless the client may not receive it or does not read its messages. */
    void push(RedisReply message, Supplier<Delivery> delivery) {
        push(message, new SharedBytes(RedisReply.bytes(message)), delivery);
    }

    /** Like {@link #push(RedisReply, Supplier)}, for a message whose text other connections receive too. */
    void push(RedisReply message, SharedBytes text, Supplier<Delivery> delivery) {
        pushes.add(
                limits.buffers().hold(() -> send(message, delivery), PUSH_BYTES, text),
                context().executor());
    }

    private void send(RedisReply message, Supplier<Delivery> delivery) {
        // A subscriber that falls behind is closed: after a skipped message it could wait for ever.
        boolean isReading = replies.hasRoomForMessage(context());
        Delivery decision = commands.isAuthenticated() ? delivery.get() : Delivery.CLOSE;
        if (decision == Delivery.CLOSE || (decision == Delivery.SEND && !isReading)) {
            close();
        } else if (decision == Delivery.SEND && !closing) {
            replies.push(message);
            if (replies.isWorthSending()) {
                replies.sendChunk(context(), version);
            }
        }
    }

    /** Advances after the replies that are already on their way, so that one write sends all of them. */
    private void advanceLater() {
        if (!isAdvanceDue) {
            isAdvanceDue = true;
            limits.send(context().executor(), replies.knownBytes(), this::advance);
        }
    }

    /** What happens to a message. It is decided on the thread of the connection. */
    enum Delivery {
        SEND,
        SKIP,
        /** The client has lost a permission that it had when it subscribed. */
        CLOSE
    }

    /** {@return whether the client can tell messages from replies without a subscription} */
    boolean receivesPushes() {
        return version >= 3;
    }

    /** Sends the invalidation of a key in the form that this connection can receive, if there is one. */
    void invalidate(String storedName) {
        RedisReply keys = RedisReply.strings(List.of(Databases.keyOf(storedName)));
        Supplier<Delivery> delivery = () -> commands.canRead(storedName) ? Delivery.SEND : Delivery.SKIP;
        if (receivesPushes()) {
            push(new RedisReply.Array(List.of(bulk("invalidate"), keys)), delivery);
        } else {
            push(
                    new RedisReply.Array(List.of(bulk("message"), bulk(ClientSubscriptions.INVALIDATIONS), keys)),
                    () -> channels.isEmpty() ? Delivery.SKIP : delivery.get());
        }
    }

    private void closeAfter(RedisReply reply) {
        replies.addLast(reply);
        closing = true;
        context().channel().config().setAutoRead(false);
    }

    void close() {
        var unused = context().close();
    }

    /** Submits a command on data. If its outcome is unknown, the connection is closed, as when Redis stops. */
    void submit(List<String> command, Consumer<RedisReply> then) {
        long bytes = RequestDecoder.bytes(command);
        commandBytes += bytes;
        commands.submit(command).whenComplete((reply, problem) -> {
            // The reply counts also while it waits for the thread of the connection.
            Optional<Counted<RedisReply>> counted = problem == null
                    ? Optional.of(limits.buffers().hold(reply, RedisReply.bytes(reply)))
                    : Optional.empty();
            Runnable end = () -> {
                Optional<RedisReply> known = counted.flatMap(Counted::take);
                commandBytes -= bytes;
                // A closed connection must not collect the replies to its remaining commands.
                if (problem != null) {
                    limits.activity().error();
                }
                if (known.isEmpty() || !context().channel().isActive()) {
                    close();
                    return;
                }
                then.accept(known.get());
                if (!running) { // if it is running, the command ended at once, and the caller proceeds
                    advanceLater();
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
        submit(withOptions(command), next::set);
    }

    /** Submits a command, and runs no later one until its reply is known. */
    void submitAndBlock(List<String> command, Function<RedisReply, RedisReply> then) {
        PendingReply result = replies.reserve();
        blocked = true;
        submit(command, reply -> {
            result.set(then.apply(reply));
            blocked = false;
        });
    }

    RequestOptions options() {
        return new RequestOptions(database, tracking.name(), tracking.tracksNextReads());
    }

    List<String> withOptions(List<String> command) {
        RequestOptions options = options();
        return options.equals(RequestOptions.NONE) ? command : options.addTo(command);
    }

    void select(int number) {
        database = number;
    }

    /** Runs no later command until this one has ended. */
    private void await(WaitingCommand command) {
        blocked = true;
        waiting = command;
        command.start();
    }

    /** Sends the reply to the command that has waited. It has reserved no place, so that messages could pass it. */
    void endWait(RedisReply reply) {
        reply(reply);
        waiting = null;
        blocked = false;
    }

    // ---- commands ----

    private void run(String command, List<String> words) {
        checkWords(command, words);
        if (commands.isLoading() && !command.equals("quit")) {
            throw new CommandException("LOADING this node has not caught up with a leader; try again later");
        }
        // The connection can be older than the node's knowledge that no password is needed.
        authenticated = authenticated || commands.isAuthenticated();
        if (!authenticated && !WITHOUT_PASSWORD.contains(command)) {
            throw new CommandException("NOAUTH Authentication required.");
        }
        boolean subscribed = !channels.isEmpty();
        if (subscribed && version == 2 && !WHILE_SUBSCRIBED.contains(command)) {
            boolean hasSubcommand = CONTAINERS.contains(command) && words.size() > 1;
            throw new CommandException("ERR Can't execute '" + command
                    + (hasSubcommand ? "|" + CommandTable.lowerCase(words.get(1)) : "")
                    + "': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context");
        }
        switch (command) {
            case "multi", "exec", "discard", "watch" -> transaction.run(command, words);
            case "quit" -> closeAfter(RedisReply.OK);
            case "reset" -> reset();
            default -> {
                if (transaction.isOpen()) {
                    transaction.enqueue(words, !CONNECTION_COMMANDS.containsKey(command));
                } else {
                    runNow(command, words, subscribed);
                }
            }
        }
        if (!transaction.isOpen() && !command.equals("client")) {
            tracking.commandEnded();
        }
    }

    /** Refuses an unknown command and a wrong number of words. In a transaction, that makes all of it fail. */
    private void checkWords(String command, List<String> words) {
        RedisCommand found = CommandTable.findForClient(command);
        Integer arity = found != null
                ? (Integer) found.arity()
                : ServerCommands.contains(command)
                        ? (Integer) ServerCommands.words(command)
                        : CONNECTION_COMMANDS.get(command);
        if (arity == null) {
            transaction.fail();
            throw new CommandException(CommandTable.unknownCommand(words).text());
        }
        boolean valid = arity < 0 ? words.size() >= -arity : words.size() == arity;
        if (!valid || (command.equals("ping") && words.size() > 2 && !transaction.isOpen())) {
            transaction.fail();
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
            case "unsubscribe", "sunsubscribe" -> channels.unsubscribe(command, words, false);
            case "punsubscribe" -> channels.unsubscribe(command, words, true);
            // The message passes through the log to reach all nodes. The reply counts this node's subscribers.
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
            case "config" -> configure(words);
            default -> {
                if (command.equals("client") && ClientTracking.isSwitch(words)) {
                    tracking.switchOnOrOff(words);
                } else if (BlockingCommands.contains(command)) {
                    await(new WaitingCommand.ForElement(this, subscriptions, words));
                } else if (ServerCommands.contains(command)) {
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
    RedisReply answer(String command, List<String> words) {
        return switch (command) {
            case "auth" -> {
                boolean hasUser = words.size() > 2;
                checkPassword(hasUser ? words.get(1) : "default", words.get(hasUser ? 2 : 1));
                yield RedisReply.OK;
            }
            case "hello" -> hello(words);
            case "client" -> client(words);
            case "unwatch" -> {
                transaction.unwatch();
                yield RedisReply.OK;
            }
            case "select" -> {
                database = Databases.parse(words.get(1));
                yield RedisReply.OK;
            }
            default -> ServerCommands.run(command, words, commands.replication());
        };
    }

    /** Reads or changes {@code notify-keyspace-events}, the only setting that clients have. It is replicated state. */
    private void configure(List<String> words) {
        String subcommand = CommandTable.lowerCase(words.get(1));
        List<String> names = words.subList(2, words.size()).stream()
                .map(CommandTable::lowerCase)
                .toList();
        if (subcommand.equals("set") && names.size() == 2 && names.getFirst().equals(NOTIFICATIONS)) {
            submit(List.of("holdfast.notifications", words.get(3)));
        } else if (subcommand.equals("get") && ServerCommands.asksFor(NOTIFICATIONS, words)) {
            submitAndBlock(
                    List.of("holdfast.notifications"),
                    flags -> flags instanceof RedisReply.Bulk
                            ? ServerCommands.settings(words, List.of(bulk(NOTIFICATIONS), flags))
                            : answer("config", words));
        } else {
            reply(answer("config", words));
        }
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
                setName(words.get(next + 1));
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
                setName(words.get(2));
                yield RedisReply.OK;
            }
            case "list" -> listClients(words);
            case "tracking", "caching", "getredir", "trackinginfo" -> tracking.answer(subcommand, words);
            // Libraries send these when they connect. They have no effect here.
            case "setinfo", "no-evict", "no-touch" -> RedisReply.OK;
            default -> throw new CommandException("ERR unknown subcommand '" + words.get(1) + "'. Try CLIENT HELP.");
        };
    }

    private void setName(String given) {
        name = given;
        limits.activity().setName(given);
    }

    private RedisReply listClients(List<String> words) {
        if (words.size() != 2) {
            throw new CommandException("ERR syntax error");
        }
        StringBuilder lines = new StringBuilder();
        Optional<List<ListedClient>> clients;
        try {
            clients = commands.listClients();
        } catch (RejectedExecutionException e) {
            return new RedisReply.ErrorReply("ERR " + e.getMessage());
        }
        clients.orElseThrow(() -> new CommandException("NOPERM CLIENT LIST needs the permission read for all locks"))
                .forEach(it ->
                        lines.append("id=" + it.id() + " addr=" + it.origin().address() + " name="
                                + word(it.origin().name()) + " age=" + it.ageMillis() / 1_000 + " user="
                                + (it.origin().principal().isEmpty()
                                        ? "default"
                                        : word(it.origin().principal()))
                                + " tot-cmds=" + it.requests() + "\n"));
        return bulk(lines.toString());
    }

    /** Clients split a line at spaces and equals signs. */
    private static String word(String text) {
        return text.replace(' ', '_').replace('=', '_');
    }

    /** Reports the lock for which this connection waits; empty if that has ended. */
    void setAwaitedLock(String lock) {
        limits.activity().setAwaitedLock(lock);
    }

    private void reset() {
        channels.leaveAll();
        transaction.discard();
        tracking.stop();
        database = 0;
        version = 2;
        setName("");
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
        await(new WaitingCommand.ForLock(
                this, subscriptions, words.subList(0, 5), RedisNumbers.integerArgument(words.get(6))));
    }

    private void subscribe(String command, List<String> words, boolean pattern) {
        channels.checkSubscription(words, pattern);
        if (commands.hasCaughtUp()) {
            channels.subscribe(command, words, pattern);
        } else {
            runAfterCatchingUp(words);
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
}
