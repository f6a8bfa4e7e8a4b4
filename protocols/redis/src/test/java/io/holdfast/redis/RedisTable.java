package io.holdfast.redis;

import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import io.holdfast.redis.keyspace.KeyspaceMessage;
import io.holdfast.redis.keyspace.ReplicatedKeyspace;
import io.holdfast.redis.value.RedisReply;
import io.holdfast.support.port.KeyspaceTable;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;

/** A lock table with the Redis keyspace, at a chosen feature level. */
final class RedisTable extends KeyspaceTable {

    /** The messages of all entries, in log order. */
    final List<KeyspaceMessage> messages = new ArrayList<>();

    RedisTable(int featureLevel) {
        super(featureLevel, List.of(ReplicatedKeyspace.TYPE));
    }

    List<Outcome> apply(List<Command> entry) {
        var applied = applyEntry(entry);
        for (int i = -1; i < entry.size(); i++) {
            if (i >= 0 && applied.outcomes().get(i) instanceof Outcome.KeyspaceReply reply) {
                reply.messages().forEach(message -> messages.add(KeyspaceMessage.decode(message)));
            }
            for (var message : applied.messages()) {
                if (message.command() == i) {
                    messages.add(KeyspaceMessage.decode(message.content()));
                }
            }
        }
        return applied.outcomes();
    }

    static Command command(List<String> words) {
        return new Command.OnKeyspace("redis", ReplicatedKeyspace.encode(words));
    }

    static RedisReply reply(Outcome outcome) {
        return ReplicatedKeyspace.decodeReply(((Outcome.KeyspaceReply) outcome).reply());
    }

    RedisReply run(List<String> words) {
        return reply(apply(List.of(command(words))).getFirst());
    }

    RedisReply run(String... words) {
        return run(List.of(words));
    }

    /** Runs a command for a principal that can read locks with one prefix, and acquire those with some. */
    RedisReply runAs(String readable, List<String> writable, String... words) {
        return run(ReplicatedKeyspace.restrict(List.of(words), List.of(readable), writable, "shop"));
    }

    long number(String... words) {
        return ((RedisReply.Int) run(words)).value();
    }

    static String error(RedisReply reply) {
        return reply instanceof RedisReply.ErrorReply error ? error.text() : "no error";
    }

    /** {@return the request for a transaction without watched keys} */
    static List<String> transaction(List<List<String>> commands) {
        List<String> words = new ArrayList<>(List.of("holdfast.exec", "0"));
        for (List<String> command : commands) {
            words.add(Integer.toString(command.size()));
            words.addAll(command);
        }
        return words;
    }

    /** {@return a command whose last argument is repeated} */
    static List<String> repeating(int times, String... words) {
        List<String> all = new ArrayList<>(List.of(words));
        all.addAll(Collections.nCopies(times - 1, words[words.length - 1]));
        return all;
    }

    /** Takes a lock as a client that does not use the Redis protocol. */
    void acquire(String name, String owner) {
        apply(List.of(
                new Command.Acquire(new LeaseOwner.OneShot(owner), new LockName(name), request(), 60 * SECOND, 0, "")));
    }

    void release(String name, String owner) {
        apply(List.of(releaseCommand(name, owner)));
    }

    /** Advances the lease time with an entry that has no commands. */
    void tick(long millis) {
        nowNanos += millis * 1_000_000;
        apply(List.of());
    }

    /** {@return the messages since the last call} */
    List<KeyspaceMessage> takeMessages() {
        List<KeyspaceMessage> taken = List.copyOf(messages);
        messages.clear();
        return taken;
    }

    /** {@return the records of all keys} */
    List<Map.Entry<String, String>> keys() {
        List<Map.Entry<String, String>> keys = new ArrayList<>();
        table.keyspace(ReplicatedKeyspace.TYPE).records().forEach(keys::add);
        keys.removeIf(record -> !record.getKey().startsWith("key:"));
        return keys;
    }

    long bytes() {
        return table.keyspace(ReplicatedKeyspace.TYPE).bytes();
    }
}
