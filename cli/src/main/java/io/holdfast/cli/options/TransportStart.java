package io.holdfast.cli.options;

import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Initializes gRPC's transport on a second thread, while the main thread reads the options.
 *
 * <p>The transport creates Java's default TLS context only to learn its provider, also without TLS, and that context
 * parses all authorities of the machine. They are hidden from it here. A client with {@code --tls-ca system} has its
 * own context, and reads them later.
 */
public final class TransportStart {
    /** The commands that scripts call often. None of them uses the default context. */
    private static final Set<String> COMMANDS = Set.of(
            "acquire",
            "release",
            "renew",
            "run",
            "jobs",
            "lock-all",
            "convert",
            "check",
            "elect",
            "proclaim",
            "get",
            "list",
            "session",
            "why",
            "history",
            "waits",
            "clients",
            "revoke",
            "handoff",
            "cluster");

    private static final List<String> CLASSES =
            List.of("io.grpc.okhttp.internal.Platform", "io.grpc.okhttp.OkHttpChannelBuilder");
    private static final String TRUST_STORE = "javax.net.ssl.trustStore";

    private static volatile CompletableFuture<Void> done = CompletableFuture.completedFuture(null);

    private TransportStart() {}

    /** Begins the work if this command needs it. Only for a JVM that runs nothing but commands. */
    public static void beginFor(String command) {
        if (COMMANDS.contains(command)) {
            done = CompletableFuture.runAsync(
                    TransportStart::initialize, Thread.ofPlatform().daemon().name("holdfast-transport")::start);
        }
    }

    /** Returns when the authorities of the machine are visible again. */
    static void await() {
        done.join();
    }

    private static void initialize() {
        String chosen = System.setProperty(TRUST_STORE, "NONE");
        try {
            for (String name : CLASSES) {
                Class.forName(name);
            }
        } catch (ClassNotFoundException e) {
            throw new IllegalStateException("this version of gRPC has no " + e.getMessage(), e);
        } finally {
            if (chosen == null) {
                System.clearProperty(TRUST_STORE);
            } else {
                System.setProperty(TRUST_STORE, chosen);
            }
        }
    }
}
