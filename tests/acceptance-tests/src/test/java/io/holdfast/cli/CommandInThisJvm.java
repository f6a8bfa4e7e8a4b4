package io.holdfast.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.cli.output.Printer;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.util.List;

/**
 * A command that has run on the thread of a test, which takes a small part of the time of a new JVM.
 *
 * @param code its exit code
 * @param output its stdout and stderr
 */
public record CommandInThisJvm(int code, String output) {
    public static CommandInThisJvm of(List<String> words) {
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        PrintStream both = new PrintStream(output, true, UTF_8);
        int code = Printer.redirect(both, both, () -> Main.run(words.toArray(String[]::new)));
        return new CommandInThisJvm(code, output.toString(UTF_8));
    }
}
