package io.holdfast.server.doors;

import io.holdfast.core.command.Applied;
import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.model.Bytes;
import io.holdfast.door.FrontDoor;
import io.holdfast.door.OpenDoor;
import io.holdfast.server.health.Trouble;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tells one door about applied log entries. A door that is slow or fails does not stop the node (invariant I8). */
public final class DoorNotifier {
    private static final Logger LOG = LoggerFactory.getLogger(DoorNotifier.class);

    /** The most bytes of messages that wait for the door. Above, it is told that messages were lost. */
    private static final long MAX_UNSENT_BYTES = 16L << 20;

    private static final int MESSAGE_BYTES = 64;

    private final FrontDoor door;
    private final OpenDoor opened;

    /** Delivers messages, because subscribers and their patterns must not delay the thread that applies entries. */
    private final ExecutorService publisher;

    private final AtomicLong unsentBytes = new AtomicLong();
    private final AtomicBoolean isOverrun = new AtomicBoolean();
    private final AtomicReference<@Nullable Trouble> failure = new AtomicReference<>();

    DoorNotifier(FrontDoor door, OpenDoor opened) {
        this.door = door;
        this.opened = opened;
        this.publisher = Executors.newSingleThreadExecutor(Thread.ofPlatform()
                .name("holdfast-" + door.name() + "-messages")
                .daemon()
                .factory());
    }

    /** Passes on the events of a log entry, and the messages that its commands for this door have published. */
    public void onApplied(List<Command> commands, Applied applied) {
        tell(() -> {
            for (int i = 0; i < commands.size(); i++) {
                if (applied.outcomes().get(i) instanceof Outcome.KeyspaceReply reply
                        && !reply.messages().isEmpty()
                        && commands.get(i) instanceof Command.OnKeyspace command
                        && command.keyspace().equals(door.keyspace().id())
                        && opened.hasSubscribers()) {
                    publishLater(reply.messages());
                }
            }
            opened.onEvents(applied.events());
        });
    }

    /** Reports that the node continues from a snapshot and has skipped log entries. */
    public void onReplaced() {
        tell(opened::onMessagesLost);
    }

    /** {@return the first failure of the door, for the health of the node} */
    public Optional<Trouble> trouble() {
        return Optional.ofNullable(failure.get());
    }

    private void publishLater(List<Bytes> messages) {
        long bytes =
                messages.stream().mapToLong(it -> MESSAGE_BYTES + it.length()).sum();
        if (unsentBytes.get() + bytes > MAX_UNSENT_BYTES) {
            if (!isOverrun.getAndSet(true)) {
                onPublisher(() -> {
                    isOverrun.set(false);
                    tell(opened::onMessagesLost); // includes clients that subscribed meanwhile
                });
                opened.onMessagesLost();
            }
            return;
        }
        unsentBytes.addAndGet(bytes);
        onPublisher(() -> {
            tell(() -> messages.stream().takeWhile(it -> !isOverrun.get()).forEach(opened::onMessage));
            unsentBytes.addAndGet(-bytes);
        });
    }

    private void onPublisher(Runnable task) {
        try {
            publisher.execute(task);
        } catch (RejectedExecutionException e) {
            // The port is closed, so nobody waits for messages.
        }
    }

    private void tell(Runnable call) {
        try {
            call.run();
        } catch (RuntimeException e) {
            String message = door.protocol() + " clients of this node can have missed notifications: " + e;
            if (failure.compareAndSet(null, new Trouble(Trouble.Kind.DOOR_FAILED, message))) {
                LOG.error("A front door failed: {}", message, e);
            }
        }
    }

    void close() {
        publisher.shutdownNow();
    }
}
