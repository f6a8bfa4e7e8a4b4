package io.holdfast.redis.keyspace;

import io.holdfast.core.keyspace.Budget;
import io.holdfast.core.keyspace.StoreShare;
import io.holdfast.core.keyspace.StoreShare.Use;
import io.holdfast.redis.keyspace.store.KeyStore;
import io.holdfast.redis.keyspace.store.StoredKey;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Estimates what a request costs, and checks that it leaves its values and the store within their limits. */
final class RequestLimits {
    /**
     * The most heap of one value, from feature level 5 on. Its snapshot record and its reply are built in one piece.
     */
    static final long MAX_VALUE_BYTES = Budget.MAX_OUTPUT;

    /** The most bytes that one command of a lock's holder can take from the reserve of a full store. */
    static final long MAX_HOLDER_GROWTH = 4 << 10;

    /** About what the hold of a key takes from {@link KeyHolds#freeBytes}, without its name. */
    private static final int HOLD_BYTES = 384;

    /** An upper estimate of the heap that one argument of a command becomes, without its characters. */
    private static final int ARGUMENT_BYTES = 256;

    private static final List<String> ON_ONE_MEMBER = List.of("sadd", "srem");

    private RequestLimits() {}

    /**
     * Tells whether a single command stays within all limits, whatever it does to the value of its key. Its reply is
     * never larger than that value, and the remaining work is enough to visit all its elements.
     */
    static boolean isSureToFit(
            List<String> command,
            Function<String, @Nullable StoredKey> keys,
            long freeBytes,
            long bytesPerAccessCheck) {
        RedisCommand found = CommandTable.COMMANDS.get(CommandTable.lowerCase(command.getFirst()));
        StoredKey key = command.size() > 1 ? keys.apply(command.get(1)) : null;
        // The later commands can change several keys, or have a reply that is larger than the value.
        if (found == null
                || key == null
                || (CommandTable.isLater(found.name()) && !ON_ONE_MEMBER.contains(found.name()))) {
            return false;
        }
        long growth = found.needsMemory() ? argumentBytes(command) : 0;
        return growth <= freeBytes
                && key.value.heapBytes() + growth <= MAX_VALUE_BYTES
                && argumentWork(command, bytesPerAccessCheck) < Budget.MAX_WORK / 4;
    }

    /** {@return the error if the request has made a value or the store larger than it may be} */
    static Optional<String> exceededLimit(Map<String, @Nullable StoredKey> before, KeyStore keys, long freeBytes) {
        long growth = 0;
        for (Map.Entry<String, @Nullable StoredKey> change : before.entrySet()) {
            StoredKey old = change.getValue();
            StoredKey now = keys.get(change.getKey());
            long grown = bytesWithHold(now) - bytesWithHold(old);
            if (now != null && grown > 0 && now.value.heapBytes() > MAX_VALUE_BYTES) {
                return Optional.of("ERR " + RedisRequest.LIMIT_REACHED + "the value of a key can take at most "
                        + MAX_VALUE_BYTES + " bytes of memory; nothing was changed");
            }
            growth += grown;
        }
        return growth <= freeBytes
                ? Optional.empty()
                : Optional.of(RedisRequest.STORE_FULL + "the command needs " + growth + " bytes, and the store has "
                        + freeBytes + " left; nothing was changed. Delete keys, or raise the limit store-mib");
    }

    /**
     * Checks a request against the share of its client. Data are the keys that do not expire or are too large for a
     * lock.
     *
     * @param keysBefore finds a key of the selected database as it was before the request
     * @return the error if the request needs more than the share
     */
    static Optional<String> exceededShare(
            List<String> command,
            Function<String, @Nullable StoredKey> keysBefore,
            Map<String, @Nullable StoredKey> before,
            KeyStore keys,
            StoreShare share) {
        long growth = 0;
        long dataGrowth = 0;
        boolean hasDeletedData = false;
        for (Map.Entry<String, @Nullable StoredKey> change : before.entrySet()) {
            StoredKey now = keys.get(change.getKey());
            growth += bytesWithHold(now) - bytesWithHold(change.getValue());
            dataGrowth += dataBytes(now) - dataBytes(change.getValue());
            hasDeletedData |= now == null && dataBytes(change.getValue()) > 0;
        }
        Use use = dataGrowth > 0 ? Use.DATA : Use.LOCK;
        if (growth <= MAX_HOLDER_GROWTH && share.keyspaceBytes(use) < Math.max(1, growth)) {
            // A lock without an expiry ends only by its release, so that release can leave data behind.
            if ((use == Use.LOCK || hasDeletedData) && HolderCommands.namesOwner(command, keysBefore)) {
                use = Use.HOLDER;
            } else if (use == Use.DATA && HolderCommands.canAcquire(command)) {
                use = Use.FOR_LOCK;
            }
        }
        return share.refusal(use, growth).map(limit -> RedisRequest.STORE_FULL + limit);
    }

    private static long dataBytes(@Nullable StoredKey key) {
        boolean isLock = key != null
                && key.deadlineMillis != StoredKey.NO_DEADLINE
                && key.countedHeapBytes <= StoreShare.MAX_LOCK_BYTES;
        return isLock ? 0 : bytesWithHold(key);
    }

    private static long bytesWithHold(@Nullable StoredKey key) {
        return key == null ? 0 : key.countedHeapBytes + HOLD_BYTES + 2L * key.name.length();
    }

    /** {@return the most heap that the arguments of a command can become} */
    static long argumentBytes(List<String> command) {
        long bytes = 0;
        for (String word : command) {
            bytes += ARGUMENT_BYTES + 2L * word.length();
        }
        return bytes;
    }

    /** Each argument can be parsed as a number, and can cause a lookup of itself or of the first key. */
    static long argumentWork(List<String> command, long bytesPerAccessCheck) {
        long lookup =
                4 + (bytesPerAccessCheck + (command.size() > 1 ? command.get(1).length() : 0)) / 32;
        long units = 0;
        for (String word : command) {
            units += lookup + word.length() / 8;
        }
        return units;
    }
}
