package io.holdfast.etcd.keyspace;

import com.google.protobuf.ByteString;
import io.holdfast.core.keyspace.Budget;
import io.holdfast.etcd.v1.EtcdCommand;
import io.holdfast.etcd.v1.LeaseRecord;
import io.holdfast.etcd.v1.Sender;
import java.util.List;

/** Checks what the sender of a command can do. Each {@code require} method throws {@link EtcdError#DENIED}. */
final class KeyPermissions {
    private final Sender sender;
    private final boolean canDoAll;
    private final List<KeyRange> readable;
    private final List<KeyRange> writable;
    private final Budget budget;

    KeyPermissions(EtcdCommand command, Budget budget) {
        this.sender = command.getSender();
        this.canDoAll = !command.hasSender() || sender.getIsAdministrator();
        this.readable = ranges(sender.getReadableList());
        this.writable = ranges(sender.getWritableList());
        this.budget = budget;
    }

    private static List<KeyRange> ranges(List<ByteString> prefixes) {
        return prefixes.stream().map(it -> KeyRange.prefix(KeyRange.latin1(it))).toList();
    }

    /** {@return the name of the sender; empty if it has no credentials} */
    String name() {
        return sender.getName();
    }

    String principal() {
        return sender.getPrincipal();
    }

    boolean areIdsBound() {
        return sender.getAreIdsBound();
    }

    boolean canDoAll() {
        return canDoAll;
    }

    void requireRead(KeyRange range) {
        require(covers(readable, range));
    }

    void requireWrite(KeyRange range) {
        require(covers(writable, range));
    }

    void requireWrite(String key) {
        require(canWrite(key));
    }

    boolean canWrite(String key) {
        return canDoAll || covers(writable, KeyRange.only(key));
    }

    void requireWriteSomewhere() {
        require(canDoAll || !writable.isEmpty());
    }

    /** {@return whether the sender has granted a lease, or the lease is from a client without credentials} */
    boolean owns(LeaseRecord lease) {
        return canDoAll || lease.getOwner().isEmpty() || lease.getOwner().equals(name());
    }

    void require(boolean isAllowed) {
        if (!isAllowed) {
            throw EtcdError.DENIED.exception();
        }
    }

    private boolean covers(List<KeyRange> prefixes, KeyRange range) {
        if (canDoAll) {
            return true;
        }
        for (KeyRange prefix : prefixes) {
            budget.chargeScan(64 + prefix.start().length());
            if (prefix.contains(range)) {
                return true;
            }
        }
        return false;
    }
}
