package io.holdfast.zookeeper.protocol;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A request of a ZooKeeper client after its handshake. */
public sealed interface KeeperRequest {
    /** A request that the tree executes. It is stored in the log as the client has sent it. */
    sealed interface OnTree extends KeeperRequest {}

    /** A request that can be part of a multi. */
    sealed interface Write extends OnTree {
        /** {@return the path of its node} */
        String path();
    }

    /** An entry of an ACL. */
    record Grant(int rights, String scheme, String id) {
        public static final int ALL_RIGHTS = 31;

        /** {@return whether an ACL gives all rights to everybody} */
        public static boolean isOpen(List<Grant> acl) {
            return !acl.isEmpty() && acl.stream().allMatch(new Grant(ALL_RIGHTS, "world", "anyone")::equals);
        }

        /** {@return whether it gives all rights to a caller, by its name or as the sender of the request} */
        public boolean isOnlyFor(String caller) {
            return rights == ALL_RIGHTS
                    && (scheme.equals("auth") || (scheme.equals("digest") && id.startsWith(caller + ":")));
        }
    }

    /** Creates a node. */
    record Create(int opCode, String path, @Nullable String data, List<Grant> acl, int flags) implements Write {}

    /** Deletes a node. As in the next two requests, version −1 matches any. */
    record Delete(String path, int version) implements Write {}

    /** Replaces the data of a node. */
    record SetData(String path, @Nullable String data, int version) implements Write {}

    /** Lets a multi fail unless a node has a version. */
    record Check(String path, int version) implements Write {}

    /** Executes all its parts or none. */
    record Multi(List<Write> parts) implements OnTree {}

    /** Reads, and can set a watch that fires once. */
    record Read(int opCode, String path, boolean setsWatch) implements OnTree {}

    /** Renews the session. */
    record Ping() implements OnTree {}

    /** Ends the session. */
    record CloseSession() implements OnTree {}

    /** Sends credentials. */
    record Auth(String scheme, String credentials) implements KeeperRequest {}

    /** Restores the watches of a client that has reconnected, and has seen all changes up to {@code seenZxid}. */
    record SetWatches(
            long seenZxid,
            List<String> data,
            List<String> missing,
            List<String> children,
            List<String> persistent,
            List<String> recursive)
            implements KeeperRequest {}

    /** Sets a watch that stays. */
    record AddWatch(String path, boolean isRecursive) implements KeeperRequest {}

    /** Checks that a watch of a type exists, and removes it if {@code removes} is set. */
    record FindWatch(String path, int type, boolean removes) implements KeeperRequest {}

    /** A request that only gets this error. */
    record Invalid(int error) implements KeeperRequest {}

    /** An operation that this port does not have. It only gets this error. */
    record Unsupported(int opCode, int error) implements KeeperRequest {}

    /** Reads an opcode and the request after it. Never fails: a malformed request is {@link Invalid}. */
    static KeeperRequest read(JuteReader in) {
        try {
            return read(in.readInt(), in);
        } catch (IllegalArgumentException e) {
            return new Invalid(KeeperError.MARSHALLING_ERROR);
        }
    }

    private static KeeperRequest read(int opCode, JuteReader in) {
        return switch (opCode) {
            case OpCode.CREATE,
                    OpCode.CREATE2,
                    OpCode.CREATE_CONTAINER,
                    OpCode.CREATE_TTL,
                    OpCode.DELETE,
                    OpCode.SET_DATA -> readWrite(opCode, in);
            case OpCode.MULTI -> readMulti(in);
            case OpCode.EXISTS, OpCode.GET_DATA, OpCode.GET_CHILDREN, OpCode.GET_CHILDREN2 ->
                new Read(opCode, in.readString(), in.readBoolean());
            case OpCode.GET_ACL, OpCode.SYNC, OpCode.GET_EPHEMERALS, OpCode.GET_ALL_CHILDREN_NUMBER ->
                new Read(opCode, in.readString(), false);
            case OpCode.PING -> new Ping();
            case OpCode.CLOSE_SESSION -> new CloseSession();
            case OpCode.AUTH -> {
                var unusedType = in.readInt();
                yield new Auth(in.readString(), in.readString());
            }
            case OpCode.SET_WATCHES ->
                new SetWatches(in.readLong(), paths(in), paths(in), paths(in), List.of(), List.of());
            case OpCode.SET_WATCHES2 ->
                new SetWatches(in.readLong(), paths(in), paths(in), paths(in), paths(in), paths(in));
            case OpCode.ADD_WATCH -> {
                String path = in.readString();
                int mode = in.readInt();
                yield mode == 0 || mode == 1 ? new AddWatch(path, mode == 1) : new Invalid(KeeperError.BAD_ARGUMENTS);
            }
            case OpCode.CHECK_WATCHES, OpCode.REMOVE_WATCHES ->
                new FindWatch(in.readString(), in.readInt(), opCode == OpCode.REMOVE_WATCHES);
            case OpCode.SET_ACL -> {
                var unusedPath = in.readString();
                yield new Unsupported(
                        opCode, Grant.isOpen(readAcl(in)) ? KeeperError.UNIMPLEMENTED : KeeperError.INVALID_ACL);
            }
            default -> new Unsupported(opCode, KeeperError.UNIMPLEMENTED);
        };
    }

    private static List<String> paths(JuteReader in) {
        return in.readList(JuteReader::readString);
    }

    private static Write readWrite(int opCode, JuteReader in) {
        return switch (opCode) {
            case OpCode.CREATE, OpCode.CREATE2, OpCode.CREATE_CONTAINER, OpCode.CREATE_TTL -> {
                Create create = new Create(opCode, in.readString(), in.readData(), readAcl(in), in.readInt());
                if (opCode == OpCode.CREATE_TTL) {
                    var unusedTtl = in.readLong();
                }
                yield create;
            }
            case OpCode.DELETE -> new Delete(in.readString(), in.readInt());
            case OpCode.SET_DATA -> new SetData(in.readString(), in.readData(), in.readInt());
            case OpCode.CHECK -> new Check(in.readString(), in.readInt());
            default -> throw new IllegalArgumentException("opcode " + opCode + " cannot be part of a multi");
        };
    }

    private static Multi readMulti(JuteReader in) {
        List<Write> parts = new ArrayList<>();
        while (true) {
            int opCode = in.readInt();
            boolean isEnd = in.readBoolean();
            var unusedError = in.readInt();
            if (isEnd) {
                return new Multi(parts);
            }
            parts.add(readWrite(opCode, in));
        }
    }

    private static List<Grant> readAcl(JuteReader in) {
        return in.readList(entry -> new Grant(entry.readInt(), entry.readString(), entry.readString()));
    }
}
