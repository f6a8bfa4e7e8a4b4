package io.holdfast.cli.demo;

import static io.holdfast.cli.demo.Demo.require;

import io.holdfast.cli.output.Durations;
import java.time.Duration;
import java.util.function.Consumer;

/**
 * The story of a worker that is frozen between its look at the stock and its write, until its lease has expired and
 * another worker has sold the last ticket.
 */
public final class FrozenWorker {
    private final String endpoints;
    private final Duration ttl;
    private final String stockAddress;
    private final Stock stock;
    private final Consumer<String> lines;

    /**
     * Prepares the story.
     *
     * @param endpoints the endpoints of the cluster, separated by commas
     * @param ttl the lease time of the workers
     * @param stockAddress the address of the stock, for the workers
     * @param stock the same stock, which exists
     * @param lines gets the story
     */
    public FrozenWorker(String endpoints, Duration ttl, String stockAddress, Stock stock, Consumer<String> lines) {
        this.endpoints = endpoints;
        this.ttl = ttl;
        this.stockAddress = stockAddress;
        this.stock = stock;
        this.lines = lines;
    }

    /** Something that happens while the worker is frozen. */
    public interface Disturbance {
        /** Lets it happen. */
        void run() throws InterruptedException;
    }

    /**
     * Plays the story, and fails if a step does not have the expected result.
     *
     * @param isGuarded whether the stock refuses writes with an old fencing token
     * @param pause the shortest time for which the worker is frozen
     * @param disturbance runs while the worker is frozen
     */
    public void play(boolean isGuarded, Duration pause, Disturbance disturbance) throws InterruptedException {
        stock.set(1);
        lines.accept("");
        lines.accept(isGuarded ? "WITH A GUARD: " + stock.guard() : "WITHOUT A GUARD");
        lines.accept("the stock has 1 ticket");
        try (WorkerProcess a = start("A", isGuarded)) {
            long tokenOfA = Long.parseLong(a.read("held"));
            a.read("looked 1 true");
            lines.accept("A (process " + a.pid() + ") holds tickets/7 with token " + tokenOfA + " and a lease of "
                    + Durations.text(ttl) + "; it has checked that it holds the lock and that the stock is 1");
            long frozenAt = System.nanoTime();
            a.freeze();
            a.allowWrite();
            lines.accept("A is frozen (SIGSTOP) just before it writes, to simulate a long garbage collection");
            disturbance.run();
            long tokenOfB = sellAsB(isGuarded);
            require(tokenOfB > tokenOfA, "the next token, " + tokenOfB + ", is not greater");
            Thread.sleep(Math.max(0, pause.toMillis() - (System.nanoTime() - frozenAt) / 1_000_000));
            a.resume();
            lines.accept("A continues (SIGCONT) and writes, with token " + tokenOfA);
            if (isGuarded) {
                String refusal = a.read("refused");
                require(
                        refusal.contains(Long.toString(tokenOfA)) && refusal.contains(Long.toString(tokenOfB)),
                        "the refusal does not name both tokens: " + refusal);
                requireStock(0, "after a refused write");
                lines.accept("the guard refuses the write: " + refusal);
                lines.accept("the stock is still 0");
            } else {
                a.read("sold");
                requireStock(-1, "after the late write");
                lines.accept("the stock is -1: the ticket was sold twice. A lock service alone cannot prevent this");
            }
        }
    }

    private WorkerProcess start(String name, boolean isGuarded) {
        return new WorkerProcess(stockAddress, endpoints, ttl, "worker " + name, isGuarded);
    }

    private long sellAsB(boolean isGuarded) {
        try (WorkerProcess b = start("B", isGuarded)) {
            long token = Long.parseLong(b.read("held"));
            b.read("looked 1 true");
            lines.accept("the lease of A has expired: B (process " + b.pid() + "), which waited, holds the lock with"
                    + " token " + token + " and sees a stock of 1");
            b.allowWrite();
            b.read("sold");
            requireStock(0, "after one sale");
            lines.accept("B sells the ticket: the stock is 0");
            return token;
        }
    }

    private void requireStock(int wanted, String when) {
        int amount = stock.amount();
        require(amount == wanted, "the stock is " + amount + " " + when + ", not " + wanted);
    }
}
