package io.holdfast.port;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SequencedSet;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Lets the large requests of a port arrive a few at a time, in their order. If all arrived together, they would fill
 * its memory, and it would close connections whose requests are almost complete. Thread safe.
 */
public final class RequestTurns {
    /** The flow control of HTTP/2 lets a client send this much on a stream that is not read. */
    private static final int WINDOW_BYTES = 64 << 10;

    private final Set<Turn> running = new HashSet<>();
    private final SequencedSet<Turn> waiting = new LinkedHashSet<>();
    private long runningBytes;
    private long waitingBytes;

    /** Creates it without requests. */
    public RequestTurns() {}

    /** What a new request must do. */
    public enum Admission {
        /** It may arrive at once. */
        RUNS,
        /** It must not be read until its turn. */
        WAITS,
        /** There is no memory for it to wait. */
        REFUSED
    }

    /** The place of one request. */
    public final class Turn {
        private final long requestBytes;
        private final long shareBytes;
        private final Consumer<Turn> onStart;

        /**
         * Creates it outside the queue.
         *
         * @param requestBytes the size of the whole request
         * @param portBytes the memory of the port. Running and waiting requests each get three eighths of it
         * @param onStart runs on any thread when a request that has waited may arrive; must not block
         */
        public Turn(long requestBytes, long portBytes, Consumer<Turn> onStart) {
            this.requestBytes = requestBytes;
            this.shareBytes = portBytes / 8 * 3;
            this.onStart = onStart;
        }

        /** {@return the memory that the request can use while it waits} */
        public long bytesWhileWaiting() {
            return Math.min(requestBytes, WINDOW_BYTES);
        }

        /** It exists as a message and as a command. */
        private long bytesWhileRunning() {
            return 2 * requestBytes;
        }

        /** {@return whether the request runs, has entered the queue, or must be refused} */
        public Admission begin() {
            synchronized (RequestTurns.this) {
                if (waiting.isEmpty() && tryToRun()) {
                    return Admission.RUNS;
                }
                if (waitingBytes + bytesWhileWaiting() > shareBytes) {
                    return Admission.REFUSED;
                }
                waiting.add(this);
                waitingBytes += bytesWhileWaiting();
                return Admission.WAITS;
            }
        }

        private boolean tryToRun() {
            if (!running.isEmpty() && runningBytes + bytesWhileRunning() > shareBytes) {
                return false;
            }
            running.add(this);
            runningBytes += bytesWhileRunning();
            return true;
        }

        /** Gives the place to the next requests. A second call changes nothing. */
        public void end() {
            List<Turn> started = new ArrayList<>(0);
            synchronized (RequestTurns.this) {
                runningBytes -= running.remove(this) ? bytesWhileRunning() : 0;
                waitingBytes -= waiting.remove(this) ? bytesWhileWaiting() : 0;
                while (!waiting.isEmpty() && waiting.getFirst().tryToRun()) {
                    started.add(waiting.removeFirst());
                    waitingBytes -= started.getLast().bytesWhileWaiting();
                }
            }
            started.forEach(it -> it.onStart.accept(it));
        }
    }
}
