package io.holdfast.core.keyspace;

import java.util.function.BiConsumer;
import java.util.function.Supplier;

/**
 * Creates the keyspace of one protocol. Every node of a cluster needs the same types, even if it does not serve the
 * protocol.
 */
public interface KeyspaceType {
    /** {@return the name in log entries and snapshots: 1 to 32 lower-case letters; never changes} */
    String id();

    /**
     * {@return the feature level that the commands of this keyspace need} A new keyspace needs a new level, because a
     * node that does not know the keyspace stops at its first command.
     */
    int featureLevel();

    /**
     * Starts to create a keyspace, from the records of a snapshot or without any.
     *
     * @param locks the lock table. Must not be called before the first command
     * @return receives the records
     */
    Loader loader(KeyspaceLocks locks);

    /** Builds a keyspace record by record, so that the records are never in memory all at once (invariant I8). */
    interface Loader {
        /**
         * Creates a loader from two functions.
         *
         * @param add implements {@link #add}
         * @param finish implements {@link #finish}
         * @return the loader
         */
        static Loader of(BiConsumer<String, String> add, Supplier<HostedKeyspace> finish) {
            return new Loader() {
                @Override
                public void add(String id, String content) {
                    add.accept(id, content);
                }

                @Override
                public HostedKeyspace finish() {
                    return finish.get();
                }
            };
        }

        /**
         * Adds a record. The records come in any order.
         *
         * @param id the id of the record
         * @param content its content
         * @throws IllegalArgumentException if the record is damaged
         */
        void add(String id, String content);

        /** {@return the keyspace, which continues like the one that wrote the records} */
        HostedKeyspace finish();
    }
}
