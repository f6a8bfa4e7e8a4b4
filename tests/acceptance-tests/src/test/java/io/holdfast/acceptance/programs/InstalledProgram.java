package io.holdfast.acceptance.programs;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.jepsen.process.JavaCommand;
import io.holdfast.support.Checkout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** A program that {@code .ci/nightly programs} has installed. */
record InstalledProgram(String name) {
    Path file(String path) {
        Path folder = Checkout.file("target/programs").resolve(name);
        assertThat(folder)
                .as("%s is not installed; run .ci/nightly --trial programs", name)
                .isDirectory();
        return folder.resolve(path);
    }

    String nameAndVersion() throws IOException {
        return name + " " + Files.readString(file("version")).strip();
    }

    /** {@return a JVM that has only the jars in a folder of this program} */
    JavaCommand java(String jars) {
        return new JavaCommand(
                new InstalledProgram("jdk-of-programs").file("bin/java"),
                JavaCommand.likeThisJvm().jvmArguments(),
                file(jars) + "/*");
    }

    /** {@return the path of an application that a JVM runs from its source} */
    static String source(String file) {
        return Path.of("src/test/programs", file).toAbsolutePath().toString();
    }
}
