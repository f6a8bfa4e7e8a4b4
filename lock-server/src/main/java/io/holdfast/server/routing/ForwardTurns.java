package io.holdfast.server.routing;

import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Queue;
import java.util.SequencedMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/**
 * Limits the calls of one method that a follower has forwarded, and lets its clients take turns (invariant I8). Thread
 * safe.
 *
 * <p>The leader sees a follower as one client, and serves its calls in their order. So the backlog must stay here,
 * where the clients are known. A client that had no call waiting comes first. The size of an answer is not known in
 * advance, so each call counts as much as the largest recent answer.
 */
final class ForwardTurns {
    /** More would make log entries larger, but a thread that reads their answers would delay other calls for longer. */
    static final int MAX_CALLS = 256;

    /** Of the requests under way and their expected answers. */
    static final long MAX_BYTES = 4 << 20;

    /** What is expected before the first answer. */
    private static final long FIRST_ANSWER_BYTES = 128 << 10;

    /** Each smaller answer lowers the expected size by this fraction. */
    private static final int DECAY = 8;

    /** A call that waits for its turn. */
    interface Turn {
        /** {@return false if it has ended already; otherwise {@link ForwardTurns#ended} must follow} */
        boolean start();
    }

    private record Waiting(int requestBytes, Turn turn) {}

    private final Executor backlogThread;

    // This object guards the fields below. The first map has the clients that have had no turn since they began to
    // wait.
    private final SequencedMap<Object, Queue<Waiting>> newcomers = new LinkedHashMap<>();
    private final SequencedMap<Object, Queue<Waiting>> others = new LinkedHashMap<>();
    private boolean isNewcomersTurn;
    private int calls;
    private long bytesOfRequests;
    private long expectedAnswerBytes = FIRST_ANSWER_BYTES;
    private boolean isPlanned;

    /** Creates it with the thread that starts the calls that had to wait. It must not serve connections. */
    ForwardTurns(Executor backlogThread) {
        this.backlogThread = backlogThread;
    }

    /** Starts a call now, or in its turn. */
    void add(Object client, int requestBytes, Turn turn) {
        Waiting call = new Waiting(requestBytes, turn);
        synchronized (this) {
            if (hasWaiting() || !hasRoom()) {
                Queue<Waiting> ofClient = others.get(client);
                if (ofClient == null) {
                    ofClient = newcomers.computeIfAbsent(client, it -> new ArrayDeque<>(2));
                }
                ofClient.add(call);
                return;
            }
            enter(call);
        }
        start(call);
    }

    private void start(Waiting call) {
        if (!call.turn().start()) {
            ended(call.requestBytes(), -1);
        }
    }

    /**
     * Frees the place of a call.
     *
     * @param answerBytes the size of its answer; negative if it has none
     */
    void ended(int requestBytes, int answerBytes) {
        synchronized (this) {
            calls--;
            bytesOfRequests -= requestBytes;
            if (answerBytes >= 0) {
                expectedAnswerBytes = Math.max(answerBytes, expectedAnswerBytes - expectedAnswerBytes / DECAY);
            }
            if (isPlanned || !hasWaiting()) {
                return;
            }
            isPlanned = true;
        }
        plan();
    }

    private void plan() {
        try {
            backlogThread.execute(this::startNext);
        } catch (RejectedExecutionException e) {
            // The node stops, and has closed the connections of the clients.
        }
    }

    /** Starts one call, because other methods share the thread. */
    private void startNext() {
        Waiting next;
        synchronized (this) {
            isPlanned = hasWaiting() && hasRoom();
            if (!isPlanned) {
                return;
            }
            next = removeNext();
            enter(next);
        }
        plan();
        start(next);
    }

    /** Newcomers get every second turn, so that a stream of them cannot stop the others. */
    private Waiting removeNext() {
        isNewcomersTurn = others.isEmpty() || (!isNewcomersTurn && !newcomers.isEmpty());
        Map.Entry<Object, Queue<Waiting>> client = (isNewcomersTurn ? newcomers : others).pollFirstEntry();
        Waiting next = client.getValue().remove();
        if (!client.getValue().isEmpty()) {
            others.putLast(client.getKey(), client.getValue());
        }
        return next;
    }

    private void enter(Waiting call) {
        calls++;
        bytesOfRequests += call.requestBytes();
    }

    private boolean hasWaiting() {
        return !newcomers.isEmpty() || !others.isEmpty();
    }

    private boolean hasRoom() {
        return calls < MAX_CALLS && bytesOfRequests + calls * expectedAnswerBytes < MAX_BYTES;
    }
}
