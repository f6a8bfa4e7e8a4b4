package io.holdfast.door;

import io.holdfast.core.keyspace.KeyspaceQueues.Participant;

/** Tells what a gate shows of the client that it stands for. */
public final class GateValues {
    private GateValues() {}

    /**
     * {@return the value that a holder publishes; otherwise {@code holdfast:} and a name} The name is a pseudonym also
     * in a cluster without permissions, because the gate and its history outlast a change of that.
     */
    public static String of(Participant other) {
        return other.value().isEmpty()
                ? "holdfast:" + other.owner().map(OwnerPseudonyms::of).orElse(other.name())
                : other.value();
    }
}
