package io.holdfast.client;

import io.holdfast.client.internal.connect.Router;
import io.holdfast.client.internal.protocol.ResponseReader;
import io.holdfast.client.spi.ClientClock;
import io.holdfast.v1.GetLockResponse;
import io.holdfast.v1.Hold;
import io.holdfast.v1.LockServiceGrpc;
import java.util.Comparator;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Returns the leaders of an election, starting with the present one. Reports each change, as long as a node still has
 * the event; otherwise, and after a restore, continues with the present leader. For one thread at a time.
 */
public final class LeaderStream implements Watch.Source<Optional<Leader>> {
    private final Router router;
    private final ClientClock clock;
    private final String name;
    private final Consumer<String> interrupted;
    private @Nullable EventStream events;
    private Optional<Leader> leader = Optional.empty();
    private boolean hasMissedEvents;

    LeaderStream(Router router, ClientClock clock, String name, Consumer<String> interrupted) {
        this.router = router;
        this.clock = clock;
        this.name = name;
        this.interrupted = interrupted;
    }

    /**
     * Waits for the next change. The first call returns the present leader at once.
     *
     * @return the leader; empty if there is none
     * @throws HoldfastException if no node answers at the start, or the name is invalid
     * @throws InterruptedException if the thread is interrupted
     */
    @Override
    public Optional<Leader> next() throws InterruptedException {
        while (true) {
            EventStream present = events;
            try {
                if (present == null) {
                    return present();
                }
                if (apply(present.next())) {
                    return leader;
                }
            } catch (HoldfastException.TooOld e) {
                close();
                hasMissedEvents = true;
            } catch (HoldfastException.Unavailable e) {
                // A restored cluster can need longer for its first election than a call waits.
                if (!hasMissedEvents) {
                    throw e;
                }
                interrupted.accept(String.valueOf(e.getMessage()));
            }
        }
    }

    /** Ends the stream. */
    @Override
    public void close() {
        EventStream present = events;
        if (present != null) {
            present.close();
            events = null;
        }
    }

    /** Reads the present leader. Later changes come as events. */
    private Optional<Leader> present() throws InterruptedException {
        GetLockResponse response = router.callLeader(
                LockServiceGrpc.getGetLockMethod(), StaleReads.lockRequest(name, false), GetLockResponse::getHeader);
        long index = response.getHeader().getAppliedIndex();
        leader = response.getLock().getHoldersList().stream()
                .max(Comparator.comparingLong(Hold::getToken))
                .map(ResponseReader::holder)
                .map(it -> new Leader(
                        name,
                        it.terms().value(),
                        it.owner(),
                        it.isSession(),
                        it.ownerLabel(),
                        it.token(),
                        index,
                        it.ownerDescription()));
        events = new EventStream(router, clock, WatchRequest.ofName(name).from(index + 1), interrupted);
        return leader;
    }

    /** {@return whether the event changes the leader, or the value that it publishes} */
    private boolean apply(LockEvent event) {
        switch (event.kind()) {
            case ACQUIRED, HANDED_OFF -> leader = Optional.of(leader(event, event.value()));
            case VALUE_CHANGED -> leader = leader.map(it -> leader(event, event.value()));
            case CONVERTED -> leader = leader.map(it -> leader(event, it.value()));
            case RELEASED, EXPIRED, REVOKED -> leader = Optional.empty();
            default -> {
                return false;
            }
        }
        return true;
    }

    private static Leader leader(LockEvent event, String value) {
        return new Leader(
                event.name(),
                value,
                event.owner(),
                event.isSession(),
                event.ownerLabel(),
                event.token(),
                event.logIndex(),
                event.ownerDescription());
    }
}
