package io.holdfast.server.net;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class JvmMemoryTest {
    /** Fills the heap, drops every second object, and prints the used share after the guard's collection. */
    static final class ScatteredGarbage {
        public static void main(String[] arguments) {
            List<byte[]> objects = new ArrayList<>(60_000);
            while (JvmMemory.heapShare() < MemoryGuard.NEARLY_FULL + 0.02) {
                objects.add(new byte[4_000]);
            }
            for (int i = 0; i < objects.size(); i += 2) {
                objects.set(i, null);
            }
            CompletableFuture<Double> share = new CompletableFuture<>();
            JvmMemory.afterCollection(() -> share.complete(JvmMemory.heapShare()));
            System.out.println(share.join() + " with " + objects.size() + " objects");
        }
    }

    @Test
    void the_collection_of_the_guard_also_frees_garbage_between_live_objects() throws Exception {
        Process jvm = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xmx192m",
                        "-Xmn8m",
                        "-XX:+UseG1GC",
                        "-XX:MaxTenuringThreshold=1",
                        "-XX:G1ReservePercent=25",
                        "-XX:+ExplicitGCInvokesConcurrent",
                        "-cp",
                        System.getProperty("java.class.path"),
                        ScatteredGarbage.class.getName())
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();

        String output = new String(jvm.getInputStream().readAllBytes(), UTF_8);

        assertThat(Double.parseDouble(output.substring(0, output.indexOf(' ')))).isLessThan(MemoryGuard.NEARLY_FULL);
    }
}
