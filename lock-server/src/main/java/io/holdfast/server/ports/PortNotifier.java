package io.holdfast.server.ports;

import io.holdfast.core.command.Applied;
import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.model.Bytes;
import io.holdfast.port.NodeMemory.Counted;
import io.holdfast.port.OpenPort;
import io.holdfast.port.ProtocolPort;
import io.holdfast.port.UnlessStopped;
import io.holdfast.server.health.Trouble;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tells one port about applied log entries. A port that is slow or fails does not stop the node (invariant I8). */
public final class PortNotifier {
    private static final Logger LOG = LoggerFactory.getLogger(PortNotifier.class);

    /** The most bytes of messages that wait for the port. Above, it is told that messages were lost. */
    private static final long MAX_UNSENT_BYTES = 16L << 20;

    private static final int MESSAGE_BYTES = 64;

    private final ProtocolPort port;
    private final OpenPort opened;
    private final LocalReplies replies;

    /** Delivers messages, because subscribers and their patterns must not delay the thread that applies entries. */
    private final ExecutorService publisher;

    private final AtomicLong unsentBytes = new AtomicLong();
    private final AtomicLong undeliveredReplies = new AtomicLong();
    private final AtomicBoolean isOverrun = new AtomicBoolean();
    private final AtomicReference<@Nullable Trouble> failure = new AtomicReference<>();

    PortNotifier(ProtocolPort port, OpenPort opened, LocalReplies replies) {
        this.replies = replies;
        this.port = port;
        this.opened = opened;
        this.publisher = Executors.newSingleThreadExecutor(Thread.ofPlatform()
                .name("holdfast-" + port.name() + "-messages")
                .daemon()
                .factory());
    }

    /** Passes on the events of a log entry, its messages for this port, and the replies that clients wait for. */
    public void onApplied(List<Command> commands, Applied applied) {
        tell(() -> {
            List<Delivery> deliveries = new ArrayList<>();
            Deque<Applied.Message> messages = new ArrayDeque<>(applied.messages());
            addMessages(-1, messages, deliveries);
            for (int i = 0; i < commands.size(); i++) {
                if (applied.outcomes().get(i) instanceof Outcome.KeyspaceReply reply
                        && commands.get(i) instanceof Command.OnKeyspace command
                        && command.keyspace().equals(port.keyspace().id())) {
                    reply.messages().forEach(message -> addMessage(message, deliveries));
                    addMessages(i, messages, deliveries);
                    addReply(replies.of(command), reply.reply(), deliveries);
                } else {
                    addMessages(i, messages, deliveries);
                }
            }
            if (!deliveries.isEmpty()) {
                deliverLater(deliveries);
            }
            opened.onEvents(applied.events());
        });
    }

    private sealed interface Delivery {}

    private record MessageDelivery(Bytes content) implements Delivery {}

    /** A reply counts for its connection, so the large replies of one client do not push out the messages of all. */
    private record ReplyDelivery(Counted<Bytes> content, CompletableFuture<Bytes> client) implements Delivery {}

    private void addMessages(int command, Deque<Applied.Message> messages, List<Delivery> deliveries) {
        while (!messages.isEmpty() && messages.element().command() == command) {
            Applied.Message message = messages.remove();
            if (message.keyspace().equals(port.keyspace().id())) {
                addMessage(message.content(), deliveries);
            }
        }
    }

    /** A reply that is still on its way can start a subscription, which needs all later messages. */
    private void addMessage(Bytes message, List<Delivery> deliveries) {
        if (undeliveredReplies.get() > 0 || opened.hasSubscribers()) {
            deliveries.add(new MessageDelivery(message));
        }
    }

    private void addReply(LocalReplies.@Nullable Expected waiting, Bytes reply, List<Delivery> deliveries) {
        if (waiting != null && waiting.isInLogOrder()) {
            undeliveredReplies.incrementAndGet();
            deliveries.add(new ReplyDelivery(waiting.buffers().hold(reply, reply.length()), waiting.answer()));
        } else if (waiting != null) {
            waiting.keep(reply);
        }
    }

    /** Delivers the reply to a read after the messages of all applied entries. No entry may be applied meanwhile. */
    void replyInLogOrder(Counted<Bytes> reply, CompletableFuture<Bytes> client) {
        undeliveredReplies.incrementAndGet();
        deliverLater(List.of(new ReplyDelivery(reply, client)));
    }

    /** Reports that the node continues from a snapshot and has skipped log entries. */
    public void onReplaced() {
        tell(opened::onMessagesLost);
        onPublisher(() -> tell(opened::onMessagesLost)); // includes subscriptions that earlier replies start
    }

    /** {@return the first failure of the port, for the health of the node} */
    public Optional<Trouble> trouble() {
        return Optional.ofNullable(failure.get());
    }

    private void deliverLater(List<Delivery> deliveries) {
        long bytes = deliveries.stream()
                .mapToLong(it -> MESSAGE_BYTES + (it instanceof MessageDelivery message ? message.content.length() : 0))
                .sum();
        if (unsentBytes.get() + bytes > MAX_UNSENT_BYTES) {
            if (!isOverrun.getAndSet(true)) {
                onPublisher(() -> {
                    isOverrun.set(false);
                    tell(opened::onMessagesLost); // includes clients that subscribed meanwhile
                });
                opened.onMessagesLost();
            }
            deliveries.forEach(it -> deliver(it, true));
            return;
        }
        unsentBytes.addAndGet(bytes);
        onPublisher(() -> {
            deliveries.forEach(it -> tell(() -> deliver(it, isOverrun.get())));
            unsentBytes.addAndGet(-bytes);
        });
    }

    /** After a lost message, a reply would not be in log order. Its client must treat the outcome as unknown. */
    private void deliver(Delivery delivery, boolean isLost) {
        if (delivery instanceof ReplyDelivery reply) {
            Optional<Bytes> content = reply.content.take();
            boolean unused = (isLost || content.isEmpty())
                    ? reply.client.completeExceptionally(
                            new IllegalStateException("the port or its client was too slow for the reply"))
                    : reply.client.complete(content.get());
            undeliveredReplies.decrementAndGet();
        } else if (delivery instanceof MessageDelivery message && !isLost) {
            opened.onMessage(message.content);
        }
    }

    /** Runs a task of the port on the thread that delivers messages. */
    void execute(Runnable task) {
        onPublisher(() -> tell(task));
    }

    private void onPublisher(Runnable task) {
        UnlessStopped.execute(publisher, task);
    }

    private void tell(Runnable call) {
        try {
            call.run();
        } catch (RuntimeException e) {
            String message = port.protocol() + " clients of this node can have missed notifications: " + e;
            if (failure.compareAndSet(null, new Trouble(Trouble.Kind.PORT_FAILED, message))) {
                LOG.error("A port failed: {}", message, e);
            }
        }
    }

    void close() {
        publisher.shutdownNow();
    }
}
