package io.holdfast.bench.report;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ResultFileTest {
    private final List<Path> moved = new ArrayList<>();

    @Test
    void further_rounds_with_the_same_options_join_the_earlier_ones(@TempDir Path folder) throws IOException {
        Files.writeString(ResultFile.prepare(folder, "8 seconds", moved::add), "first");

        assertThat(ResultFile.prepare(folder, "8 seconds", moved::add)).hasContent("first");
        assertThat(moved).isEmpty();
    }

    @Test
    void results_with_other_or_unknown_options_are_kept_apart(@TempDir Path folder) throws IOException {
        Files.writeString(folder.resolve("results.jsonl"), "of an older version");
        Files.writeString(ResultFile.prepare(folder, "8 seconds", moved::add), "long");

        assertThat(ResultFile.prepare(folder, "2 seconds", moved::add)).doesNotExist();
        assertThat(moved).hasSize(2);
        assertThat(moved.get(0)).hasContent("of an older version");
        assertThat(moved.get(1)).hasContent("long");
    }
}
