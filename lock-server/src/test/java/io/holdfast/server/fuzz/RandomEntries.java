package io.holdfast.server.fuzz;

import com.google.protobuf.ByteString;
import io.holdfast.core.command.Command;
import io.holdfast.core.model.HoldMode;
import io.holdfast.core.model.HoldTerms;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.ReplayLevels;
import io.holdfast.core.model.RequestId;
import io.holdfast.core.model.RequestIdentity;
import io.holdfast.core.model.RequestedLock;
import io.holdfast.core.model.SessionId;
import io.holdfast.redis.keyspace.CommandTable;
import io.holdfast.redis.keyspace.RedisCommand;
import io.holdfast.redis.keyspace.ReplicatedKeyspace;
import io.holdfast.server.access.AccessKeyspace;
import io.holdfast.v1.AccessRule;
import io.holdfast.v1.ChangeAccessRequest;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.IntStream;

/** Generates log entries with the commands of all ports: Redis, etcd, ZooKeeper, permissions and the native API. */
final class RandomEntries {
    private static final long SECOND = 1_000_000_000L;

    /** The defaults of {@code proposer.max-entry-bytes} and {@code redis.max-command-bytes}. */
    private static final int ENTRY_BYTES = 256 << 10;

    private static final int COMMAND_BYTES = 64 << 10;

    private static final List<String> KEYS = List.of("text", "list", "hash", "zset", "lock1", "lock2", "lock3", "\0");
    private static final List<String> WORDS = List.of(
            "0", "1", "-1", "900", "90000", "-inf", "+inf", "px", "nx", "withscores", "*", "9223372036854775807");
    private static final List<String> COMMON = List.of(
            "set text V",
            "append text V",
            "rpush list V V V",
            "hset hash V V",
            "zadd zset 1 V",
            "lrange list 0 -1",
            "hgetall hash",
            "zrange zset 0 -1 withscores",
            "mget text",
            "get text",
            "publish channel V",
            "keys *V",
            "lpop list 9",
            "zpopmin zset");

    private static final List<String> LATER = List.of(
            "sadd set V V",
            "smembers set",
            "holdfast.notifications KEAmn",
            "holdfast.tracking",
            "holdfast.wait V 0 blpop lock1 list 0");

    /** The commands below feature level 6. A test compares the results for them with those of an older release. */
    private static final List<String> OLDER_COMMANDS = List.of("""
            append dbsize decr decrby del echo eval evalsha exists expire get getdel getset hdel hexists hget hgetall
            hincrby hkeys hlen hmget hmset holdfast.exec holdfast.lock holdfast.revision holdfast.token hset hsetnx
            hstrlen hvals incr incrby keys lindex llen lpop lpush lpushx lrange lrem lset ltrim mget mset msetnx
            persist pexpire ping psetex pttl publish rpop rpush rpushx scan script set setex setnx spublish strlen
            ttl type unlink zadd zcard zcount zincrby zmscore zpopmax zpopmin zrange zrangebyscore zrank zrem
            zremrangebyrank zremrangebyscore zrevrange zrevrangebyscore zrevrank zscore""".split("\\s+", -1));

    private final Random random;
    private final int size;
    private final RandomScripts scripts;
    private final RandomEtcdCommands etcd;
    private final RandomZooKeeperCommands zooKeeper;
    private final boolean hasAllPorts;
    private final boolean isLater;
    private final List<RedisCommand> commands;
    private long requests;
    private long nowNanos;

    /** Creates a generator whose scripts make strings of up to {@code size} bytes. Other sizes follow from it. */
    RandomEntries(long seed, int size, int featureLevel) {
        this.isLater = featureLevel >= ReplayLevels.REDIS_LIBRARIES;
        this.commands = CommandTable.COMMANDS.values().stream()
                .filter(it -> isLater || OLDER_COMMANDS.contains(it.name()))
                .toList();
        this.random = new Random(seed);
        this.size = size;
        this.scripts = new RandomScripts(random, size, isLater);
        this.etcd = new RandomEtcdCommands(random, size);
        this.zooKeeper = new RandomZooKeeperCommands(random, size);
        this.hasAllPorts = featureLevel >= ReplayLevels.ZOOKEEPER;
    }

    /** {@return the lease time of the last entry} */
    long nowNanos() {
        return nowNanos;
    }

    List<Command> next() {
        nowNanos += random.nextInt(200) * 1_000_000L;
        int count = pick(List.of(1, 1, 1, 1, 5, 20));
        List<Command> entry = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            int port = random.nextInt(hasAllPorts ? 20 : 10);
            if (port < 10) {
                entry.add(port < 7 ? redis() : port < 9 ? nativeCommand() : access());
            } else {
                entry.add(port < 15 ? etcd.next() : zooKeeper.next());
            }
        }
        if (entry.getFirst() instanceof Command.OnKeyspace first && random.nextInt(8) == 0) { // a pipeline
            entry.addAll(Collections.nCopies(
                    Math.min(size / 500, ENTRY_BYTES / first.command().length()), first));
        }
        return entry;
    }

    private Command redis() {
        List<String> words = redisWords();
        if (random.nextInt(6) == 0) {
            List<String> transaction = new ArrayList<>(List.of("holdfast.exec", "0"));
            for (int parts = 1 + random.nextInt(3); parts > 0; parts--, words = redisWords()) {
                for (int i = times(ReplicatedKeyspace.encode(words).length() * 3); i > 0; i--) {
                    transaction.add(Integer.toString(words.size()));
                    transaction.addAll(words);
                }
            }
            words = transaction;
        }
        if (random.nextInt(8) == 0) {
            words = ReplicatedKeyspace.restrict(words, List.of(""), List.of("l", "t"), "shop");
        }
        return new Command.OnKeyspace(ReplicatedKeyspace.TYPE.id(), ReplicatedKeyspace.encode(words));
    }

    /** How often to repeat a part of a command. */
    private int times(int bytes) {
        return random.nextInt(3) > 0 ? 1 : Math.clamp(COMMAND_BYTES / (bytes + 3), 1, size / 100);
    }

    private List<String> redisWords() {
        int kind = random.nextInt(10);
        if (kind < 4) {
            return List.of("eval", scripts.next(), "0");
        }
        List<String> words = new ArrayList<>();
        if (kind < 7) {
            for (String word :
                    pick(isLater && random.nextInt(4) == 0 ? LATER : COMMON).split(" ", -1)) {
                words.add(word.replace("V", text(20_000)));
            }
        } else {
            RedisCommand command = pick(commands);
            words.add(command.name());
            words.add(pick(KEYS));
            while (words.size() < Math.abs(command.arity()) || (command.arity() < 0 && random.nextInt(3) == 0)) {
                words.add(random.nextInt(4) == 0 ? pick(KEYS) : random.nextInt(4) == 0 ? text(10_000) : pick(WORDS));
            }
        }
        if (List.of("mget", "hmget", "rpush", "lpush", "del", "exists").contains(words.getFirst())) {
            words.addAll(Collections.nCopies(times(words.getLast().length()) - 1, words.getLast()));
        }
        return words;
    }

    private String text(int most) {
        return "a".repeat(Math.min(most, pick(List.of(0, 1, 30, size / 50)))) + random.nextInt(10);
    }

    private Command access() {
        String name = "p" + random.nextInt(300);
        ChangeAccessRequest.TokenChange.Builder token = ChangeAccessRequest.TokenChange.newBuilder()
                .setName(name)
                .setSha256(ByteString.copyFromUtf8(Long.toString(random.nextInt(500) + (1L << 60)) + "x".repeat(13)));
        AccessRule rule = AccessRule.newBuilder()
                .setPermission(pick(List.of(AccessRule.Permission.READ, AccessRule.Permission.ADMIN)))
                .setPrefix(random.nextBoolean() ? "" : text(500))
                .build();
        ChangeAccessRequest.Builder change = ChangeAccessRequest.newBuilder();
        switch (random.nextInt(7)) {
            case 0 -> change.setDeletePrincipal(name);
            case 1, 2 -> change.setAddToken(token);
            case 3 -> change.setRemoveToken(token);
            case 4 -> change.setIsRequired(random.nextBoolean());
            default ->
                change.getSetPermissionsBuilder()
                        .setName(name)
                        .addAllPermissions(Collections.nCopies(pick(List.of(1, 64)), rule));
        }
        return new Command.OnKeyspace(AccessKeyspace.TYPE.id(), AccessKeyspace.encode(change.build(), 1, "5ec2e7"));
    }

    private Command nativeCommand() {
        RequestIdentity.Identified request = new RequestIdentity.Identified(new RequestId(1, ++requests), nowNanos);
        LeaseOwner.OneShot owner = new LeaseOwner.OneShot("owner" + random.nextInt(50));
        LockName name = new LockName("lock" + random.nextInt(6));
        SessionId session = new SessionId(1, random.nextInt(1_000));
        long ttl = pick(List.of(1L, 5L, 600L)) * SECOND;
        long wait = random.nextInt(2) * ttl;
        HoldMode mode = pick(List.of(new HoldMode.Exclusive(), new HoldMode.Shared(), new HoldMode.Permits(1, 3)));
        HoldTerms terms = new HoldTerms(mode, text(4_000), 0);
        return switch (random.nextInt(8)) {
            case 0 -> new Command.OpenSession(session, nowNanos, ttl, "", text(1_000), "", "");
            case 1 -> new Command.CloseSession(session);
            case 2 -> new Command.RenewHold(owner, name, Optional.empty(), ttl);
            case 3 -> new Command.Release(owner, name, request, Optional.empty());
            case 4, 5 -> {
                String set = "set" + random.nextInt(1_000) + "/";
                List<RequestedLock> locks = IntStream.range(0, pick(List.of(2, 60)))
                        .mapToObj(i -> new RequestedLock(new LockName(set + i), terms))
                        .toList();
                yield new Command.AcquireAll(owner, locks, request, ttl, wait, "", false, "");
            }
            default -> new Command.Acquire(owner, name, request, ttl, wait, "", terms, false, "");
        };
    }

    private <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
