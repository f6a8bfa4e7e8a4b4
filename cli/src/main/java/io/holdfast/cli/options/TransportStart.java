package io.holdfast.cli.options;

import java.security.GeneralSecurityException;
import java.security.KeyPairGenerator;
import java.security.spec.ECGenParameterSpec;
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
    /** The commands that scripts call often. None of them uses the default context, or writes a key store. */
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

    private static final String TLS_PLATFORM = "io.grpc.okhttp.internal.Platform";
    private static final String TRUST_STORE = "javax.net.ssl.trustStore";

    private static volatile CompletableFuture<Void> done = CompletableFuture.completedFuture(null);

    private TransportStart() {}

    /**
     * Begins the work if this command needs it. Only for a JVM that runs nothing but commands.
     *
     * @param words the name of the command, and its arguments
     */
    public static void beginFor(List<String> words) {
        if (words.isEmpty() || !COMMANDS.contains(words.getFirst())) {
            return;
        }
        // gRPC encrypts the client's key with an empty password, and decrypts it at once. No such store is written.
        System.setProperty("keystore.pkcs12.keyPbeIterationCount", "1");
        boolean hasTls = !System.getenv().getOrDefault("HOLDFAST_TLS_CA", "").isEmpty()
                || words.stream().anyMatch(it -> it.startsWith("--tls-"));
        CompletableFuture<Void> initialized = new CompletableFuture<>();
        done = initialized;
        Thread.ofPlatform().daemon().name("holdfast-transport").start(() -> {
            try {
                initializeTls();
            } finally {
                initialized.complete(null);
            }
        });
        if (hasTls) {
            Thread.ofPlatform().daemon().name("holdfast-handshake").start(TransportStart::prepareHandshake);
        }
    }

    /** Returns when the authorities of the machine are visible again. */
    static void await() {
        done.join();
    }

    /** The first use of the curve P-256 computes a table, which takes longer than the rest of a handshake. */
    private static void prepareHandshake() {
        try {
            KeyPairGenerator keys = KeyPairGenerator.getInstance("EC");
            keys.initialize(new ECGenParameterSpec("secp256r1"));
            var unused = keys.generateKeyPair();
        } catch (GeneralSecurityException e) {
            return; // then no handshake uses this curve
        }
    }

    private static void initializeTls() {
        String chosen = System.setProperty(TRUST_STORE, "NONE");
        try {
            Class.forName(TLS_PLATFORM);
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
