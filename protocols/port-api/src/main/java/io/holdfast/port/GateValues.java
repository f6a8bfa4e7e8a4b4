package io.holdfast.port;

import io.holdfast.core.keyspace.KeyspaceQueues.Participant;

/** Tells what a gate shows of the client that it stands for. */
public final class GateValues {
    /** An upper estimate of what one character of a value counts for in a keyspace. */
    private static final long BYTES_PER_CHAR = 8;

    private GateValues() {}

    /**
     * Returns the value that a holder publishes, or else its {@link #pseudonym}. No request can be refused when a
     * leader changes, so a full store shows the pseudonym too (invariant I8).
     *
     * @param other the client
     * @param freeBytes by how much the keyspace can still grow
     * @return the text
     */
    public static String of(Participant other, long freeBytes) {
        boolean isShown =
                !other.value().isEmpty() && BYTES_PER_CHAR * other.value().length() <= freeBytes;
        return isShown ? other.value() : pseudonym(other);
    }

    /**
     * {@return {@code holdfast:} and a name for a client} The name hides the id also in a cluster without permissions,
     * because a gate outlasts a change of that.
     */
    public static String pseudonym(Participant other) {
        return "holdfast:" + other.owner().map(OwnerPseudonyms::of).orElse(other.name());
    }
}
