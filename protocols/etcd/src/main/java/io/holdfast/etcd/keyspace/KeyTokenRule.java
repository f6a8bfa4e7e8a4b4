package io.holdfast.etcd.keyspace;

import io.holdfast.core.model.FencingToken;
import io.holdfast.etcd.v1.StoredKeyValue;
import io.holdfast.etcd.v1.StoredKeyValue.Role;

/** Decides which fencing token a lock key stores. */
sealed interface KeyTokenRule {
    /** {@return whether a put or a waiting call can change the hold of a key after its grant} */
    boolean isRenewable();

    /** Handles the grant of a key's lock, and returns the token to store: 0 if the key needs a later one. */
    long onGrant(String key, StoredKeyValue stored, FencingToken token);

    /** The current rule: a key has a token only when its client holds the lock. */
    record Renewable(EtcdState state) implements KeyTokenRule {
        @Override
        public boolean isRenewable() {
            return true;
        }

        @Override
        public long onGrant(String key, StoredKeyValue stored, FencingToken token) {
            if (stored.getRole() == Role.QUEUE_KEY && isEarly(key, stored)) {
                return 0;
            }
            if (stored.getCallsCount() > 0) {
                state.raiseRevision(token.value()); // a waiting call gets it as a revision, without a further entry
            }
            return token.value();
        }

        /** {@return whether the client still waits for a key that is behind its own in the lock table} */
        private boolean isEarly(String key, StoredKeyValue stored) {
            String lock = LockKeyNames.lockOf(key, Role.QUEUE_KEY);
            return state.queue(lock).lower(EtcdState.Place.of(stored)) != null
                    || !state.dormantKeys(lock).isEmpty();
        }
    }

    /** The rule of feature levels 7 and 8: a key keeps the token of its grant. Stored logs need this rule. */
    record Fixed() implements KeyTokenRule {
        @Override
        public boolean isRenewable() {
            return false;
        }

        @Override
        public long onGrant(String key, StoredKeyValue stored, FencingToken token) {
            return token.value();
        }
    }
}
