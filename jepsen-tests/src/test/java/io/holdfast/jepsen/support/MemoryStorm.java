package io.holdfast.jepsen.support;

import io.grpc.StatusRuntimeException;
import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.process.NodeUsage;
import java.util.List;
import java.util.Locale;

/** Sends many bad requests, and measures how much they add to the heap of the node. */
public final class MemoryStorm {
    private MemoryStorm() {}

    /**
     * The measured values.
     *
     * @param requests how many bad requests were sent after warming up
     * @param heapBefore live heap of the node before them
     * @param heapAfter live heap after them
     * @param residentBefore resident memory of the process before them
     * @param residentAfter resident memory after them
     */
    public record Result(int requests, long heapBefore, long heapAfter, long residentBefore, long residentAfter) {
        public long grownBytes() {
            return heapAfter - heapBefore;
        }

        @Override
        public String toString() {
            return String.format(
                    Locale.ROOT,
                    "%,d bad requests: live heap %.1f -> %.1f MiB, resident %.0f -> %.0f MiB",
                    requests,
                    mebibytes(heapBefore),
                    mebibytes(heapAfter),
                    mebibytes(residentBefore),
                    mebibytes(residentAfter));
        }

        private static double mebibytes(long bytes) {
            return bytes / 1024.0 / 1024.0;
        }
    }

    public static Result on(NodeProcess node, int requests) {
        send(node, BadRequest.all().size() * 2);
        long heap = NodeUsage.liveHeapBytes(node);
        long resident = NodeUsage.residentBytes(node);
        send(node, requests);
        return new Result(requests, heap, NodeUsage.liveHeapBytes(node), resident, NodeUsage.residentBytes(node));
    }

    private static void send(NodeProcess node, int requests) {
        List<BadRequest> kinds = BadRequest.all();
        for (int i = 0; i < requests; i++) {
            BadRequest bad = kinds.get(i % kinds.size());
            try {
                bad.call().accept(node.wire());
            } catch (StatusRuntimeException expected) {
                continue;
            }
            throw new AssertionError("not refused: " + bad.label());
        }
    }
}
