package io.holdfast.acceptance.languages;

import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;

/**
 * Compiles each client with its drivers once for all test classes. A second build would replace files that are in use.
 */
public final class ClientBuilds {
    private static final Set<Path> BUILT = new HashSet<>();

    private ClientBuilds() {}

    /** Compiles the client for Node.js in the folder {@code integrations} of a checkout. */
    public static void node(Path integrations) throws IOException, InterruptedException {
        once(integrations.resolve("node"), "npm run --silent build");
    }

    /** Compiles the client for Go in the folder {@code integrations} of a checkout. */
    public static void go(Path integrations) throws IOException, InterruptedException {
        once(integrations.resolve("go"), "tests/build");
    }

    private static synchronized void once(Path folder, String script) throws IOException, InterruptedException {
        if (!BUILT.contains(folder)) {
            Driver.shell(folder, script);
            BUILT.add(folder);
        }
    }
}
