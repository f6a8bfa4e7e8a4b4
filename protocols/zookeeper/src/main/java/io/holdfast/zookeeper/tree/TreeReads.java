package io.holdfast.zookeeper.tree;

import static io.holdfast.zookeeper.tree.KeeperFailure.require;

import io.holdfast.core.keyspace.Budget;
import io.holdfast.core.model.ReplayLevels;
import io.holdfast.zookeeper.protocol.JuteWriter;
import io.holdfast.zookeeper.protocol.KeeperError;
import io.holdfast.zookeeper.protocol.KeeperRequest;
import io.holdfast.zookeeper.protocol.OpCode;
import io.holdfast.zookeeper.protocol.ZnodePaths;
import java.util.ArrayList;
import java.util.List;

/** Answers one request that reads the tree. */
record TreeReads(ZnodeTree tree, long session, PathAccess access, Budget budget, int featureLevel) {
    private static final int READ_RIGHT = 1;

    /** {@return the body of the reply} Throws {@link KeeperFailure}. */
    String answer(KeeperRequest.Read read) {
        String path = read.path();
        JuteWriter out = new JuteWriter();
        switch (read.opCode()) {
            case OpCode.EXISTS -> {
                require(path.indexOf('\0') < 0, KeeperError.BAD_ARGUMENTS);
                writeStat(find(path, access.canFind(path)), out);
            }
            case OpCode.GET_DATA -> {
                // A cache reads the folder that it lists. The data of any other node is the value of another lock.
                boolean hasFolderAccess = featureLevel >= ReplayLevels.ZOOKEEPER_FOLDER_ACCESS;
                Znode node = open(path, access.canRead(path) || (hasFolderAccess && access.canList(path)));
                require(access.canRead(path) || node.canHaveChildren(), KeeperError.NO_AUTH);
                charge(node.content().length());
                writeStat(node, out.addString(node.content().data()));
            }
            case OpCode.GET_CHILDREN -> writeChildren(open(path, access.canList(path)), out);
            case OpCode.GET_CHILDREN2 -> {
                Znode node = open(path, access.canList(path));
                writeStat(node, writeChildren(node, out));
            }
            case OpCode.GET_ACL -> {
                Znode node = open(path, access.canFind(path));
                out.addInt(1).addInt(path.equals(ZnodeTree.CONFIG) ? READ_RIGHT : KeeperRequest.Grant.ALL_RIGHTS);
                boolean isOpen = node.creator().isEmpty();
                // ZooKeeper also shows x for a hash that it hides.
                out.addString(isOpen ? "world" : "digest").addString(isOpen ? "anyone" : node.creator() + ":x");
                writeStat(node, out);
            }
            case OpCode.GET_ALL_CHILDREN_NUMBER -> out.addInt(countBelow(open(path, access.canList(path))));
            case OpCode.GET_EPHEMERALS -> out.addStrings(ephemerals(path.isBlank() ? "" : path));
            case OpCode.SYNC -> out.addString(path); // the node has made this read linearizable
            default -> throw new KeeperFailure(KeeperError.UNIMPLEMENTED);
        }
        return out.toString();
    }

    /**
     * A recipe can let a node hold that waits in the lock table, for example if several locks share a parent. Such a
     * node shows the last change of its siblings, which is later than every mzxid that a deleted one has shown
     * (invariant I2).
     */
    private void writeStat(Znode node, JuteWriter out) {
        long least = featureLevel >= ReplayLevels.ORDERED_ZXIDS && node.isWaiting()
                ? tree.existing(ZnodePaths.parentOf(node.path())).children().zxid()
                : 0;
        node.writeStat(out, least);
    }

    /** Finds a node for a request that its ACL restricts. */
    private Znode open(String path, boolean isAllowed) {
        Znode node = find(path, isAllowed);
        require(access.passesAcl(node), KeeperError.NO_AUTH);
        return node;
    }

    private Znode find(String path, boolean isAllowed) {
        require(isAllowed, KeeperError.NO_AUTH);
        Znode node = tree.get(path);
        if (node == null) {
            throw new KeeperFailure(KeeperError.NO_NODE);
        }
        return node;
    }

    private void charge(int bytes) {
        budget.chargeWork(1 + bytes / 64);
        budget.chargeOutput(Integer.BYTES + bytes);
    }

    private JuteWriter writeChildren(Znode node, JuteWriter out) {
        out.addInt(node.children().count());
        for (Znode child : tree.children(node.path())) {
            String name = ZnodePaths.nameOf(child.path());
            charge(name.length());
            out.addString(name);
        }
        return out;
    }

    private int countBelow(Znode node) {
        int count = node.children().count();
        for (Znode unused : tree.belowChildren(node.path())) {
            budget.chargeWork(1);
            count++;
        }
        return count;
    }

    private List<String> ephemerals(String prefix) {
        List<String> paths = new ArrayList<>();
        for (String path : tree.ephemerals(session).tailSet(prefix)) {
            if (!path.startsWith(prefix)) {
                break;
            }
            charge(path.length());
            paths.add(path);
        }
        return paths;
    }
}
