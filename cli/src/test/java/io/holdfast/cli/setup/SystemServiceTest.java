package io.holdfast.cli.setup;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

class SystemServiceTest {
    @Test
    void the_unit_names_the_link_in_the_path_and_not_its_target() throws IOException {
        // This link leads to the working folder, and is not hidden from a service as a temporary folder is.
        Path link = Path.of("/proc/self/cwd/../holdfast");
        Path real = Path.of("../holdfast").toRealPath();

        assertThat(SystemService.launcher(real, "/missing::" + link.getParent()))
                .isEqualTo(link);
        assertThat(SystemService.launcher(link, "")).isEqualTo(link);
    }

    @Test
    void a_later_setup_changes_only_the_program_of_its_unit() throws IOException {
        String shipped = Files.readString(Path.of("../config/systemd/holdfast.service")) + "# an edit\n";
        String first = SystemService.withProgram(shipped, Path.of("/opt/holdfast-1/bin/holdfast"), "/jdk-25");

        String second = SystemService.withProgram(first, Path.of("/usr/bin/holdfast"), "/jdk-26");

        assertThat(second)
                .isEqualTo(shipped.replace(
                        "ExecStart=holdfast",
                        "Environment=\"HOLDFAST_JAVA_HOME=/jdk-26\"\nExecStart=\"/usr/bin/holdfast\""));
    }
}
