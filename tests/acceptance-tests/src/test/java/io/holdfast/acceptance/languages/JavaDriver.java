package io.holdfast.acceptance.languages;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.client.Acquisition;
import io.holdfast.client.HeldLock;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.LockRequest;
import io.holdfast.client.LockSetRequest;
import io.holdfast.client.RenewalTerms;
import io.holdfast.guard.FencedUpdate;
import io.holdfast.guard.StaleTokenException;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** The program of a {@link Driver} for the Java client. It has the commands of the scenarios for all clients. */
final class JavaDriver {
    private final HoldfastClient client;
    private final Map<String, HeldLock> held = new HashMap<>();
    private final Map<String, FutureTask<HeldLock>> waits = new HashMap<>();
    private final Map<String, List<FutureTask<Optional<HeldLock>>>> rushes = new HashMap<>();

    private JavaDriver() {
        client = HoldfastClient.builder()
                .fromEnvironment()
                .timeout(Duration.ofSeconds(Long.parseLong(System.getenv("TIMEOUT"))))
                .build();
    }

    public static void main(String[] arguments) throws Exception {
        JavaDriver driver = new JavaDriver();
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in, UTF_8));
        var answers = System.out;
        System.setOut(System.err); // for the log
        for (String line = input.readLine(); line != null; line = input.readLine()) {
            List<String> words = List.of(line.split(" ", -1));
            try {
                answers.println(driver.run(words.getFirst(), words.size() > 1 ? words.get(1) : "", words));
            } catch (HoldfastException e) {
                answers.println(describe(e));
            }
        }
    }

    private static String describe(HoldfastException e) {
        String kind = e.getClass().getSimpleName().replace("LeaseLost", "LockLost");
        return kind + " " + e.mayHaveTakenEffect() + ": " + e.getMessage();
    }

    private Object run(String verb, String name, List<String> words) throws Exception {
        return switch (verb) {
            case "lock" -> keep(name, hold(name, words));
            case "try" -> keep(name, client.locks().hold(LockRequest.of(name).withTtl(ttl(words))));
            case "lock-all" -> {
                LockSetRequest both = LockSetRequest.of(name, words.get(2)).withTtl(ttl(words));
                yield keep(name, client.locks().holdAll(both, RenewalTerms.PLAIN, (grant, reason) -> {}));
            }
            case "burst" -> burst(name, Integer.parseInt(words.get(2)));
            case "within" -> within(name, Duration.ofMillis(Long.parseLong(words.get(2))), words);
            case "future-within" -> futureWithin(name, Long.parseLong(words.get(2)));
            case "rush-end" -> endOfRush(name);
            case "held" -> lock(name).isHeld();
            case "remaining" -> lock(name).remaining().toMillis();
            case "await-notice" -> lock(name).noticeFuture().get().reason();
            case "granted" -> keep(name, waitFor(name).get());
            case "work" -> work(lock(name), Duration.ofSeconds(Long.parseLong(words.get(2))));
            case "write" -> write(lock(name), words.get(2), Integer.parseInt(words.get(3)));
            default -> {
                act(verb, name, words);
                yield "ok";
            }
        };
    }

    private void act(String verb, String name, List<String> words) throws Exception {
        switch (verb) {
            case "begin" -> keep(name, hold(name, List.of("ttl=600")));
            case "release", "end" -> lock(name).close();
            case "close" -> client.close();
            case "await-loss" -> lock(name).lostFuture().get();
            case "queue" -> queue(name, words);
            case "rush" -> rush(name, Integer.parseInt(words.get(2)), ttl(words));
            case "on-loss" -> {
                var unused = lock(name).lostFuture().thenRun(() -> touch(Path.of(words.get(2))));
            }
            case "hang-on-loss" -> {
                var unused = lock(name).lostFuture().thenRun(new Semaphore(0)::acquireUninterruptibly);
            }
            case "cancel" -> waitFor(name).cancel(true);
            case "crowd" -> {
                for (int i = 0; i < Integer.parseInt(words.get(2)); i++) {
                    queue(name + "/" + i, List.of("ttl=60"));
                }
            }
            case "count" -> {
                Path file = Path.of(words.get(2));
                for (int i = 0; i < Integer.parseInt(words.get(3)); i++) {
                    try (HeldLock lock = hold(name, List.of("ttl=60"))) {
                        Files.writeString(file, Integer.toString(Integer.parseInt(Files.readString(file)) + 1));
                    }
                }
            }
            default -> throw new IllegalArgumentException("unknown command " + verb);
        }
    }

    private static Optional<Duration> option(List<String> words, String name) {
        return words.stream()
                .filter(it -> it.startsWith(name + "="))
                .map(it -> Duration.ofSeconds(Long.parseLong(it.substring(name.length() + 1))))
                .findAny();
    }

    private static Duration ttl(List<String> words) {
        return option(words, "ttl").orElse(Duration.ofSeconds(10));
    }

    private HeldLock hold(String name, List<String> words) throws InterruptedException {
        RenewalTerms terms = option(words, "progress_within")
                .map(RenewalTerms.PLAIN::withProgressWithin)
                .orElse(RenewalTerms.PLAIN);
        terms = option(words, "max_hold").map(terms::withMaxHold).orElse(terms);
        Duration maxWait = option(words, "wait").orElse(LockRequest.FOREVER);
        return client.locks().hold(LockRequest.of(name).withTtl(ttl(words)).withMaxWait(maxWait), terms);
    }

    /** Interrupts the call at its deadline. */
    private String within(String name, Duration deadline, List<String> words) throws Exception {
        FutureTask<String> call = new FutureTask<>(() -> {
            try {
                hold(name, words).close();
                return "ok";
            } catch (InterruptedException e) {
                return "Deadline: " + e.getMessage();
            } catch (HoldfastException e) {
                return describe(e);
            }
        });
        Thread caller = Thread.ofPlatform().start(call);
        if (!caller.join(deadline)) {
            caller.interrupt();
        }
        return call.get();
    }

    private String futureWithin(String name, long millis) throws InterruptedException {
        LockRequest request = LockRequest.of(name).withTtl(Duration.ofMinutes(10));
        try {
            client.async()
                    .hold(request.withMaxWait(LockRequest.FOREVER), RenewalTerms.PLAIN, (grant, reason) -> {})
                    .orTimeout(millis, TimeUnit.MILLISECONDS)
                    .get()
                    .close();
            return "ok";
        } catch (ExecutionException e) {
            return e.getCause() instanceof TimeoutException timeout
                    ? "Deadline: " + timeout.getMessage()
                    : e.toString();
        }
    }

    private void queue(String name, List<String> words) {
        waits.put(name, new FutureTask<>(() -> hold(name, words)));
        Thread.startVirtualThread(waitFor(name));
    }

    private int burst(String prefix, int count) throws Exception {
        List<Callable<Boolean>> callers = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            LockRequest request = LockRequest.of(prefix + "/" + i).withTtl(Duration.ofMinutes(10));
            callers.add(() -> client.acquire(request) instanceof Acquisition.Granted);
        }
        int granted = 0;
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            for (Future<Boolean> result : threads.invokeAll(callers)) {
                granted += result.get() ? 1 : 0;
            }
        }
        return granted;
    }

    private void rush(String prefix, int count, Duration ttl) {
        List<FutureTask<Optional<HeldLock>>> callers = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            LockRequest request = LockRequest.of(prefix + "/" + i).withTtl(ttl);
            callers.add(new FutureTask<>(
                    () -> Optional.ofNullable(client.tryLock(request.withMaxWait(Duration.ofMinutes(15))))));
            Thread.startVirtualThread(callers.getLast());
        }
        rushes.put(prefix, callers);
    }

    private String endOfRush(String prefix) throws Exception {
        List<HeldLock> granted = new ArrayList<>();
        for (FutureTask<Optional<HeldLock>> caller : Objects.requireNonNull(rushes.get(prefix))) {
            caller.get().ifPresent(granted::add);
        }
        return granted.size() + " "
                + granted.stream().filter(it -> !it.isHeld()).count();
    }

    private static void touch(Path file) {
        try {
            Files.createFile(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static boolean work(HeldLock lock, Duration time) throws InterruptedException {
        for (long start = System.nanoTime(); System.nanoTime() - start < time.toNanos(); Thread.sleep(50)) {
            lock.progress();
        }
        return lock.isHeld();
    }

    private static String write(HeldLock lock, String url, int row) throws Exception {
        try (Connection connection = DriverManager.getConnection("jdbc:" + url)) {
            FencedUpdate update =
                    FencedUpdate.of("orders").set("state = 'java'").where("id = ?");
            update.overwrite(connection, lock.token(), row);
            return "ok";
        } catch (StaleTokenException e) {
            return "StaleToken false: " + e.getMessage();
        }
    }

    private long keep(String name, HeldLock lock) {
        held.put(name, lock);
        return lock.token();
    }

    private HeldLock lock(String name) {
        return Objects.requireNonNull(held.get(name));
    }

    private FutureTask<HeldLock> waitFor(String name) {
        return Objects.requireNonNull(waits.get(name));
    }
}
