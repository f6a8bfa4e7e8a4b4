package io.holdfast.jepsen.load;

import io.holdfast.jepsen.history.Recorder;
import io.holdfast.jepsen.history.RunHistory;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;

/**
 * Runs the clients of a load, each on a thread of its own, from its construction until it is stopped. Owned by one
 * thread.
 */
public final class ClientLoadRun implements AutoCloseable {
    private final Recorder recorder;
    private final StopSignal stop = new StopSignal();
    private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
    private final List<CompletableFuture<Void>> running;

    /**
     * Starts clients that compete for locks.
     *
     * @param plan what they do
     * @param callers how each of them calls the store: as many as the plan has clients
     */
    public ClientLoadRun(LoadPlan plan, List<LockCaller> callers) {
        this(new Recorder(), recorder -> clients("c", plan, callers, recorder));
    }

    /**
     * Starts clients of any kind.
     *
     * @param recorder records what they do
     * @param clients creates them
     */
    ClientLoadRun(Recorder recorder, Function<Recorder, List<Consumer<StopSignal>>> clients) {
        this.recorder = recorder;
        running = clients.apply(recorder).stream()
                .map(client -> CompletableFuture.runAsync(() -> client.accept(stop), threads))
                .toList();
    }

    /** {@return clients that compete for locks; their names are a prefix and a number} */
    static List<Consumer<StopSignal>> clients(
            String prefix, LoadPlan plan, List<LockCaller> callers, Recorder recorder) {
        if (callers.size() != plan.clients()) {
            throw new IllegalArgumentException(callers.size() + " callers for " + plan.clients() + " clients");
        }
        Random random = new Random(plan.seed());
        return IntStream.range(0, plan.clients())
                .<Consumer<StopSignal>>mapToObj(i ->
                        new LoadClient(prefix + (i + 1), plan, callers.get(i), recorder, new Random(random.nextLong())))
                .toList();
    }

    /** {@return the history so far} */
    public RunHistory history() {
        return recorder.history();
    }

    /** Stops the clients after their present calls, and returns the whole history. Throws if a client has failed. */
    public RunHistory stop() {
        stop.set();
        running.forEach(CompletableFuture::join);
        return recorder.history();
    }

    @Override
    public void close() {
        stop.set();
        threads.close();
    }
}
