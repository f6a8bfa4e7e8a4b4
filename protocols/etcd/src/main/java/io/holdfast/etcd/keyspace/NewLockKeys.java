package io.holdfast.etcd.keyspace;

import io.holdfast.etcd.v1.Compare;
import io.holdfast.etcd.v1.RequestOp;
import io.holdfast.etcd.v1.StoredKeyValue;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Decides which keys of one txn become requests in the lock table, and creates their gates. */
sealed interface NewLockKeys permits LeasedKeys, TestedKeys {
    /**
     * Creates the gates that the txn needs, before its writes.
     *
     * @param comparisons those that have selected the operations
     * @return whether the comparisons must be repeated, because they can now select other operations
     */
    boolean createGates(List<Compare> comparisons, List<RequestOp> operations);

    /** Refuses the selected operations if they exceed a limit or a permission. Called once, before the writes. */
    void check();

    /**
     * Gives a key its role, or refuses its put.
     *
     * @param before the key before the put; null if it does not exist
     * @param after the key as the put stores it
     */
    void assignRole(String key, @Nullable StoredKeyValue before, StoredKeyValue.Builder after);

    /** {@return the keys for which a comparison asks whether they exist} */
    static SortedSet<String> testedKeys(List<Compare> comparisons) {
        SortedSet<String> keys = new TreeSet<>();
        comparisons.stream()
                .filter(NewLockKeys::isTestOfExistence)
                .forEach(it -> keys.add(KeyRange.latin1(it.getKey())));
        return keys;
    }

    /** A comparison of a revision or the version with 0, or "less than 1". */
    private static boolean isTestOfExistence(Compare compare) {
        long operand = switch (compare.getTarget()) {
            case CREATE -> compare.getCreateRevision();
            case MOD -> compare.getModRevision();
            case VERSION -> compare.getVersion();
            default -> -1;
        };
        return compare.getRangeEnd().isEmpty() && operand == (compare.getResult() == Compare.Result.LESS ? 1 : 0);
    }
}
