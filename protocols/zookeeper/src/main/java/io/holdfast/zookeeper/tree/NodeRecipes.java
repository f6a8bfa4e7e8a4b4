package io.holdfast.zookeeper.tree;

import io.holdfast.core.model.Bytes;
import io.holdfast.core.model.LockName;
import io.holdfast.zookeeper.protocol.ZnodePaths;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/** Tells from the stored nodes which recipe their clients follow. The result is only for diagnosis. */
final class NodeRecipes {
    private static final int MAX_EXAMINED_NODES = 20;
    private static final Pattern NUMBERED = Pattern.compile("(?s).*\\d{10}");

    /**
     * The words in the nodes of locks. Those of elections and groups are missing, and so are Curator's leases, which
     * several clients can hold.
     */
    private static final List<String> LOCK_WORDS =
            List.of("lock", "rlock", "zlock", "locknode", "mutex", "writ", "write");

    private NodeRecipes() {}

    /** {@return whether a waiting node is that of a known lock} */
    static boolean blocksThread(Znode node) {
        return isInQueue(node)
                && (LockNodeNames.isReader(node.path())
                        || LOCK_WORDS.contains(
                                LockNodeNames.wordOf(ZnodePaths.nameOf(LockNodeNames.prefixOf(node.path())))));
    }

    /** {@return a description of a node at, below or beside a name that follows no known recipe for its lock} */
    static Optional<String> unknownUse(ZnodeTree tree, LockName name) {
        String path = LockNodeNames.pathOf(name);
        return find(
                        tree.children(path),
                        it -> it.kind() == Znode.Kind.EPHEMERAL && !isInQueue(it),
                        "is not sequential, so it is a lock of its own")
                .or(() -> find(
                        tree.children(path),
                        NodeRecipes::hasUnknownName,
                        "has an unknown name, so it cannot wait for another protocol"))
                .or(() -> find(
                        tree.siblingsStartingWith(path),
                        it -> isNumbered(it, path),
                        "is beside the path of the lock instead of below it"))
                .or(() -> find(
                        Optional.ofNullable(tree.get(path)).stream().toList(),
                        NodeRecipes::isPersistentData,
                        "is persistent, so it is not a lock"))
                .or(() ->
                        find(tree.children(path), NodeRecipes::isPersistentData, "is persistent, so it is not a lock"));
    }

    /** Uses no stream, which would first count all nodes of a view. */
    private static Optional<String> find(Collection<Znode> nodes, Predicate<Znode> matches, String problem) {
        Iterator<Znode> rest = nodes.iterator();
        for (int i = 0; i < MAX_EXAMINED_NODES && rest.hasNext(); i++) {
            Znode node = rest.next();
            if (matches.test(node)) {
                return Optional.of("the ZooKeeper node " + Bytes.decodeUtf8(node.path()) + " " + problem);
            }
        }
        return Optional.empty();
    }

    private static boolean isInQueue(Znode node) {
        return node.kind() == Znode.Kind.EPHEMERAL
                && node.claim() != null
                && !node.path().equals(LockNodeNames.pathOf(node.claim().lock()));
    }

    private static boolean hasUnknownName(Znode node) {
        return isInQueue(node)
                && LockNodeNames.respectedGatePrefix(LockNodeNames.prefixOf(node.path()), true)
                        .isEmpty();
    }

    /** {@return whether a node is a path with a number, as {@code /jobs/mail-N} is for {@code /jobs/mail}} */
    private static boolean isNumbered(Znode node, String path) {

        boolean isSequential = node.kind() == Znode.Kind.EPHEMERAL
                && NUMBERED.matcher(node.path()).matches();
        String prefix = isSequential ? LockNodeNames.prefixOf(node.path()) : "";
        return prefix.startsWith(path)
                && LockNodeNames.wordOf(prefix.substring(path.length())).isEmpty();
    }

    private static boolean isPersistentData(Znode node) {
        return node.kind() == Znode.Kind.PERSISTENT
                && node.content().length() > 0
                && node.children().count() == 0;
    }
}
