package io.holdfast.zookeeper.tree;

import io.holdfast.core.model.Bounds;
import io.holdfast.core.model.LockName;
import io.holdfast.zookeeper.protocol.KeeperError;
import io.holdfast.zookeeper.protocol.ZnodePaths;
import java.util.Optional;
import java.util.regex.Pattern;

/** What the names of nodes mean in the lock recipes of Curator, kazoo and others. */
final class LockNodeNames {
    private static final int DIGITS = 10;
    private static final String CURATOR_READER = "__READ__";
    private static final String CURATOR_WRITER = "__WRIT__";
    private static final String KAZOO_READER = "__rlock__";
    private static final String KAZOO_WRITER = "__lock__";

    /** The id by which a recipe finds its own node after a lost reply: a UUID, or at least 16 hex digits. */
    private static final Pattern ID =
            Pattern.compile("\\p{XDigit}{8}(?:-\\p{XDigit}{4}){3}-\\p{XDigit}{12}|\\p{XDigit}{16,}");

    private static final Pattern HEX_DIGIT = Pattern.compile("\\p{XDigit}");

    private LockNodeNames() {}

    /** {@return the path of a sequential node} */
    static String numbered(String prefix, long number) {
        // In ZooKeeper the number becomes negative, and recipes then take the newest node for the oldest.
        KeeperFailure.unless(number <= Integer.MAX_VALUE, KeeperError.SYSTEM_ERROR);
        String digits = Long.toString(number);
        return prefix + "0".repeat(DIGITS - digits.length()) + digits;
    }

    /** {@return the lock with the name of a node; empty if that is no valid lock name} */
    static Optional<LockName> lockAt(String path) {
        String name = ZnodePaths.toText(path.substring(1));
        return Bounds.name(name).isEmpty() ? Optional.of(new LockName(name)) : Optional.empty();
    }

    /** {@return the path that has the name of a lock} */
    static String pathOf(LockName lock) {
        return "/" + ZnodePaths.toBytes(lock.value());
    }

    /**
     * {@return the path of the lock for which an ephemeral sequential node waits} This is its parent. For the lease of
     * a Curator semaphore, {@code P/leases/…lease-N}, it is {@code P}.
     */
    static String lockPathOfSequential(String prefix) {
        String parent = ZnodePaths.parentOf(prefix);
        return prefix.endsWith("lease-") && parent.endsWith("/leases") ? ZnodePaths.parentOf(parent) : parent;
    }

    static boolean isReader(String path) {
        String name = ZnodePaths.nameOf(path);
        return name.contains(CURATOR_READER) || name.contains(KAZOO_READER);
    }

    /**
     * {@return how the name of a writer's node ends, if this is the node with which a Curator writer also reads} The
     * two have the same number.
     */
    static Optional<String> writerSuffixOf(String path) {
        int number = path.length() - DIGITS;
        return path.startsWith(CURATOR_READER, number - CURATOR_READER.length())
                ? Optional.of(CURATOR_WRITER + path.substring(number))
                : Optional.empty();
    }

    /** {@return the prefix of a gate, which a recipe sorts like a writer's node but does not take for its own} */
    static String gatePrefix(String prefix) {
        String name = ZnodePaths.nameOf(prefix);
        return prefix.substring(0, prefix.length() - name.length())
                + ID.matcher(name)
                        .replaceAll(id -> HEX_DIGIT.matcher(id.group()).replaceAll("f"))
                        .replace(CURATOR_READER, CURATOR_WRITER)
                        .replace(KAZOO_READER, KAZOO_WRITER);
    }
}
