package io.holdfast.jepsen.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

class JavaCommandTest {
    /** The options can change the speed of a node so much that a test of overload gets another result. */
    @Test
    void a_measured_node_has_all_options_of_the_launcher() throws IOException {
        List<String> expected = optionsOfTheLauncher().stream()
                .filter(option -> !option.equals("-XX:-UsePerfData")) // only omits the counters for jstat
                .map(option -> option.replace("--sun-misc-unsafe-memory-access", "-Dsun.misc.unsafe.memory.access"))
                .toList();

        assertThat(expected).contains("-Xmx512m");
        assertThat(JavaCommand.likeTheLauncher("").jvmArguments()).containsAll(expected);
    }

    /** Runs the lines of the launcher that choose the options of a node. */
    private static List<String> optionsOfTheLauncher() throws IOException {
        String launcher = Files.readString(Path.of("../holdfast"));
        String lines = launcher.substring(launcher.indexOf("\nunsafe="), launcher.indexOf("\nserver_options="));
        ProcessBuilder shell = new ProcessBuilder("sh", "-c", lines + "\nprintf '%s\\n' $usual_options");
        shell.environment().clear();
        return new String(shell.start().getInputStream().readAllBytes(), UTF_8)
                .lines()
                .toList();
    }
}
