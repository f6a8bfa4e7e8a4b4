package io.holdfast.server.ports.mixed;

import io.holdfast.core.view.HoldView;
import java.util.List;
import java.util.Random;

/** Some clients of one protocol, which follow the recipes of its lock libraries. A new port adds an implementation. */
interface ProtocolClients {
    /**
     * The belief of a client that it holds a lock.
     *
     * @param owner the name of its hold in the lock table
     * @param number what it would show to a guard
     */
    record Claim(String owner, long number) {}

    /** Lets one client do one thing with a lock, such as acquire, renew or release. */
    void act(String lock, Random random);

    /** {@return the claims on a lock, found only by requests of this protocol} */
    List<Claim> claims(String lock);

    /** {@return whether a hold in the lock table is one of this protocol} */
    boolean owns(HoldView hold);

    /** {@return what the protocol still shows of a lock, such as gates} */
    default List<String> remains(String lock) {
        return List.of();
    }
}
