package io.holdfast.bench.load;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

class WarmUpTest {
    private final List<Duration> waits = new ArrayList<>();
    private final Map<String, Double> figures = new HashMap<>();

    /** {@return a load during which the compilers use these shares of a core, one after the other} */
    private WarmUp.Load compilersUse(int... percents) {
        Iterator<Integer> next = IntStream.of(percents).iterator();
        return time -> {
            waits.add(time);
            return time.multipliedBy(next.next()).dividedBy(100);
        };
    }

    @Test
    void it_ends_as_soon_as_the_compilers_are_quiet() throws Exception {
        WarmUp warmUp = new WarmUp(compilersUse(40, 5, 4, 40), Duration.ofMinutes(5), true);

        assertThat(warmUp.await()).isTrue();

        warmUp.addTo(figures);
        assertThat(figures).isEqualTo(Map.of("warmUpSeconds", 30.0, "neverQuiet", 0.0));
    }

    @Test
    void it_reports_compilers_that_are_still_busy_at_the_limit() throws Exception {
        WarmUp warmUp = new WarmUp(compilersUse(1, 40, 9, 1), Duration.ofSeconds(20), true);

        assertThat(warmUp.await()).isTrue();
        assertThat(warmUp.await()).isFalse();

        warmUp.addTo(figures);
        assertThat(figures).isEqualTo(Map.of("warmUpSeconds", 20.0, "neverQuiet", 1.0));
    }

    @Test
    void a_fixed_time_is_a_third_for_later_loads_whatever_the_compilers_do() throws Exception {
        WarmUp warmUp = new WarmUp(compilersUse(0, 90), Duration.ofSeconds(45), false);

        assertThat(warmUp.await()).isTrue();
        assertThat(warmUp.await()).isTrue();

        assertThat(waits).containsExactly(Duration.ofSeconds(45), Duration.ofSeconds(15));
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void the_meter_finds_the_compilers_of_this_jvm() {
        CompilerMeter meter = new CompilerMeter(List.of(ProcessHandle.current()));

        // The code of the meter itself becomes hot.
        await().pollInterval(Duration.ofMillis(1)).until(() -> meter.used().isPositive());
    }
}
