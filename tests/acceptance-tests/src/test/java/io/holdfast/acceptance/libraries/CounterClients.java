package io.holdfast.acceptance.libraries;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.redisson.api.RLock;
import org.redisson.api.RedissonClient;
import org.redisson.client.RedisException;

/**
 * Two clients of one library that compete for a lock. The holder increments a number in a file, which nothing else
 * protects, and meanwhile has a folder that a second holder cannot create.
 *
 * <p>A client in another process gets the lock's name and the folder as its last arguments. It prints {@code update}
 * after each increment and {@code error} with each error of its library, and ends when its input ends.
 */
final class CounterClients {
    private static final int CLIENTS = 2;

    private final String name;
    private final Path folder;
    private final List<List<Long>> updates = new ArrayList<>();
    private final List<String> errors = new CopyOnWriteArrayList<>();
    private final List<String> failures = new CopyOnWriteArrayList<>();
    private final List<Process> processes = new ArrayList<>();
    private final List<Thread> threads = new ArrayList<>();
    private volatile boolean isOver;

    CounterClients(String name, Path root) throws IOException {
        this.name = name;
        this.folder = Files.createDirectory(root.resolve(name));
        Files.writeString(folder.resolve("counter"), "0");
    }

    CounterClients running(String... command) throws IOException {
        List<String> words = new ArrayList<>(List.of(command));
        words.addAll(List.of(lock(), folder.toString()));
        for (int i = 0; i < CLIENTS; i++) {
            Process process =
                    new ProcessBuilder(words).redirectErrorStream(true).start();
            processes.add(process);
            List<Long> own = newClient();
            threads.add(Thread.ofPlatform()
                    .daemon()
                    .start(() -> process.inputReader(UTF_8).lines().forEach(line -> {
                        if (line.equals("update")) {
                            own.add(System.nanoTime());
                        } else {
                            (line.startsWith("error") ? errors : failures).add(line);
                        }
                    })));
        }
        return this;
    }

    CounterClients using(RedissonClient redisson) {
        for (int i = 0; i < CLIENTS; i++) {
            List<Long> own = newClient();
            threads.add(Thread.ofPlatform()
                    .daemon()
                    .uncaughtExceptionHandler((thread, e) -> failures.add(e.toString()))
                    .start(() -> {
                        while (!isOver) {
                            attempt(redisson.getLock(lock()), own);
                            LockSupport.parkNanos(Duration.ofMillis(20).toNanos());
                        }
                    }));
        }
        return this;
    }

    private String lock() {
        return folder.getParent().getFileName() + "/" + name;
    }

    private List<Long> newClient() {
        updates.add(new CopyOnWriteArrayList<>());
        return updates.getLast();
    }

    private void attempt(RLock lock, List<Long> own) {
        try {
            if (lock.tryLock()) {
                update();
                own.add(System.nanoTime());
            }
        } catch (RedisException e) {
            errors.add(e.toString());
        }
        // Redisson repeats a request after a lost connection, and then holds its reentrant lock twice.
        while (true) {
            try {
                if (!lock.isHeldByCurrentThread()) {
                    return;
                }
                lock.unlock();
            } catch (RedisException | IllegalMonitorStateException e) {
                errors.add(e.toString());
                LockSupport.parkNanos(Duration.ofMillis(50).toNanos());
            }
        }
    }

    private void update() {
        try {
            Path holder = Files.createDirectory(folder.resolve("holder"));
            long value = counter();
            LockSupport.parkNanos(Duration.ofMillis(2).toNanos());
            Files.writeString(folder.resolve("counter"), Long.toString(value + 1));
            Files.delete(holder);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    long counter() throws IOException {
        return Long.parseLong(Files.readString(folder.resolve("counter")));
    }

    long updates() {
        return updates.stream().mapToLong(List::size).sum();
    }

    /** {@return whether each client has had the lock after a moment} */
    boolean haveAllContinued(long sinceNanos) {
        if (!failures.isEmpty()) {
            throw new AssertionError(name + " failed: " + String.join("\n", failures));
        }
        return updates.stream().allMatch(own -> !own.isEmpty() && own.getLast() - sinceNanos > 0);
    }

    /** {@return the longest time after a moment in which one of the clients did not get the lock} */
    Duration longestPause(long sinceNanos) {
        long longest = 0;
        for (List<Long> own : updates) {
            long before = sinceNanos;
            for (long at : own) {
                longest = Math.max(longest, at - before);
                before = at - before > 0 ? at : before;
            }
        }
        return Duration.ofNanos(longest);
    }

    /** {@return the errors that the library has reported since the last call} */
    List<String> takeErrors() {
        List<String> taken = List.copyOf(errors);
        errors.clear();
        return taken;
    }

    /** {@return what has ended a client, such as a second holder} */
    List<String> failures() {
        return failures;
    }

    void stop() throws IOException, InterruptedException {
        isOver = true;
        for (Process process : processes) {
            process.getOutputStream().close();
        }
        for (Process process : processes) {
            if (!process.waitFor(20, TimeUnit.SECONDS)) {
                process.toHandle().destroyForcibly(); // leaves the stream open for the thread that reads it
            }
        }
        for (Thread thread : threads) {
            thread.join(Duration.ofSeconds(20));
        }
    }

    @Override
    public String toString() {
        return name;
    }
}
