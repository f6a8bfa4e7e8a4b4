package io.holdfast.server.overload;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.server.overload.FairWorkQueue.Taken;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class FairWorkQueueTest {
    private static final long CHEAP = 1_000;
    private static final long EXPENSIVE = 1_000_000;

    /** A request is its work, which the queue does not know before it runs. */
    private final FairWorkQueue<Long> queue = new FairWorkQueue<>();

    private void add(String client, long work, int count) {
        for (int i = 0; i < count; i++) {
            queue.add(client, new FairWorkQueue.Item<>(work, 0, work));
        }
    }

    private String serve() {
        Taken<Long> taken = queue.take();
        queue.charge(taken, taken.request());
        return taken.client();
    }

    private List<String> serve(int count) {
        return Stream.generate(this::serve).limit(count).toList();
    }

    @Test
    void a_client_with_cheap_requests_gets_hundreds_for_each_expensive_one_of_another_client() {
        add("expensive", EXPENSIVE, 100);
        add("cheap", CHEAP, 10_000);

        assertThat(serve(3_000)).filteredOn("expensive"::equals).hasSizeBetween(3, 12);
    }

    @Test
    void a_quiet_client_passes_the_backlogs_of_many_others() {
        add("quiet", CHEAP, 3);
        var unused = serve(3);
        for (int client = 0; client < 1_000; client++) {
            add("busy " + client, EXPENSIVE, 10);
        }

        for (int i = 0; i < 1_000; i++) {
            add("quiet", CHEAP, 1);
            assertThat(serve(3)).contains("quiet");
        }
    }

    @Test
    void a_client_that_was_charged_for_a_pause_waits_for_the_work_of_one_entry_and_two_rounds() {
        for (int client = 0; client < 100; client++) {
            add("busy " + client, CHEAP, 1_000);
        }
        add("unlucky", 1_000 * EXPENSIVE, 1);
        while (!serve().equals("unlucky")) {}

        add("unlucky", CHEAP, 1);

        assertThat(serve(1_000 + 2 * 101)).contains("unlucky");
    }

    @Test
    void ever_new_clients_do_not_stop_a_client_that_has_used_much() {
        add("old", EXPENSIVE, 100);
        List<String> served = new ArrayList<>();

        for (int i = 0; i < 100; i++) {
            add("new " + i, EXPENSIVE, 1);
            served.add(serve());
        }

        assertThat(served).filteredOn("old"::equals).hasSizeGreaterThan(3);
    }

    @Test
    void each_request_runs_once_and_in_the_order_of_its_client_whatever_is_put_back() {
        for (int seed = 0; seed < 50; seed++) {
            Random random = new Random(seed);
            Map<String, Long> added = new HashMap<>();
            Map<String, Long> executed = new HashMap<>();
            for (int round = 0; round < 200 || !queue.isEmpty(); round++) {
                for (int i = round < 200 ? random.nextInt(10) : 0; i > 0; i--) {
                    String client = "c" + random.nextInt(8);
                    queue.add(client, new FairWorkQueue.Item<>(added.merge(client, 1L, Long::sum), 0, i));
                }
                List<Taken<Long>> taken = Stream.generate(queue::take)
                        .limit(Math.min(queue.size(), 12))
                        .toList();
                int run = random.nextInt(taken.size() + 1);
                taken.subList(run, taken.size()).reversed().forEach(queue::putBack);
                for (Taken<Long> it : taken.subList(0, run)) {
                    assertThat(it.request()).isEqualTo(executed.merge(it.client(), 1L, Long::sum));
                    queue.charge(it, 1L << random.nextInt(24));
                }
            }
            assertThat(executed).as("seed %d", seed).isEqualTo(added);
        }
    }

    @Test
    void a_quiet_client_also_passes_others_that_are_only_ten_times_as_expensive() {
        for (int client = 0; client < 1_000; client++) {
            add("busy " + client, 100 * CHEAP, 10);
        }
        add("quiet", 10 * CHEAP, 3);
        var unused = serve(3_000);

        for (int i = 0; i < 1_000; i++) {
            add("quiet", 10 * CHEAP, 1);
            assertThat(serve(4)).as("request %d", i).contains("quiet");
        }
    }
}
