package io.holdfast.statemachine.ratis.identity;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import org.apache.ratis.server.protocol.TermIndex;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LogCopyTest {
    @TempDir
    Path folder;

    @ParameterizedTest
    @CsvSource({"3, 10, false", "3, 11, true", "4, 5, true"})
    void a_copy_is_complete_at_the_index_of_its_goal_or_in_a_later_term(long term, long index, boolean isComplete)
            throws IOException {
        LogCopy copy = new LogCopy(folder, false);
        copy.begin(TermIndex.valueOf(3, 11));

        copy.reach(TermIndex.valueOf(term, index));

        assertThat(copy.isComplete()).isEqualTo(isComplete);
        assertThat(new LogCopy(folder, false).isPartial()).isEqualTo(!isComplete);
    }
}
