package io.holdfast.server.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.IntStream;

/**
 * Many clients that wait for locks and many event streams, beside one client that acquires and releases locks at a
 * steady rate.
 *
 * @param site the URL of the node that all of them use
 * @param waiters number of clients that wait
 * @param streams number of event streams
 * @param requests how often the other client acquires and releases a lock, before and during the crowd
 */
record HttpCrowd(String site, int waiters, int streams, int requests) {
    private static final HttpClient CLIENT =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    private static final int WAITERS_PER_LOCK = 50;
    private static final int PAUSE_MILLIS = 5;

    /**
     * What happened.
     *
     * @param alone the 99th percentile of the time of a request of the other client without the crowd
     * @param crowded the same with the crowd
     * @param granted how many of the waiting clients got their lock in the end
     * @param events how many events all streams have received together
     */
    record Result(Duration alone, Duration crowded, int granted, long events) {
        @Override
        public String toString() {
            return String.format(
                    Locale.ROOT,
                    "p99 of other clients: %.1f ms alone, %.1f ms with the crowd; %d waiters served, %,d events received",
                    alone.toNanos() / 1e6,
                    crowded.toNanos() / 1e6,
                    granted,
                    events);
        }
    }

    /** Takes the URL of a node, and prints the result for 1,000 waiters and 200 event streams. */
    public static void main(String[] arguments) throws Exception {
        for (int i = 0; i < 3; i++) {
            System.out.println(new HttpCrowd(arguments[0], 1_000, 200, 2_000).run());
        }
        System.exit(0);
    }

    Result run() throws Exception {
        String run = Long.toHexString(System.nanoTime());
        Duration warmUp = work(run + "/warm-up");
        assertThat(warmUp).isPositive();
        Duration alone = work(run + "/alone");

        int locks = (waiters + WAITERS_PER_LOCK - 1) / WAITERS_PER_LOCK;
        for (int i = 0; i < locks; i++) {
            assertThat(post("/v1/lock/acquire", acquire(run + "/busy/" + i, "holder", 0)))
                    .contains("\"granted\"");
        }
        LongAdder events = new LongAdder();
        List<CompletableFuture<?>> readers = IntStream.range(0, streams)
                .<CompletableFuture<?>>mapToObj(i -> CLIENT.sendAsync(
                        HttpRequest.newBuilder(URI.create(site + "/v1/events?prefix=" + run + "/"))
                                .build(),
                        BodyHandlers.ofByteArrayConsumer(part -> part.ifPresent(bytes -> new String(bytes, UTF_8)
                                .lines()
                                .filter(line -> line.equals("event: lock"))
                                .forEach(event -> events.increment())))))
                .toList();
        AtomicInteger granted = new AtomicInteger();
        List<CompletableFuture<Void>> polls = new ArrayList<>();
        for (int i = 0; i < waiters; i++) {
            polls.add(poll(acquire(run + "/busy/" + i % locks, "waiter " + i, -1), "key " + run, granted));
        }
        while (waiting(run, locks) < waiters) {
            Thread.sleep(20);
        }
        Duration crowded = work(run + "/crowded");

        // Each release wakes the next waiter, which releases the lock too.
        for (int i = 0; i < locks; i++) {
            post("/v1/lock/release", "{\"name\": \"" + run + "/busy/" + i + "\", \"owner\": {\"id\": \"holder\"}}");
        }
        CompletableFuture.allOf(polls.toArray(CompletableFuture[]::new)).join();
        readers.forEach(reader -> reader.cancel(true));
        return new Result(alone, crowded, granted.get(), events.sum());
    }

    /** Waits until the lock is granted, and releases it. */
    private CompletableFuture<Void> poll(String request, String key, AtomicInteger granted) {
        HttpRequest http = HttpRequest.newBuilder(URI.create(site + "/v1/lock/acquire"))
                .header("Content-Type", "application/json")
                .header("Idempotency-Key", key)
                .POST(HttpRequest.BodyPublishers.ofString(request))
                .build();
        return CLIENT.sendAsync(http, BodyHandlers.ofString()).thenCompose(response -> {
            if (response.body().contains("\"waiting\"") || response.body().contains("\"canRetry\":true")) {
                return poll(request, key, granted);
            }
            assertThat(response.body()).contains("\"granted\"");
            granted.incrementAndGet();
            String release = request.replaceAll(", \"ttlMs.*", "}");
            return CLIENT.sendAsync(json("/v1/lock/release", release), BodyHandlers.ofString())
                    .thenAccept(released -> assertThat(released.body()).contains("\"released\""));
        });
    }

    private int waiting(String run, int locks) throws IOException, InterruptedException {
        int waiting = 0;
        for (int i = 0; i < locks; i++) {
            String lock = CLIENT.send(
                            HttpRequest.newBuilder(
                                            URI.create(site + "/v1/lock?maxWaiters=1&name=" + run + "/busy/" + i))
                                    .build(),
                            BodyHandlers.ofString())
                    .body();
            waiting += Integer.parseInt(lock.replaceAll("(?s).*\"waiterCount\":(\\d+).*", "$1"));
        }
        return waiting;
    }

    /** Acquires and releases locks, and returns the 99th percentile of the time of a request. */
    private Duration work(String prefix) throws IOException, InterruptedException {
        long[] nanos = new long[requests];
        for (int i = 0; i < requests; i++) {
            boolean isAcquire = i % 2 == 0;
            String request = acquire(prefix + "/" + i / 2, "worker", 0);
            long start = System.nanoTime();
            String answer = isAcquire
                    ? post("/v1/lock/acquire", request)
                    : post("/v1/lock/release", request.replaceAll(", \"ttlMs.*", "}"));
            nanos[i] = System.nanoTime() - start;
            assertThat(answer).contains(isAcquire ? "\"granted\"" : "\"released\"");
            Thread.sleep(PAUSE_MILLIS);
        }
        Arrays.sort(nanos);
        return Duration.ofNanos(nanos[requests * 99 / 100]);
    }

    private static String acquire(String name, String owner, int waitMillis) {
        return "{\"name\": \"" + name + "\", \"owner\": {\"id\": \"" + owner + "\"}, \"ttlMs\": 600000, \"waitMs\": "
                + waitMillis + "}";
    }

    private HttpRequest json(String path, String body) {
        return HttpRequest.newBuilder(URI.create(site + path))
                .header("Content-Type", "application/json")
                .POST(HttpRequest.BodyPublishers.ofString(body))
                .build();
    }

    private String post(String path, String body) throws IOException, InterruptedException {
        return CLIENT.send(json(path, body), BodyHandlers.ofString()).body();
    }
}
