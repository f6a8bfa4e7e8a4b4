package io.holdfast.redis.server;

import static io.holdfast.redis.server.ServerCommands.bulk;

import io.holdfast.port.NodeMemory;
import io.holdfast.port.NodeMemory.Ceiling;
import io.holdfast.port.NodeMemory.SharedBytes;
import io.holdfast.redis.keyspace.library.RedissonChannels;
import io.holdfast.redis.keyspace.store.Databases;
import io.holdfast.redis.server.ClientConnection.Delivery;
import io.holdfast.redis.value.CommandException;
import io.holdfast.redis.value.RedisReply;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The channels and patterns of one connection, and the permissions for their messages. */
final class ClientSubscriptions implements Subscriptions.Subscriber {
    /** The channel on which a client of version 2 of the protocol receives the invalidations of other connections. */
    static final String INVALIDATIONS = "__redis__:invalidate";

    /** How the channels of keyspace notifications begin. */
    private static final String NOTIFICATIONS = "__key";

    private static final Pattern NOTIFICATION =
            Pattern.compile("__key(space|event)@([0-9]|1[0-5])__:(.*)", Pattern.DOTALL);
    private static final Pattern WILDCARD = Pattern.compile("[*?\\[\\\\]");
    private static final int MAX_SUBSCRIPTIONS = 10_000;

    private final ClientConnection connection;
    private final ReplyQueue replies;
    private final CommandSubmitter commands;
    private final Subscriptions subscriptions;
    private final NodeMemory.Account memory;

    // Only the thread of the connection uses these.
    private final Set<String> channels = new TreeSet<>();
    private final Set<String> patterns = new TreeSet<>();

    ClientSubscriptions(
            ClientConnection connection,
            ReplyQueue replies,
            CommandSubmitter commands,
            Subscriptions subscriptions,
            NodeMemory.Account memory) {
        this.memory = memory;
        this.connection = connection;
        this.replies = replies;
        this.commands = commands;
        this.subscriptions = subscriptions;
    }

    boolean isEmpty() {
        return channels.isEmpty() && patterns.isEmpty();
    }

    /**
     * Refuses a subscription that exceeds a limit or lacks a permission. At a ceiling for memory, the connection is
     * closed first: libraries subscribe again after a lost connection, but not after an error.
     */
    void checkSubscription(List<String> words, boolean isPattern) {
        if (channels.size() + patterns.size() + words.size() > MAX_SUBSCRIPTIONS) {
            throw new CommandException("ERR too many subscriptions: at most " + MAX_SUBSCRIPTIONS + " per connection");
        }
        long added = 0;
        for (String name : words.subList(1, words.size())) {
            added += (isPattern ? patterns : channels).contains(name) ? 0 : bytesOf(name, isPattern);
            if (!(isPattern ? canUsePattern(name) : canUseChannel(name))) {
                commands.subscriptionRefused(words);
                throw new CommandException(
                        "NOPERM this user has no permissions to access one of the channels used as arguments");
            }
        }
        Optional<Ceiling> exceeded = added == 0 ? Optional.empty() : memory.makeRoom(added);
        if (exceeded.isPresent()) {
            memory.closeAt(exceeded.get());
            connection.close();
            throw new CommandException("ERR " + exceeded.get().refusal());
        }
    }

    /** Every client can subscribe to the notifications of many keys, and receives those of keys that it can read. */
    private boolean canUsePattern(String pattern) {
        return pattern.startsWith(NOTIFICATIONS) || commands.canSubscribe(WILDCARD.split(pattern, 2)[0]);
    }

    private boolean canUseChannel(String channel) {
        Matcher notification = NOTIFICATION.matcher(channel);
        if (notification.matches()) {
            return notification.group(1).equals("event") || canRead(notification, notification.group(3));
        }
        return channel.equals(INVALIDATIONS) || commands.canSubscribe(channel);
    }

    private boolean canRead(Matcher notification, String key) {
        return commands.canRead(Databases.nameOf(key, Integer.parseInt(notification.group(2))));
    }

    private Delivery delivery(String channel, String text) {
        Matcher notification = NOTIFICATION.matcher(channel);
        if (notification.matches()) {
            String key = notification.group(1).equals("event") ? text : notification.group(3);
            return canRead(notification, key) ? Delivery.SEND : Delivery.SKIP;
        }
        if (commands.canSubscribe(channel)) {
            return Delivery.SEND;
        }
        return channel.startsWith(NOTIFICATIONS) || channel.equals(INVALIDATIONS) ? Delivery.SKIP : Delivery.CLOSE;
    }

    void subscribe(String command, List<String> words, boolean isPattern) {
        for (String name : words.subList(1, words.size())) {
            memory.addLasting((isPattern ? patterns : channels).add(name) ? bytesOf(name, isPattern) : 0);
            subscriptions.add(isPattern, name, this);
            confirm(command, bulk(name));
            if (!isPattern && RedissonChannels.isOfLock(name)) {
                // Threads wait already only after a reconnect, during which they can have missed the release.
                replies.push(
                        new RedisReply.Array(List.of(bulk("message"), bulk(name), bulk(RedissonChannels.WAKE_ALL))));
            }
        }
    }

    void unsubscribe(String command, List<String> words, boolean isPattern) {
        Set<String> names = isPattern ? patterns : channels;
        List<String> left = words.size() > 1 ? words.subList(1, words.size()) : List.copyOf(names);
        for (String name : left) {
            memory.addLasting(names.remove(name) ? -bytesOf(name, isPattern) : 0);
            subscriptions.remove(isPattern, name, this);
            confirm(command, bulk(name));
        }
        if (left.isEmpty()) {
            confirm(command, RedisReply.NULL);
        }
    }

    /** A pattern also has its prefix in the index. */
    private static long bytesOf(String name, boolean isPattern) {
        return (isPattern ? 2L : 1L) * ClientConnection.NAME_BYTES + name.length();
    }

    private void confirm(String command, RedisReply channel) {
        replies.push(new RedisReply.Array(
                List.of(bulk(command), channel, new RedisReply.Int(channels.size() + patterns.size()))));
    }

    void leaveAll() {
        leaveAll(channels, false);
        leaveAll(patterns, true);
    }

    private void leaveAll(Set<String> names, boolean isPattern) {
        for (String name : names) {
            subscriptions.remove(isPattern, name, this);
            memory.addLasting(-bytesOf(name, isPattern));
        }
        names.clear();
    }

    /** A client that has unsubscribed meanwhile would take the message for the reply to its next command. */
    @Override
    public void receive(String channel, String text, SharedBytes shared) {
        connection.push(
                RedisReply.strings(List.of("message", channel, text)),
                shared,
                () -> channels.contains(channel) ? delivery(channel, text) : Delivery.SKIP);
    }

    @Override
    public void receiveByPattern(String pattern, String channel, String text, SharedBytes shared) {
        connection.push(
                RedisReply.strings(List.of("pmessage", pattern, channel, text)),
                shared,
                () -> patterns.contains(pattern) ? delivery(channel, text) : Delivery.SKIP);
    }

    @Override
    public void messagesLost() {
        connection.close();
    }
}
