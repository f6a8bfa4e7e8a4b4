package io.holdfast.bench.features;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.bench.features.FeatureRow.Compared;
import io.holdfast.bench.features.FeatureRow.Side;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import org.junit.jupiter.api.Test;

class FeatureRowTest {
    private final List<String> problems = new ArrayList<>();

    /** The first value is that of the round that does not count. */
    private static Side side(String name, Double... values) {
        Iterator<Double> next = List.of(values).iterator();
        return new Side(name, _ -> {
            if (!next.hasNext()) {
                throw new IOException("it has stopped");
            }
            return next.next();
        });
    }

    private Compared measure(String name, Side holdfast, Side... peers) throws InterruptedException {
        return new FeatureRow(name, "ms", holdfast, List.of(peers)).measure(3, 1, problems::add);
    }

    @Test
    void the_table_has_the_medians_with_the_best_peer_and_begins_with_the_largest_gap() throws InterruptedException {
        List<Compared> results = List.of(
                measure("alone", side("holdfast", 1.0, 1.0, 1.0, 1.0)),
                measure("near", side("holdfast", 99.0, 1.0, 9.0, 2.0), side("etcd", 4.0, 4.0, 4.0, 4.0)),
                measure(
                        "far",
                        side("holdfast", 6.0, 6.0, 6.0, 6.0),
                        side("etcd", 3.0, 3.0, 3.0, 3.0),
                        side("redis", 1.0, 1.0),
                        side("zookeeper", 2.0, 2.0, 2.0, 2.0)));

        assertThat(FeaturesCommand.table(results)
                        .lines()
                        .skip(2)
                        .map(it -> it.replaceAll("[ |]+", " ").strip()))
                .containsExactly("far ms 6 2 zookeeper 3", "near ms 2 4 etcd 0.50", "alone ms 1 – – –");
        assertThat(problems).containsExactly("far: no figure for redis: it has stopped");
    }
}
