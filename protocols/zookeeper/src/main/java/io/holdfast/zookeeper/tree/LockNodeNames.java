package io.holdfast.zookeeper.tree;

import io.holdfast.core.model.Bounds;
import io.holdfast.core.model.Bytes;
import io.holdfast.core.model.LockName;
import io.holdfast.zookeeper.protocol.KeeperError;
import io.holdfast.zookeeper.protocol.ZnodePaths;
import java.util.List;
import java.util.Locale;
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

    /** An id with the mark by which Curator and go-zookeeper announce it, or the placeholder of ZooKeeper's manual. */
    private static final Pattern MARKED_ID = Pattern.compile("(?:_c_)?(?:" + ID.pattern() + ")|^guid");

    private static final Pattern SEPARATOR = Pattern.compile("[-_.:#]");

    /** The mark of a reader in the shared lock of ZooKeeper's manual. It waits only for nodes with the next mark. */
    private static final String PLAIN_READER = "read";

    private static final String PLAIN_WRITER = "write";

    /** The words that recipes put into the names of all their nodes. Any other word can be the id of one client. */
    private static final List<String> WORDS = List.of(
            "",
            "lock",
            "rlock",
            "zlock",
            "locknode",
            "latch",
            "lease",
            "read",
            "writ",
            "write",
            "leader",
            "election",
            "candidate",
            "member",
            "node",
            "seq",
            "n",
            "x");

    /** Further such words, from {@link io.holdfast.core.model.ReplayLevels#MORE_ZOOKEEPER_WORDS} on. */
    private static final List<String> MORE_WORDS = List.of("child", "mutex", "p", "proc", "request");

    private LockNodeNames() {}

    /** {@return the path of a sequential node} */
    static String numbered(String prefix, long number) {
        // In ZooKeeper the number becomes negative, and recipes then take the newest node for the oldest.
        KeeperFailure.require(number <= Integer.MAX_VALUE, KeeperError.SYSTEM_ERROR);
        String digits = Long.toString(number);
        return prefix + "0".repeat(DIGITS - digits.length()) + digits;
    }

    /** {@return the digits at the end of the path of a sequential node} */
    static String numberOf(String path) {
        return path.substring(path.length() - DIGITS);
    }

    /** {@return the lock with the name of a node; empty if that is no valid lock name} */
    static Optional<LockName> lockAt(String path) {
        String name = Bytes.decodeUtf8(path.substring(1));
        return Bounds.name(name).isEmpty() ? Optional.of(new LockName(name)) : Optional.empty();
    }

    /** {@return the path that has the name of a lock} */
    static String pathOf(LockName lock) {
        return "/" + Bytes.encodeUtf8(lock.value());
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

    /**
     * {@return the prefix of a gate that the recipe sorts and counts like a writer's node, and never takes for its own}
     * Empty for an unknown name: a gate that keeps an unknown word can have the client's id, and one without it can be
     * filtered out.
     */
    static Optional<String> respectedGatePrefix(String prefix, boolean hasMoreWords) {
        String name = ZnodePaths.nameOf(prefix);
        String word = wordOf(name);
        if (!WORDS.contains(word) && !(hasMoreWords && MORE_WORDS.contains(word))) {
            return Optional.empty();
        }
        String gate = ZnodePaths.nameOf(gatePrefix(prefix)).replace(PLAIN_READER, PLAIN_WRITER);
        // For an unknown spelling of "read", the matching name of a writer is unknown, so no gate is safe.
        String lower = gate.toLowerCase(Locale.ROOT);
        return lower.contains(PLAIN_READER) || lower.contains("rlock")
                ? Optional.empty()
                : Optional.of(prefix.substring(0, prefix.length() - name.length()) + gate);
    }

    /** {@return the start of the name of a sequential node without its ids and separators, in lower case} */
    static String wordOf(String name) {
        return SEPARATOR
                .matcher(MARKED_ID.matcher(name).replaceAll(""))
                .replaceAll("")
                .toLowerCase(Locale.ROOT);
    }

    /** {@return the path of a sequential node without its number} */
    static String prefixOf(String path) {
        return path.substring(0, path.length() - DIGITS);
    }

    /** {@return a prefix without the ids that are recognized, and with the marks of Curator's and kazoo's writers} */
    static String gatePrefix(String prefix) {
        String name = ZnodePaths.nameOf(prefix);
        return prefix.substring(0, prefix.length() - name.length())
                + ID.matcher(name)
                        .replaceAll(id -> HEX_DIGIT.matcher(id.group()).replaceAll("f"))
                        .replace(CURATOR_READER, CURATOR_WRITER)
                        .replace(KAZOO_READER, KAZOO_WRITER);
    }
}
