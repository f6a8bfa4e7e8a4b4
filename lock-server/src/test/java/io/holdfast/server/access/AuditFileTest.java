package io.holdfast.server.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.server.config.ConfigFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AuditFileTest {
    private static final String FULL = "x".repeat(64 * 1_024);

    @TempDir
    Path folder;

    private AuditFile open() throws Exception {
        AuditFile file = new AuditFile(ConfigFile.load(Files.writeString(folder.resolve("config.yaml"), """
            cluster: test
            node: n1
            data: data
            members: [{id: n1, client: "127.0.0.1:7401", raft: "127.0.0.1:7411"}]
            audit: {file: audit.log, max-bytes: 64KiB, keep: 3}
            """)));
        file.open();
        return file;
    }

    private Path file(int number) {
        return folder.resolve("audit.log." + number);
    }

    @Test
    void old_and_new_files_are_private() throws Exception {
        Files.writeString(file(0), FULL + "\n");
        Files.writeString(file(1), "oldest\n");
        for (int number = 0; number < 2; number++) {
            Files.setPosixFilePermissions(file(number), PosixFilePermissions.fromString("rw-r--r--"));
        }

        AuditFile audit = open();
        audit.append("newest");
        audit.close();

        assertThat(List.of(file(0), file(1), file(2)))
                .allSatisfy(it -> assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(it)))
                        .isEqualTo("rw-------"));
    }

    @Test
    void only_the_newest_files_are_kept() throws Exception {
        AuditFile audit = open();
        for (String line : List.of("a", "b", "c", "d")) {
            audit.append(line + FULL);
        }
        audit.close();

        assertThat(file(0)).hasContent("d" + FULL);
        assertThat(file(2)).hasContent("b" + FULL);
        assertThat(file(3)).doesNotExist();
    }

    @Test
    void a_line_does_not_continue_a_part_of_an_earlier_one() throws Exception {
        Files.writeString(file(0), "{\"time");

        AuditFile audit = open();
        audit.append("whole");
        audit.close();

        assertThat(Files.readAllLines(file(0))).containsExactly("{\"time", "whole");
    }
}
