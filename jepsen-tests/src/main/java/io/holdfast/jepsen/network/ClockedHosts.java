package io.holdfast.jepsen.network;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Starts the processes of hosts with wall clocks that can be set. Needs libfaketime (Debian package {@code faketime}).
 */
public final class ClockedHosts implements Hosts {
    /** How long a process may use the old setting: reading the file costs it a system call. */
    public static final Duration LATENCY = Duration.ofSeconds(1);

    private static final List<Path> LIBRARIES = List.of(
            Path.of("/usr/lib/x86_64-linux-gnu/faketime/libfaketimeMT.so.1"),
            Path.of("/usr/lib/aarch64-linux-gnu/faketime/libfaketimeMT.so.1"),
            Path.of("/usr/lib/faketime/libfaketimeMT.so.1"));

    private final Hosts inner;
    private final Path folder;
    private final Path library;

    /**
     * Adds clocks to hosts.
     *
     * @param inner the hosts with normal clocks
     * @param folder an existing folder, for the settings
     */
    public ClockedHosts(Hosts inner, Path folder) {
        this.inner = inner;
        this.folder = folder.toAbsolutePath();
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
        return new Site(clocked(site.host()), site.listens(), site.reached());
    }

    /** The monotonic clocks of clients stay right, because clients record times. */
    @Override
    public NetworkHost host(String name) {
        return clocked(inner.host(name));
    }

    private NetworkHost clocked(NetworkHost host) {
        write(host.name(), "+0");
        // Without the last setting, timed waits of a JVM with a normal monotonic clock end at once.
        List<String> settings = List.of(
                "env",
                "LD_PRELOAD=" + library,
                "FAKETIME_TIMESTAMP_FILE=" + setting(host.name()),
                "FAKETIME_CACHE_DURATION=" + LATENCY.toSeconds(),
                "FAKETIME_DONT_FAKE_MONOTONIC=1",
                "FAKETIME_FORCE_MONOTONIC_FIX=0");
        return new NetworkHost(
                host.name(),
                command -> host.inside()
                        .apply(Stream.concat(settings.stream(), command.stream())
                                .toList()),
                host.started());
    }
}
