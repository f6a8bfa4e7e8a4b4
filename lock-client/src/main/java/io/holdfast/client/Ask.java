package io.holdfast.client;

import io.holdfast.client.spi.ClientClock;
import java.util.Optional;

/**
 * Keeps four class files of the first release in the jar. Nothing uses them.
 *
 * <p>Java marks the members of an interface as public, even if the interface is not. Tools that compare the signatures of two jars therefore report an incompatible change if these types are missing.
 */
interface Ask {
    /** The response to a request for a lock. */
    sealed interface Reply<G> {
        /** The lock was granted. */
        record Granted<G>(G grant) implements Reply<G> {}

        /** The lock was refused. */
        record Refused<G>(Acquisition.NotGranted why) implements Reply<G> {}

        /** The request is in the queue. */
        record Waiting<G>(Optional<Holder> holder, ClientClock.Reading sent) implements Reply<G> {}
    }
}
