package io.holdfast.client;

import java.util.Locale;
import java.util.Objects;
import java.util.UUID;

/** The owner that holds a lock or waits for it. */
public sealed interface Owner {
    /**
     * A one-shot owner: each of its locks has a lease of its own.
     *
     * @param id 1 to 256 bytes of UTF-8 without control characters; two processes must not use the same id
     */
    record OneShot(String id) implements Owner {
        // equals and hashCode are written by hand to save startup time. For the default methods of a record, the JVM
        // generates classes at run time, which each short command would have to wait for.
        @Override
        public boolean equals(Object other) {
            return other instanceof OneShot it && Objects.equals(id, it.id);
        }

        @Override
        public int hashCode() {
            return Objects.hashCode(id);
        }
    }

    /**
     * A session: all its locks and places in queues have one lease.
     *
     * @param id 32 hexadecimal digits
     */
    record Session(String id) implements Owner {
        /** Converts the id to lower case, as the cluster reports it, so that one session is one owner. */
        public Session {
            id = id.toLowerCase(Locale.ROOT);
        }
    }

    /** {@return a one-shot owner with a random id} */
    static Owner random() {
        return new OneShot(UUID.randomUUID().toString());
    }
}
