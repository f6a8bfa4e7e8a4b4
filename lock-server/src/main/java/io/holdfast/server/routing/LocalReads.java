package io.holdfast.server.routing;

import io.grpc.MethodDescriptor;
import io.grpc.stub.StreamObserver;
import io.holdfast.server.access.AccessControl;
import io.holdfast.server.access.CallProperties;
import io.holdfast.server.access.RequestProperties;
import io.holdfast.server.error.ApiException;
import io.holdfast.v1.ErrorReason;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Supplier;

/** Runs reads of this node's state, which can be older than that of the leader. Thread safe. */
public final class LocalReads {
    private final AccessControl access;
    private final Executor readThreads;
    private final Executor afterWriteThread;

    /**
     * Creates it.
     *
     * @param readThreads runs the reads, which wait while a log entry is applied
     * @param afterWriteThread runs those of {@link #readAfterWrite}
     */
    public LocalReads(AccessControl access, Executor readThreads, Executor afterWriteThread) {
        this.access = access;
        this.readThreads = readThreads;
        this.afterWriteThread = afterWriteThread;
    }

    /**
     * Answers a call with a read. The permission is confirmed afterwards, because the read can have waited for a
     * snapshot with other permissions (invariant I9).
     */
    public <A> void readHere(MethodDescriptor<?, A> method, StreamObserver<A> out, Supplier<A> read) {
        RequestProperties request = CallProperties.ofRequest();
        CallAnswers.answer(method, out, readHere(() -> {
            A response = read.get();
            var unused = access.forwarding().confirm(request);
            return response;
        }));
    }

    /** Runs a read for a response that needs more than that. */
    public <T> CompletionStage<T> readHere(Supplier<T> read) {
        return readOn(readThreads, read);
    }

    /**
     * Runs a short read that completes the response to a write. It does not queue behind other reads, which could
     * otherwise make a renewal fail.
     */
    public <T> CompletionStage<T> readAfterWrite(Supplier<T> read) {
        return readOn(afterWriteThread, read);
    }

    private static <T> CompletionStage<T> readOn(Executor threads, Supplier<T> read) {
        try {
            return CompletableFuture.supplyAsync(read, threads);
        } catch (RejectedExecutionException e) {
            return CompletableFuture.failedFuture(
                    ApiException.because(ErrorReason.OVERLOADED, "too many reads are waiting; try again later"));
        }
    }
}
