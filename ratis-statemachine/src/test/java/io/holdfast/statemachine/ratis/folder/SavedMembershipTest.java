package io.holdfast.statemachine.ratis.folder;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.Collections;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SavedMembershipTest {
    @Test
    void several_threads_can_save_a_removal_at_once(@TempDir Path folder) throws Exception {
        Callable<Optional<SavedMembership>> save = () -> {
            SavedMembership.REMOVED.write(folder);
            return SavedMembership.read(folder);
        };
        try (ExecutorService threads = Executors.newFixedThreadPool(4)) {
            for (var saved : threads.invokeAll(Collections.nCopies(40, save))) {
                assertThat(saved.get()).contains(SavedMembership.REMOVED);
            }
        }
    }
}
