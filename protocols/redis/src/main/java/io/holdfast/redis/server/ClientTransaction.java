package io.holdfast.redis.server;

import io.holdfast.core.keyspace.Budget;
import io.holdfast.port.ConnectionLimits;
import io.holdfast.redis.keyspace.CommandTable;
import io.holdfast.redis.keyspace.RequestOptions;
import io.holdfast.redis.keyspace.store.Databases;
import io.holdfast.redis.server.ReplyQueue.PendingReply;
import io.holdfast.redis.value.CommandException;
import io.holdfast.redis.value.RedisReply;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The watched keys and the open transaction of one connection. Only the thread of the connection uses it. */
final class ClientTransaction {
    /** Stands for the revision of a key whose {@code WATCH} failed. */
    private static final long WATCH_FAILED = Long.MAX_VALUE;

    private final ClientConnection connection;
    private final ReplyQueue replies;
    private final ConnectionLimits limits;
    private final int maxRequestBytes;

    /** The revision of each watched key, by its stored name, which does not depend on the selected database. */
    private final Map<String, Long> watched = new LinkedHashMap<>();

    private @Nullable List<List<String>> queue;
    private boolean hasFailed;
    private long requestBytes;

    /** The heap of the queued commands, and of the watched keys. */
    private long queuedBytes;

    private long watchedBytes;

    ClientTransaction(ClientConnection connection, ReplyQueue replies, ConnectionLimits limits, int maxRequestBytes) {
        this.connection = connection;
        this.replies = replies;
        this.limits = limits;
        this.maxRequestBytes = maxRequestBytes;
    }

    boolean isOpen() {
        return queue != null;
    }

    long bytes() {
        return queuedBytes + watchedBytes;
    }

    /** Makes {@code EXEC} refuse the open transaction, if there is one. */
    void fail() {
        hasFailed = isOpen();
    }

    /** Runs {@code MULTI}, {@code EXEC}, {@code DISCARD} or {@code WATCH}. */
    void run(String command, List<String> words) {
        switch (command) {
            case "multi" -> {
                check(!isOpen(), "ERR MULTI calls can not be nested");
                queue = new ArrayList<>();
                replies.add(RedisReply.OK);
            }
            case "discard" -> {
                check(isOpen(), "ERR DISCARD without MULTI");
                discard();
                replies.add(RedisReply.OK);
            }
            case "watch" -> {
                check(!isOpen(), "ERR WATCH inside MULTI is not allowed");
                watch(words.subList(1, words.size()));
            }
            default -> {
                check(isOpen(), "ERR EXEC without MULTI");
                exec(Objects.requireNonNull(queue));
            }
        }
    }

    private static void check(boolean isValid, String error) {
        if (!isValid) {
            throw new CommandException(error);
        }
    }

    /** Notes the revision of each key. Later commands wait for it. If it fails, so does the next {@code EXEC}. */
    private void watch(List<String> keys) {
        int database = connection.options().database();
        List<String> request = new ArrayList<>(List.of("holdfast.revision"));
        request.addAll(keys);
        connection.submitAndBlock(
                database == 0 ? request : new RequestOptions(database, "", false).addTo(request), reply -> {
                    for (int i = 0; i < keys.size(); i++) {
                        long revision = reply instanceof RedisReply.Array array
                                ? ((RedisReply.Int) array.items().get(i)).value()
                                : WATCH_FAILED;
                        String name = Databases.nameOf(keys.get(i), database);
                        watchedBytes += watched.containsKey(name) ? 0 : ClientConnection.NAME_BYTES + name.length();
                        // The first revision counts, so that a second WATCH does not hide a change in between.
                        watched.merge(name, revision, (first, later) -> first == WATCH_FAILED ? later : first);
                    }
                    return reply instanceof RedisReply.Array ? RedisReply.OK : reply;
                });
    }

    void unwatch() {
        watched.clear();
        watchedBytes = 0;
    }

    /** Ends the transaction and all watches. */
    void discard() {
        queue = null;
        hasFailed = false;
        requestBytes = 0;
        queuedBytes = 0;
        unwatch();
    }

    void enqueue(List<String> words, boolean isSupported) {
        List<List<String>> commands = Objects.requireNonNull(queue);
        if (!isSupported) {
            hasFailed = true;
            throw new CommandException("ERR Holdfast does not support '" + nameOf(words) + "' inside MULTI");
        }
        requestBytes += words.stream().mapToLong(word -> word.length() + 16L).sum();
        if (requestBytes > maxRequestBytes) {
            hasFailed = true;
            commands.clear();
            limits.tooLarge();
            throw new CommandException("ERR transaction too large: at most " + maxRequestBytes + " bytes");
        }
        commands.add(words);
        queuedBytes += RequestDecoder.bytes(words);
        replies.add(new RedisReply.Status("QUEUED"));
    }

    private static String nameOf(List<String> command) {
        return CommandTable.lowerCase(command.getFirst());
    }

    /** Submits the commands on data as one request. The others are answered here, in their places. */
    private void exec(List<List<String>> commands) {
        boolean isRefused = hasFailed;
        boolean hasWatchFailed = watched.containsValue(WATCH_FAILED);
        List<String> request = new ArrayList<>(List.of("holdfast.exec", Integer.toString(watched.size())));
        watched.forEach((name, revision) -> request.addAll(List.of(name, Long.toString(revision))));
        discard();
        check(!isRefused, "EXECABORT Transaction discarded because of previous errors.");
        if (hasWatchFailed) {
            replies.add(RedisReply.NULL_ARRAY); // as if a watched key had changed
            return;
        }
        RequestOptions options = connection.options();
        // The store needs no SELECT if everything stays in database 0.
        boolean selects = commands.stream()
                .anyMatch(it -> nameOf(it).equals("select")
                        && (options.database() != 0 || !it.get(1).equals("0")));
        Predicate<List<String>> isLocal = it ->
                ServerCommands.contains(nameOf(it)) && !(selects && nameOf(it).equals("select"));
        for (List<String> command : commands) {
            if (!isLocal.test(command)) {
                request.add(Integer.toString(command.size()));
                request.addAll(command);
            }
        }
        Function<RedisReply, RedisReply> complete = reply -> reply instanceof RedisReply.Array array
                ? new RedisReply.Array(
                        addLocalReplies(commands, isLocal, array.items().iterator()))
                : reply;
        if (selects) {
            // Later commands need the database that the transaction leaves selected.
            connection.submitAndBlock(options.addTo(request), complete);
        } else {
            PendingReply result = replies.reserve();
            connection.submit(connection.withOptions(request), reply -> result.set(complete.apply(reply)));
        }
    }

    private List<RedisReply> addLocalReplies(
            List<List<String>> commands, Predicate<List<String>> isLocal, Iterator<? extends RedisReply> others) {
        List<RedisReply> all = new ArrayList<>();
        long localBytes = 0;
        for (List<String> command : commands) {
            String name = nameOf(command);
            if (!isLocal.test(command)) {
                all.add(others.next());
                if (name.equals("select") && all.getLast().equals(RedisReply.OK)) {
                    connection.select(Databases.parse(command.get(1)));
                }
            } else if (name.equals("select")) {
                all.add(RedisReply.OK); // it changes nothing, and a later SELECT can have run meanwhile
            } else if (localBytes > Budget.MAX_OUTPUT) {
                all.add(new RedisReply.ErrorReply(
                        "ERR not executed: the reply has more than " + Budget.MAX_OUTPUT + " bytes"));
            } else {
                try {
                    all.add(connection.answer(name, command));
                } catch (CommandException e) {
                    all.add(e.reply());
                }
                localBytes += RedisReply.bytes(all.getLast());
            }
        }
        return all;
    }
}
