package io.holdfast.etcd.keyspace;

import static io.holdfast.etcd.keyspace.EtcdCommands.check;
import static io.holdfast.etcd.keyspace.EtcdCommands.command;
import static io.holdfast.etcd.keyspace.EtcdCommands.delete;
import static io.holdfast.etcd.keyspace.EtcdCommands.enqueue;
import static io.holdfast.etcd.keyspace.EtcdCommands.grantCommand;
import static io.holdfast.etcd.keyspace.EtcdCommands.keepAlive;
import static io.holdfast.etcd.keyspace.EtcdCommands.prefix;
import static io.holdfast.etcd.keyspace.EtcdCommands.put;
import static io.holdfast.etcd.keyspace.EtcdCommands.revoke;
import static io.holdfast.etcd.keyspace.KeyRange.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.etcd.v1.Compare;
import io.holdfast.etcd.v1.DeleteRangeRequest;
import io.holdfast.etcd.v1.EtcdCommand;
import io.holdfast.etcd.v1.EtcdReply;
import io.holdfast.etcd.v1.KeyValue;
import io.holdfast.etcd.v1.LeaseResponse;
import io.holdfast.etcd.v1.RangeRequest;
import io.holdfast.etcd.v1.RangeResponse;
import io.holdfast.etcd.v1.RequestOp;
import io.holdfast.etcd.v1.Turn;
import io.holdfast.etcd.v1.TxnRequest;
import io.holdfast.etcd.v1.TxnResponse;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;

/** An etcd client that chooses another recipe for each attempt. All recipes exclude each other on etcd itself. */
final class RecipeClient {
    static final long TTL_SECONDS = 10;

    /** How a recipe can differ from those of the usual libraries. */
    enum Variation {
        /** Puts the key without a comparison, and reads before or after that. */
        PLAIN_PUT,
        /** Puts the key without a lease, and then again with it. */
        LATE_LEASE,
        /** Compares the whole prefix, or the lease of the key. */
        OTHER_COMPARISON,
        /** Writes the lease with leading zeros, capital letters or {@code 0x}. */
        SPELLING,
        /** Takes two locks in one txn. */
        TWO_LOCKS,
        /** Replaces the key of the holder, who has agreed to that. */
        TAKEOVER,
        /** Deletes its key and creates it again in one txn. */
        REPLACEMENT,
        /** Loses the reply, and searches for a key with its value. */
        LOST_REPLY
    }

    /**
     * A key that the client has, or may have. The turn is present for the Lock service; the token is 0 until it holds.
     */
    private record Attempt(String key, Optional<Turn> turn, long token) {}

    private final RecipeHistory history;
    private final EtcdTable store;
    private final Random random;
    private final String name;
    private final Map<String, Attempt> attempts = new TreeMap<>();
    private long lease;
    private String spelling = "";

    RecipeClient(RecipeHistory history, String name) {
        this.history = history;
        this.store = history.store;
        this.random = history.random;
        this.name = name;
        restart();
    }

    private boolean tries(Variation variation, int oneIn) {
        return random.nextInt(oneIn) == 0 && history.variations.contains(variation);
    }

    private void restart() {
        attempts.clear();
        lease = (random.nextLong() >> random.nextInt(8)) | 1;
        store.run(grantCommand(lease, TTL_SECONDS), LeaseResponse.parser());
        List<String> spellings =
                tries(Variation.SPELLING, 2) ? List.of("%016x", "%X", "0x%x", "%020d") : List.of("%x", "%d");
        spelling = String.format(Locale.ROOT, spellings.get(random.nextInt(spellings.size())), lease);
    }

    long lease() {
        return lease;
    }

    void renewOrRestart() {
        if (store.run(keepAlive(lease), LeaseResponse.parser()).getTTL() == 0) {
            restart();
        }
    }

    boolean believes(String lock) {
        return attempts.containsKey(lock) && attempt(lock).token != 0;
    }

    private Attempt attempt(String lock) {
        return Objects.requireNonNull(attempts.get(lock));
    }

    void act(String lock) {
        if (!attempts.containsKey(lock)) {
            start(lock);
        } else if (random.nextInt(12) == 0) {
            store.run(revoke(lease));
            restart();
        } else if (random.nextInt(believes(lock) ? 2 : 6) == 0) {
            release(lock);
        } else if (lock.equals("z") && attempt(lock).turn.isEmpty() && tries(Variation.REPLACEMENT, 3)) {
            replace(lock);
        } else if (!believes(lock)) {
            look(lock);
        } else if (!history.sortsByModRevision) {
            send(put(attempt(lock).key, name, lease));
        }
    }

    void lookAtAll() {
        List.copyOf(attempts.keySet()).stream().filter(it -> !believes(it)).forEach(this::look);
    }

    /** Releases what it holds, and otherwise continues to wait. */
    void finishStep() {
        for (String lock : List.copyOf(attempts.keySet())) {
            if (believes(lock)) {
                release(lock);
            } else {
                look(lock);
            }
        }
    }

    private void release(String lock) {
        String key = attempt(lock).key;
        attempts.remove(lock);
        send(delete(key));
    }

    /** {@return the reply; empty if the port has refused the request} */
    private Optional<EtcdReply> send(EtcdCommand.Builder command) {
        EtcdReply reply = store.run(command);
        if (reply.getCode() == 0) {
            return Optional.of(reply);
        }
        assertThat(history.hasOtherProtocol && reply.getCode() == EtcdCode.FAILED_PRECONDITION.number())
                .as("%s was refused: %s", command, reply.getError())
                .isTrue();
        return Optional.empty();
    }

    /** {@return the revision of a txn that has taken the given branch} */
    private Optional<Long> commit(TxnRequest.Builder txn, boolean branch) {
        return send(command().setTxn(txn))
                .filter(it ->
                        EtcdTable.parse(TxnResponse.parser(), it.getResponse()).getSucceeded() == branch)
                .map(EtcdReply::getRevision);
    }

    private String key(String lock) {
        return history.hasQueues ? lock + "/" + spelling : lock;
    }

    private RequestOp.Builder putOperation(String lock) {
        return RequestOp.newBuilder().setRequestPut(put(key(lock), name, lease).getPut());
    }

    private Compare.Builder missing(String key) {
        Compare.Builder compare = Compare.newBuilder().setKey(bytes(key));
        return switch (random.nextInt(4)) {
            case 0 -> compare.setTarget(Compare.Target.CREATE);
            case 1 -> compare.setTarget(Compare.Target.MOD);
            case 2 -> compare.setTarget(Compare.Target.VERSION);
            default ->
                compare.setTarget(Compare.Target.VERSION)
                        .setResult(Compare.Result.LESS)
                        .setVersion(1);
        };
    }

    private void start(String lock) {
        if (attempts.isEmpty() && tries(Variation.TWO_LOCKS, 5)) {
            tryAll(RecipeHistory.LOCKS);
        } else if (!history.hasQueues) {
            startWithSingleKey(lock);
        } else if (tries(Variation.OTHER_COMPARISON, 5)) {
            tryAll(List.of(lock));
        } else {
            enterQueue(lock);
        }
    }

    /** Takes locks with one txn if they are all free, and does not wait. */
    private void tryAll(List<String> locks) {
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        for (String lock : locks) {
            if (!history.hasQueues || random.nextBoolean() || !history.variations.contains(Variation.PLAIN_PUT)) {
                txn.addCompare(missing(key(lock)));
            }
            if (history.hasQueues) {
                if (!history.variations.contains(Variation.OTHER_COMPARISON)) {
                    return;
                }
                txn.addCompare(missing(lock + "/").setRangeEnd(bytes(lock + "0")));
            }
            txn.addSuccess(putOperation(lock));
        }
        commit(txn, true).ifPresent(revision -> locks.forEach(lock -> tookFreeLock(lock, revision)));
    }

    private void tookFreeLock(String lock, long revision) {
        attempts.put(lock, new Attempt(key(lock), Optional.empty(), 0));
        if (!tries(Variation.LOST_REPLY, 5)) {
            hold(lock, revision);
            history.check();
            assertThat(history.isBeforeUpgrade || history.isCurrent(lock, revision))
                    .as("check accepts the token of %s", name)
                    .isTrue();
        }
    }

    private void hold(String lock, long token) {
        Attempt attempt = attempt(lock);
        attempts.put(lock, new Attempt(attempt.key, attempt.turn, token));
        history.holds(lock, token);
    }

    private void startWithSingleKey(String lock) {
        Optional<RecipeClient> holder =
                history.clients.stream().filter(it -> it.believes(lock)).findFirst();
        if (holder.isPresent() && tries(Variation.TAKEOVER, 2)) {
            takeOver(lock, holder.get());
        } else if (tries(Variation.PLAIN_PUT, 4)) {
            // As Patroni does for a new cluster, where another key keeps all other etcd clients away.
            if (read(lock).getCount() == 0) {
                send(put(lock, name, lease)).ifPresent(reply -> tookFreeLock(lock, reply.getRevision()));
            }
        } else if (tries(Variation.OTHER_COMPARISON, 4)) {
            Compare.Builder hasLease = Compare.newBuilder()
                    .setKey(bytes(lock))
                    .setTarget(Compare.Target.LEASE)
                    .setResult(Compare.Result.NOT_EQUAL);
            TxnRequest.Builder txn =
                    TxnRequest.newBuilder().addCompare(hasLease).addFailure(putOperation(lock));
            commit(txn, false).ifPresent(revision -> tookFreeLock(lock, revision));
        } else {
            tryAll(List.of(lock));
        }
    }

    private void takeOver(String lock, RecipeClient holder) {
        long oldToken = holder.attempt(lock).token;
        Compare.Builder unchanged = Compare.newBuilder()
                .setKey(bytes(lock))
                .setTarget(Compare.Target.MOD)
                .setModRevision(read(lock).getKvs(0).getModRevision());
        Optional<Long> revision =
                commit(TxnRequest.newBuilder().addCompare(unchanged).addSuccess(putOperation(lock)), true);
        if (revision.isEmpty()) {
            return; // the key is from before an upgrade, and a lock-delay is ahead of it
        }
        holder.attempts.remove(lock);
        assertThat(history.isCurrent(lock, oldToken))
                .as("check accepts the token from before a takeover")
                .isFalse();
        tookFreeLock(lock, revision.get());
    }

    private void enterQueue(String lock) {
        String key = key(lock);
        TxnRequest.Builder txn = TxnRequest.newBuilder().addSuccess(putOperation(lock));
        attempts.put(lock, new Attempt(key, Optional.empty(), 0));
        if (tries(Variation.PLAIN_PUT, 4)) {
            commit(
                    random.nextBoolean()
                            ? txn
                            : txn.addSuccess(RequestOp.newBuilder().setRequestRange(prefix(lock + "/"))),
                    true);
        } else if (!history.sortsByModRevision && tries(Variation.LATE_LEASE, 6)) {
            send(put(key, name, 0));
            if (send(put(key, name, lease)).isEmpty()) {
                release(lock);
                return;
            }
        } else if (random.nextInt(4) == 0) {
            Turn turn = store.run(enqueue(lock, lease, 1), Turn.parser());
            attempts.put(lock, new Attempt(KeyRange.latin1(turn.getKey()), Optional.of(turn), 0));
        } else {
            commit(txn.addCompare(missing(key)), true);
        }
        if (!tries(Variation.LOST_REPLY, 3)) {
            look(lock);
        }
    }

    /** A client in a queue deletes only its own key if that is the last of all keys. */
    private void replace(String lock) {
        String key = key(lock);
        RangeRequest.Builder rest = RangeRequest.newBuilder().setKey(bytes(key)).setRangeEnd(bytes("\0"));
        if (!history.hasQueues && !believes(lock)) {
            return;
        }
        if (store.run(command().setRange(rest), RangeResponse.parser()).getKvsList().stream()
                .anyMatch(it -> !it.getKey().equals(bytes(key)))) {
            return;
        }
        DeleteRangeRequest.Builder delete =
                DeleteRangeRequest.newBuilder().setKey(bytes(key)).setRangeEnd(bytes("\0"));
        TxnRequest.Builder txn = TxnRequest.newBuilder()
                .addSuccess(RequestOp.newBuilder().setRequestDeleteRange(delete))
                .addSuccess(putOperation(lock));
        commit(txn, true).ifPresent(revision -> attempts.put(lock, new Attempt(key, Optional.empty(), 0)));
    }

    private RangeResponse read(String lock) {
        RangeRequest.Builder range = history.hasQueues
                ? prefix(lock + "/")
                : RangeRequest.newBuilder().setKey(bytes(lock));
        return store.run(command().setRange(range), RangeResponse.parser());
    }

    /** Finds its key by its value, and holds the lock if that key is the oldest. */
    private void look(String lock) {
        Optional<Turn> call = attempt(lock).turn;
        if (call.isPresent()) {
            long token = store.run(check(lock, call.get()), Turn.parser()).getToken();
            if (token != 0) {
                hold(lock, token);
                assertThat(history.isCurrent(lock, token))
                        .as("check accepts the token of a Lock call")
                        .isTrue();
            }
            return;
        }
        List<KeyValue> keys = read(lock).getKvsList().stream()
                .sorted(Comparator.comparingLong(
                        history.sortsByModRevision ? KeyValue::getModRevision : KeyValue::getCreateRevision))
                .toList();
        int place =
                keys.stream().map(it -> it.getValue().toStringUtf8()).toList().indexOf(name);
        if (place == 0) {
            hold(lock, store.keyspace().revision());
        } else if (place < 0) {
            attempts.remove(lock);
        }
    }

    @Override
    public String toString() {
        return name;
    }
}
