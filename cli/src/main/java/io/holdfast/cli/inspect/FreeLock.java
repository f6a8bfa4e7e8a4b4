package io.holdfast.cli.inspect;

import io.holdfast.cli.options.NameConverter;
import io.holdfast.cli.output.CommandFailure;
import io.holdfast.client.HoldfastException;
import io.holdfast.protocol.InvisibleCharacters;

/** The answer of a command that was asked about a free lock. */
final class FreeLock {
    private FreeLock() {}

    /** Users of ZooKeeper know their lock by its path, so this names the lock of that path if it is in use. */
    static CommandFailure failure(String name, NameConverter.Lookup inUse) throws InterruptedException {
        String message = InvisibleCharacters.showName(name) + " is free";
        try {
            if (name.length() > 1 && name.startsWith("/") && inUse.finds(name.substring(1))) {
                message += "; the lock of this ZooKeeper path is " + InvisibleCharacters.showName(name.substring(1))
                        + ", which is in use";
            }
        } catch (HoldfastException e) {
            // The answer is right without the hint, for example for a principal that cannot read the other name.
        }
        return CommandFailure.no("FREE", message);
    }
}
