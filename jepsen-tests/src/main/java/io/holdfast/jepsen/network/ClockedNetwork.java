package io.holdfast.jepsen.network;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Wraps a network to change its hosts' clocks. Needs libfaketime (Debian package {@code faketime}). */
public final class ClockedNetwork implements Network {
    /** How long a process may use the old setting: reading the file costs it a system call. */
    public static final Duration LATENCY = Duration.ofSeconds(1);

    private static final List<Path> LIBRARIES = List.of(
            Path.of("/usr/lib/x86_64-linux-gnu/faketime/libfaketimeMT.so.1"),
            Path.of("/usr/lib/aarch64-linux-gnu/faketime/libfaketimeMT.so.1"),
            Path.of("/usr/lib/faketime/libfaketimeMT.so.1"));

    private final Network inner;
    private final Path folder;
    private final Path library;
    private final double rate;

    /**
     * Adds clocks to a network.
     *
     * @param inner does everything else; closed with this network
     * @param folder an existing folder, for the settings
     * @param rate the speed of the clocks of nodes, the monotonic ones included; 1 is normal
     */
    public ClockedNetwork(Network inner, Path folder, double rate) {
        this.inner = inner;
        this.folder = folder.toAbsolutePath();
        this.rate = rate;
        this.library = library()
                .orElseThrow(
                        () -> new IllegalStateException("libfaketime is not installed: install the package faketime"));
    }

    /** {@return libfaketime, if it is installed} */
    public static Optional<Path> library() {
        return LIBRARIES.stream().filter(Files::exists).findFirst();
    }

    /** Sets the wall clock of a host ahead or back. Its processes notice it within {@link #LATENCY}. */
    public void set(String host, Duration offset) {
        write(host, (offset.isNegative() ? "" : "+") + offset.toSeconds());
    }

    private void write(String host, String setting) {
        try {
            Files.writeString(setting(host), setting + "\n");
        } catch (IOException e) {
            throw new UncheckedIOException("cannot set the clock of " + host, e);
        }
    }

    private Path setting(String host) {
        return folder.resolve("clock-" + host);
    }

    @Override
    public Site site(String node) {
        Site site = inner.site(node);
        return new Site(clocked(site.host(), rate), site.listens(), site.reached());
    }

    /** The monotonic clocks of clients stay right, because clients record times. */
    @Override
    public NetworkHost host(String name) {
        return clocked(inner.host(name), 1);
    }

    private NetworkHost clocked(NetworkHost host, double speed) {
        boolean isRight = speed == 1;
        write(host.name(), isRight ? "+0" : "+0 x" + speed);
        // Without the last setting, timed waits of a JVM with a normal monotonic clock end at once.
        List<String> settings = List.of(
                "env",
                "LD_PRELOAD=" + library,
                "FAKETIME_TIMESTAMP_FILE=" + setting(host.name()),
                "FAKETIME_CACHE_DURATION=" + LATENCY.toSeconds(),
                "FAKETIME_DONT_FAKE_MONOTONIC=" + (isRight ? 1 : 0),
                "FAKETIME_FORCE_MONOTONIC_FIX=" + (isRight ? 0 : 1));
        return new NetworkHost(
                host.name(),
                command -> host.inside()
                        .apply(Stream.concat(settings.stream(), command.stream())
                                .toList()),
                host.started());
    }

    @Override
    public void set(NetworkPath path, PathConditions conditions) {
        inner.set(path, conditions);
    }

    @Override
    public void set(NetworkPath path, ReplyFaults faults) {
        inner.set(path, faults);
    }

    @Override
    public void copyRequests(Optional<RequestCopies> copies) {
        inner.copyRequests(copies);
    }

    @Override
    public void cross(NetworkPath path, Optional<NodeAddress> to) {
        inner.cross(path, to);
    }

    @Override
    public void filterClientPort(NetworkPath path, PortFilter filter) {
        inner.filterClientPort(path, filter);
    }

    @Override
    public void reset(NetworkPath path) {
        inner.reset(path);
    }

    @Override
    public void lose(NetworkPath path) {
        inner.lose(path);
    }

    @Override
    public void silence(NetworkPath path) {
        inner.silence(path);
    }

    @Override
    public long disturbed(NetworkPath path) {
        return inner.disturbed(path);
    }

    @Override
    public void clear() {
        inner.clear();
    }

    @Override
    public void close() {
        inner.close();
    }
}
