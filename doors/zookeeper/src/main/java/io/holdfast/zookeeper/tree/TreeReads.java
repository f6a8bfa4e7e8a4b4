package io.holdfast.zookeeper.tree;

import static io.holdfast.zookeeper.tree.KeeperFailure.unless;

import io.holdfast.core.keyspace.Budget;
import io.holdfast.zookeeper.protocol.JuteWriter;
import io.holdfast.zookeeper.protocol.KeeperError;
import io.holdfast.zookeeper.protocol.KeeperRequest;
import io.holdfast.zookeeper.protocol.OpCode;
import io.holdfast.zookeeper.protocol.ZnodePaths;
import java.util.ArrayList;
import java.util.List;

/** Answers one request that reads the tree. */
record TreeReads(ZnodeTree tree, long session, PathAccess access, Budget budget) {
    private static final int READ_RIGHT = 1;
    private static final int ALL_RIGHTS = 31;

    /** {@return the body of the reply} Throws {@link KeeperFailure}. */
    String answer(KeeperRequest.Read read) {
        String path = read.path();
        JuteWriter out = new JuteWriter();
        switch (read.opCode()) {
            case OpCode.EXISTS -> {
                unless(path.indexOf('\0') < 0, KeeperError.BAD_ARGUMENTS);
                find(path, access.canFind(path)).writeStat(out);
            }
            case OpCode.GET_DATA -> {
                Znode node = find(path, access.canRead(path));
                charge(node.content().length());
                node.writeStat(out.addString(node.content().data()));
            }
            case OpCode.GET_CHILDREN -> writeChildren(find(path, access.canList(path)), out);
            case OpCode.GET_CHILDREN2 -> {
                Znode node = find(path, access.canList(path));
                node.writeStat(writeChildren(node, out));
            }
            case OpCode.GET_ACL -> {
                Znode node = find(path, access.canFind(path));
                out.addInt(1).addInt(path.equals(ZnodeTree.CONFIG) ? READ_RIGHT : ALL_RIGHTS);
                node.writeStat(out.addString("world").addString("anyone"));
            }
            case OpCode.GET_ALL_CHILDREN_NUMBER -> out.addInt(countBelow(find(path, access.canList(path))));
            case OpCode.GET_EPHEMERALS -> out.addStrings(ephemerals(path.isBlank() ? "" : path));
            case OpCode.SYNC -> out.addString(path); // each read is up to date anyway
            default -> throw new KeeperFailure(KeeperError.UNIMPLEMENTED);
        }
        return out.toString();
    }

    private Znode find(String path, boolean isAllowed) {
        unless(isAllowed, KeeperError.NO_AUTH);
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
