package io.holdfast.guard;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import java.util.stream.LongStream;

/** Runs many writers concurrently, each with its own token. They write almost in token order, so some are late. */
final class Crowd {
    private static final int DISORDER = 12;

    private Crowd() {}

    interface Writer extends AutoCloseable {
        /** Writes under a token; returns whether it was accepted. */
        boolean write(long token) throws Exception;

        @Override
        void close() throws Exception;
    }

    interface WriterMaker {
        Writer open() throws Exception;
    }

    /** Lets them write; returns the tokens that were accepted, in order of token. */
    static List<Long> write(int writers, int tokens, WriterMaker maker)
            throws InterruptedException, ExecutionException {
        Queue<Long> open = new ConcurrentLinkedQueue<>(shuffled(tokens));
        Queue<Long> accepted = new ConcurrentLinkedQueue<>();
        ExecutorService threads = Executors.newFixedThreadPool(writers);
        try {
            List<Future<?>> running = new ArrayList<>();
            for (int i = 0; i < writers; i++) {
                running.add(threads.submit(() -> {
                    try (Writer writer = maker.open()) {
                        for (Long token = open.poll(); token != null; token = open.poll()) {
                            if (writer.write(token)) {
                                accepted.add(token);
                            }
                        }
                    }
                    return null;
                }));
            }
            for (Future<?> writer : running) {
                writer.get();
            }
        } finally {
            threads.shutdownNow();
        }
        return accepted.stream().sorted().collect(Collectors.toList());
    }

    private static List<Long> shuffled(int tokens) {
        List<Long> all = LongStream.rangeClosed(1, tokens).boxed().collect(Collectors.toList());
        Random random = new Random(4711);
        for (int i = 0; i < all.size(); i++) {
            Collections.swap(all, i, Math.min(all.size() - 1, i + random.nextInt(DISORDER)));
        }
        return all;
    }
}
