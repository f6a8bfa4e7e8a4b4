package io.holdfast.distribution;

import io.holdfast.cli.Main;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.asciidoctor.Asciidoctor;
import org.asciidoctor.Attributes;
import org.asciidoctor.Options;
import picocli.AutoComplete;
import picocli.CommandLine;
import picocli.codegen.docgen.manpage.ManPageGenerator;

/** Writes a manual page for each command, and the script that completes commands in a shell. */
final class ManualPages {
    private ManualPages() {}

    /**
     * Writes the files.
     *
     * @param arguments the folder {@code share}, as in {@code /usr/share}; the version; the time of the build
     */
    public static void main(String[] arguments) throws IOException {
        Path share = Path.of(arguments[0]);
        // A synopsis that is broken into lines loses its markup.
        CommandLine holdfast = Main.commandLine(List.of()).setUsageHelpWidth(10_000);

        Path completions = Files.createDirectories(share.resolve("bash-completion/completions"));
        Files.writeString(completions.resolve("holdfast"), AutoComplete.bash("holdfast", holdfast));

        Path source = Files.createTempDirectory("manual");
        int code = ManPageGenerator.generateManPage(
                source.toFile(), null, new boolean[0], true, holdfast.getCommandSpec());
        if (code != 0) {
            throw new IOException("ManPageGenerator failed with code " + code);
        }
        Path pages = Files.createDirectories(share.resolve("man/man1"));
        Options options = Options.builder()
                .backend("manpage")
                .standalone(true)
                .attributes(Attributes.builder()
                        .attribute("mansource", "Holdfast " + arguments[1])
                        .attribute("docdate", arguments[2].substring(0, "2000-01-01".length()))
                        .build())
                .build();
        try (Asciidoctor asciidoctor = Asciidoctor.Factory.create();
                Stream<Path> texts = Files.list(source)) {
            for (Path text : texts.sorted().toList()) {
                String name = text.getFileName().toString().replace(".adoc", ".1");
                Files.writeString(pages.resolve(name), asciidoctor.convert(Files.readString(text), options));
                Files.delete(text);
            }
        }
        Files.delete(source);
    }
}
