package io.holdfast.cli.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;

/** A copy of the {@code holdfast} command that each user can read, with the AOT cache of the build. */
final class InstalledCommand {
    private static final String INSTALL = """
            mkdir -p "$0/bin" && cp ../holdfast "$0/bin" && cp -Rp target/holdfast/lib "$0" &&
            for caches in target/holdfast/caches-*; do [ ! -d "$caches" ] || cp -Rp "$caches" "$0"; done &&
            cd "$0" && chmod -R a+rX bin lib && chmod a+rx .
            """;

    private InstalledCommand() {}

    /** {@return the launcher} */
    static Path in(Path folder) throws IOException, InterruptedException {
        Path log = folder.resolve("install.log");
        Process install = new ProcessBuilder("sh", "-c", INSTALL, folder.toString())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        assertThat(install.waitFor()).as("see %s", log).isZero();
        return folder.resolve("bin/holdfast");
    }
}
