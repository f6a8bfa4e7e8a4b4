package io.holdfast.support;

import java.nio.file.Files;
import java.nio.file.Path;

/** The checkout in which a test runs. A test starts in the folder of its module, at any depth below the root. */
public final class Checkout {
    /** The absolute path of the root. */
    public static final Path ROOT = findRoot(Path.of("").toAbsolutePath());

    private Checkout() {}

    /** {@return the absolute path of a file or folder, given its path from the root} */
    public static Path file(String path) {
        return ROOT.resolve(path);
    }

    private static Path findRoot(Path start) {
        for (Path folder = start; folder != null; folder = folder.getParent()) {
            if (Files.exists(folder.resolve("mvnw"))) {
                return folder;
            }
        }
        throw new IllegalStateException(start + " is not in a checkout of Holdfast");
    }
}
