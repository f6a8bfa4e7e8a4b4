package io.holdfast.bench.profile;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.bench.profile.Costs.Cost;
import java.util.List;
import org.junit.jupiter.api.Test;

class CostsTest {
    @Test
    void a_sample_belongs_to_the_innermost_method_of_holdfast_and_the_library_that_it_calls() {
        Costs costs = new Costs();
        List<String> sent = List.of(
                "java.util.Arrays.copyOf",
                "com.google.protobuf.CodedOutputStream.write",
                "io.holdfast.wire.Frames.lambda$write$3",
                "io.holdfast.wire.Port.serve");
        costs.add(sent, 50);
        costs.add(List.of("sun.nio.ch.EPoll.wait", "io.netty.channel.EventLoop.run"), 30);
        costs.add(List.of("java.lang.Thread.sleep"), 20);

        assertThat(costs.largest(2))
                .containsExactly(
                        new Cost("Frames.write → protobuf", 50, "Arrays.copyOf"), new Cost("Netty", 30, "EPoll.wait"));
    }
}
