package io.holdfast.cli.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;

/** A copy of the {@code holdfast} command that each user can read, with a class archive that halves its start. */
final class InstalledCommand {
    private static final String INSTALL = """
            mkdir -p "$0/bin" && cp ../holdfast "$0/bin" && cp -rL target/holdfast/lib "$0" && cd "$0" &&
            echo "$1" >endpoints &&
            "$2/bin/java" -XX:ArchiveClassesAtExit="cli-$3.jsa" -XX:TieredStopAtLevel=1 -XX:+UseSerialGC \
              -cp "$(sed "s#^#$0/lib/#" lib/client-jars | paste -sd :)" io.holdfast.cli.CommandClassRecorder --data . &&
            chmod -R a+rX bin lib ./*.jsa && chmod a+rx .
            """;

    private InstalledCommand() {}

    /** {@return the launcher} */
    static Path in(Path folder, TestNodes nodes) throws IOException, InterruptedException {
        Path log = folder.resolve("install.log");
        Process install = new ProcessBuilder(
                        "sh",
                        "-c",
                        INSTALL,
                        folder.toString(),
                        nodes.endpoints(),
                        System.getProperty("java.home"),
                        System.getProperty("java.version"))
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        assertThat(install.waitFor()).as("see %s", log).isZero();
        return folder.resolve("bin/holdfast");
    }
}
