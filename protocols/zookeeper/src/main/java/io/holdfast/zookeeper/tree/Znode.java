package io.holdfast.zookeeper.tree;

import io.holdfast.core.model.Bytes;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import io.holdfast.zookeeper.protocol.JuteReader;
import io.holdfast.zookeeper.protocol.JuteWriter;
import org.jspecify.annotations.Nullable;

/**
 * A node of the tree.
 *
 * @param session the session of an ephemeral node; otherwise 0
 * @param claim the request in the lock table that the node stands for, or that a gate holds back; null if there is none
 * @param creator the only caller that can use it, apart from administrators; empty if its ACL is open
 * @param principal the principal that has created it or last enlarged its data, and for which its bytes count; empty if
 *     there is none
 */
record Znode(
        String path,
        Kind kind,
        long session,
        long czxid,
        long ctime,
        Content content,
        Children children,
        @Nullable Claim claim,
        String creator,
        String principal) {
    /** The owner that clients see in a gate. No session has this id. */
    private static final long GATE_OWNER = 1;

    private static final int FORMAT = 1;

    /** Only a node with a creator has this format, so that all other records stay readable for older versions. */
    private static final int FORMAT_WITH_CREATOR = 2;

    /** Only a node with a principal has this format. */
    private static final int FORMAT_WITH_PRINCIPAL = 3;

    enum Kind {
        PERSISTENT('p'),
        CONTAINER('c'),
        EPHEMERAL('e'),
        /** Stands for clients of other protocols, see {@link LockClaims}. */
        GATE('g');

        private final char tag;

        Kind(char tag) {
            this.tag = tag;
        }

        static Kind of(int tag) {
            for (Kind kind : values()) {
                if (kind.tag == tag) {
                    return kind;
                }
            }
            throw new IllegalArgumentException("a node has the unknown kind " + tag);
        }
    }

    /** The data of a node, with the zxid and the wall time of its last change. */
    record Content(@Nullable String data, int version, long zxid, long time) {
        int length() {
            return data == null ? 0 : data.length();
        }
    }

    /**
     * What a node knows about its children.
     *
     * @param created how many it has ever had, which is the next sequence number
     * @param zxid the last creation or deletion of a child
     * @param deleteAtNanos the lease time at which an empty container is deleted; otherwise 0
     */
    record Children(long created, int count, long zxid, long deleteAtNanos) {}

    /**
     * A request in the lock table.
     *
     * @param token its fencing token; 0 while it waits
     */
    record Claim(LockName lock, LeaseOwner.OneShot owner, long token) {}

    Znode with(Content changed) {
        return new Znode(path, kind, session, czxid, ctime, changed, children, claim, creator, principal);
    }

    Znode with(Children changed) {
        return new Znode(path, kind, session, czxid, ctime, content, changed, claim, creator, principal);
    }

    /** All nodes of a principal share one string. */
    Znode withPrincipal(String changed) {
        return new Znode(path, kind, session, czxid, ctime, content, children, claim, creator, changed.intern());
    }

    Znode withToken(long token) {
        Claim granted = claim == null ? null : new Claim(claim.lock, claim.owner, token);
        return new Znode(path, kind, session, czxid, ctime, content, children, granted, creator, principal);
    }

    boolean canHaveChildren() {
        return kind == Kind.PERSISTENT || kind == Kind.CONTAINER;
    }

    /** {@return whether it is a gate at the path of a lock, and not in a queue} */
    boolean isPlainGate() {
        return kind == Kind.GATE && claim == null;
    }

    /** {@return whether it stands for a request that the lock table has not granted} */
    boolean isWaiting() {
        return claim != null && claim.token == 0;
    }

    /** A grant sets the mzxid to the token, and notifies nobody. Caches need it to grow when the data changes. */
    private long mzxid(long leastWhileWaiting) {
        if (claim == null) {
            return content.zxid;
        }
        if (claim.token == 0) {
            return Math.max(leastWhileWaiting, content.zxid);
        }
        return content.version == 0 ? claim.token : Math.max(claim.token, content.zxid);
    }

    /** Writes ZooKeeper's record {@code Stat}. */
    JuteWriter writeStat(JuteWriter out) {
        return writeStat(out, 0);
    }

    /** The same, with the least mzxid that it shows while it waits. */
    JuteWriter writeStat(JuteWriter out, long leastWhileWaiting) {
        return out.addLong(czxid)
                .addLong(mzxid(leastWhileWaiting))
                .addLong(ctime)
                .addLong(content.time)
                .addInt(content.version)
                .addInt((int) (2 * children.created - children.count))
                .addInt(0) // the version of the ACL
                .addLong(kind == Kind.GATE ? GATE_OWNER : session)
                .addInt(content.length())
                .addInt(children.count)
                .addLong(children.zxid);
    }

    /** {@return an upper estimate of its heap, with its entries in all indexes} */
    long bytes() {
        return 500
                + 3L * path.length()
                + content.length()
                + creator.length()
                + (claim == null ? 0 : 400 + 2L * claim.lock.value().length());
    }

    /** {@return the content of its snapshot record} */
    String encode() {
        int format = !principal.isEmpty() ? FORMAT_WITH_PRINCIPAL : creator.isEmpty() ? FORMAT : FORMAT_WITH_CREATOR;
        JuteWriter out = new JuteWriter()
                .addByte(format)
                .addByte(kind.tag)
                .addLong(session)
                .addLong(czxid)
                .addLong(ctime)
                .addString(content.data)
                .addInt(content.version)
                .addLong(content.zxid)
                .addLong(content.time)
                .addLong(children.created)
                .addInt(children.count)
                .addLong(children.zxid)
                .addLong(children.deleteAtNanos)
                .addBoolean(claim != null);
        if (claim != null) {
            out.addString(Bytes.encodeUtf8(claim.lock.value()))
                    .addString(claim.owner.id())
                    .addLong(claim.token);
        }
        if (format != FORMAT) {
            out.addString(creator);
        }
        return (principal.isEmpty() ? out : out.addString(Bytes.encodeUtf8(principal))).toString();
    }

    static Znode decode(String path, String record) {
        JuteReader in = new JuteReader(record);
        int format = in.readByte();
        if (format < FORMAT || format > FORMAT_WITH_PRINCIPAL) {
            throw new IllegalArgumentException(
                    "a node has format " + format + "; this version knows " + FORMAT + " to " + FORMAT_WITH_PRINCIPAL);
        }
        return new Znode(
                path,
                Kind.of(in.readByte()),
                in.readLong(),
                in.readLong(),
                in.readLong(),
                new Content(in.readData(), in.readInt(), in.readLong(), in.readLong()),
                new Children(in.readLong(), in.readInt(), in.readLong(), in.readLong()),
                in.readBoolean()
                        ? new Claim(
                                new LockName(Bytes.decodeUtf8(in.readString())),
                                new LeaseOwner.OneShot(in.readString()),
                                in.readLong())
                        : null,
                format == FORMAT ? "" : in.readString(),
                format == FORMAT_WITH_PRINCIPAL
                        ? Bytes.decodeUtf8(in.readString()).intern()
                        : "");
    }
}
