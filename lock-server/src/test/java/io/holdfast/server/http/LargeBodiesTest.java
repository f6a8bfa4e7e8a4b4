package io.holdfast.server.http;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class LargeBodiesTest {
    @Test
    void the_smallest_body_and_the_oldest_one_take_turns() {
        List<Runnable> tasks = new ArrayList<>();
        LargeBodies bodies = new LargeBodies(tasks::add);
        List<Integer> parsed = new ArrayList<>();
        for (int bytes : List.of(900, 800, 700, 20, 30)) {
            var unused = bodies.parse(bytes, () -> parsed.add(bytes));
        }

        tasks.forEach(Runnable::run);

        assertThat(parsed).containsExactly(20, 900, 30, 800, 700);
    }
}
