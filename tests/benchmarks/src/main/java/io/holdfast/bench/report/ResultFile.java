package io.holdfast.bench.report;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Consumer;

/** Finds the file for the rounds of a comparison, so that only rounds with the same options are summarized together. */
public final class ResultFile {
    private ResultFile() {}

    /**
     * {@return the file to which further rounds are added} Results with other options are moved to another file first.
     *
     * @param options the options that affect the results, as text
     * @param onMoved gets the new file of such results
     */
    public static Path prepare(Path folder, String options, Consumer<Path> onMoved) throws IOException {
        Path results = Files.createDirectories(folder).resolve("results.jsonl");
        Path ofResults = folder.resolve("options.json");
        boolean areSame = Files.exists(ofResults) && Files.readString(ofResults).equals(options);
        if (Files.exists(results) && !areSame) {
            int number = 1;
            while (Files.exists(earlier(folder, number))) {
                number++;
            }
            onMoved.accept(Files.move(results, earlier(folder, number)));
        }
        Files.writeString(ofResults, options);
        return results;
    }

    private static Path earlier(Path folder, int number) {
        return folder.resolve("earlier-results-" + number + ".jsonl");
    }
}
