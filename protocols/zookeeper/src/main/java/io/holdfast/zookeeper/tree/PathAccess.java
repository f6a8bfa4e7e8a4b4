package io.holdfast.zookeeper.tree;

import io.holdfast.core.keyspace.NamePrefixes;
import io.holdfast.zookeeper.protocol.JuteReader;
import io.holdfast.zookeeper.protocol.JuteWriter;
import io.holdfast.zookeeper.protocol.ZnodePaths;
import java.util.List;

/**
 * The sender of a command, and the nodes that it can use. A path counts as the lock name after its first slash. All
 * strings have one byte of UTF-8 in each character.
 *
 * @param caller the name of the sender; empty if it has no credentials
 * @param principal the principal for whose limits its locks count; empty if there is none
 * @param isAdministrator whether it can do everything
 * @param readable the name prefixes of the locks that it can read
 * @param writable the name prefixes of the locks that it can acquire
 */
public record PathAccess(
        String caller, String principal, boolean isAdministrator, List<String> readable, List<String> writable) {

    /** Counts for the budget of a command, so a change needs a new feature level. */
    private static final int BYTES_PER_PREFIX = 16;

    void write(JuteWriter out) {
        out.addString(caller)
                .addString(principal)
                .addBoolean(isAdministrator)
                .addStrings(readable)
                .addStrings(writable);
    }

    static PathAccess read(JuteReader in) {
        return new PathAccess(
                in.readString(),
                in.readString(),
                in.readBoolean(),
                in.readList(JuteReader::readString),
                in.readList(JuteReader::readString));
    }

    /** {@return the bytes that the checks of one operation compare at most, with a share for each prefix} */
    public int size() {
        return caller.length()
                + principal.length()
                + NamePrefixes.cost(readable, BYTES_PER_PREFIX)
                + NamePrefixes.cost(writable, BYTES_PER_PREFIX);
    }

    /** {@return whether it can read the data of a node} Curator reads ZooKeeper's configuration when it starts. */
    public boolean canRead(String path) {
        return covers(readable, path) || path.equals(ZnodeTree.CONFIG);
    }

    /** {@return whether it can read everything below a node} */
    public boolean canList(String path) {
        return covers(readable, path.equals(ZnodePaths.ROOT) ? path : path + "/");
    }

    /** {@return whether it can learn if a node exists} Recipes check each parent before they create it. */
    public boolean canFind(String path) {
        return canRead(path) || leadsTo(readable, path);
    }

    /** {@return whether the ACL of a node lets it use that node} */
    boolean passesAcl(Znode node) {
        return isAdministrator || node.creator().isEmpty() || node.creator().equals(caller);
    }

    boolean canWrite(String path) {
        return covers(writable, path);
    }

    /** {@return whether a node is a parent, at any distance, of nodes that it can write} */
    boolean needsAsParent(String path) {
        return leadsTo(writable, path);
    }

    private boolean covers(List<String> prefixes, String path) {
        return isAdministrator || NamePrefixes.cover(prefixes, path, 1);
    }

    private static boolean leadsTo(List<String> prefixes, String path) {
        if (path.length() <= 1) {
            return true;
        }
        String start = path.substring(1) + "/";
        return prefixes.stream().anyMatch(prefix -> prefix.startsWith(start));
    }
}
