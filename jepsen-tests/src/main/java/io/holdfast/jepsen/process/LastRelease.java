package io.holdfast.jepsen.process;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.support.Checkout;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Optional;

/** The release from which tests upgrade, as {@code build-tools/last-release} finds and builds it. */
public final class LastRelease {
    private static final String SCRIPT =
            Checkout.file("build-tools/last-release").toString();

    private static final int NOT_IN_HISTORY = 3;

    private LastRelease() {}

    /** {@return its commit; empty if the history of this checkout lacks it} */
    public static Optional<String> commit() {
        return ask("commit");
    }

    /** {@return the highest feature level that it knows} */
    public static int featureLevel() {
        return Integer.parseInt(require("level"));
    }

    /** {@return its checkout with the jars of the command} The first call builds them. */
    public static Path withJars() {
        return Path.of(require("jars"));
    }

    /** {@return its checkout with the Debian package and the image} The first call builds them. */
    public static Path withPackages() {
        return Path.of(require("packages"));
    }

    /** {@return the folder with the built packages of a checkout} */
    public static Path packagesOf(Path checkout) {
        return checkout.resolve("build-tools/distribution/target");
    }

    private static String require(String argument) {
        return ask(argument)
                .orElseThrow(() -> new IllegalStateException(
                        "the history of this checkout lacks the last release; use a full clone with tags"));
    }

    private static Optional<String> ask(String argument) {
        try {
            Process script = new ProcessBuilder(SCRIPT, argument)
                    .redirectErrorStream(true)
                    .start();
            script.getOutputStream().close();
            String output = new String(script.getInputStream().readAllBytes(), UTF_8);
            return switch (script.onExit().join().exitValue()) {
                case 0 -> Optional.of(output.lines().toList().getLast());
                case NOT_IN_HISTORY -> Optional.empty();
                default -> throw new IllegalStateException(SCRIPT + " " + argument + " failed:\n" + output);
            };
        } catch (IOException e) {
            throw new UncheckedIOException("cannot run " + SCRIPT, e);
        }
    }
}
