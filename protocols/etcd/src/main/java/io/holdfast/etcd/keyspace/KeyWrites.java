package io.holdfast.etcd.keyspace;

import io.holdfast.core.keyspace.KeyspaceLocks;
import io.holdfast.etcd.v1.HistoryRecord;
import io.holdfast.etcd.v1.KeyEvent;
import io.holdfast.etcd.v1.KeyValue;
import io.holdfast.etcd.v1.LeaseRecord;
import io.holdfast.etcd.v1.StoredKeyValue;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The changes of one command. Each is visible at once, and all are either undone or added to the history. Revisions are
 * fencing tokens, so they are comparable with those of all other clients.
 */
final class KeyWrites {
    private final EtcdState state;
    private final KeyspaceLocks locks;
    private final List<Write> writes = new ArrayList<>();
    private final List<Runnable> undo = new ArrayList<>();

    /** The revision of further writes; 0 if they need a new one. */
    private long open;

    /** A change of a key. A state is null if the key does not exist. */
    record Write(
            String key,
            long revision,
            @Nullable StoredKeyValue before,
            @Nullable StoredKeyValue after) {}

    KeyWrites(EtcdState state, KeyspaceLocks locks) {
        this.state = state;
        this.locks = locks;
    }

    /** {@return the revision of the next write} */
    long openRevision() {
        if (open == 0) {
            open = locks.nextToken().value();
        }
        return open;
    }

    /** Gives further writes a later revision. */
    void endRevision() {
        open = 0;
    }

    /** {@return the revision of the state with these writes} */
    long currentRevision() {
        return writes.isEmpty() ? state.revisions().getCurrent() : writes.getLast().revision;
    }

    List<Write> all() {
        return writes;
    }

    /** Stores or deletes a key, with an event. */
    void write(String key, @Nullable StoredKeyValue after) {
        writes.add(new Write(key, openRevision(), replace(key, after), after));
    }

    /** Stores a key without an event, for changes that clients do not see. Returns its previous state. */
    @Nullable
    StoredKeyValue replace(String key, @Nullable StoredKeyValue after) {
        StoredKeyValue before = state.setKey(key, after);
        undo.add(() -> state.setKey(key, before));
        return before;
    }

    void setLease(long id, @Nullable LeaseRecord after) {
        LeaseRecord before = state.setLease(id, after);
        undo.add(() -> state.setLease(id, before));
    }

    /** Restores the state before the command. Does nothing after {@link #publish}. */
    void undo() {
        undo.reversed().forEach(Runnable::run);
    }

    /** Adds the writes to the history. */
    void publish() {
        undo.clear();
        HistoryRecord.Builder revision = HistoryRecord.newBuilder();
        for (int i = 0; i < writes.size(); i++) {
            Write write = writes.get(i);
            revision.setRevision(write.revision).addEvents(event(write));
            if (i + 1 == writes.size() || writes.get(i + 1).revision != write.revision) {
                state.append(revision.build());
                revision.clear();
            }
        }
    }

    private static KeyEvent event(Write write) {
        KeyEvent.Builder event = KeyEvent.newBuilder();
        if (write.before != null) {
            event.setPrevKv(write.before.getKv());
        }
        return write.after != null
                ? event.setKv(write.after.getKv()).build()
                : event.setType(KeyEvent.Type.DELETE)
                        .setKv(KeyValue.newBuilder()
                                .setKey(event.getPrevKv().getKey())
                                .setModRevision(write.revision))
                        .build();
    }
}
