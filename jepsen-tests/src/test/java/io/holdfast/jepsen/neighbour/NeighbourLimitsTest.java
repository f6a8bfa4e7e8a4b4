package io.holdfast.jepsen.neighbour;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.port.ProtocolPort;
import io.holdfast.server.config.ProtocolPorts;
import io.holdfast.support.Checkout;
import java.io.IOException;
import java.nio.file.Files;
import java.util.Arrays;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** Checks that the neighbour uses each limit and each port of the product. */
class NeighbourLimitsTest {
    /** Patterns for the limits that no factor stands for, with the reason. */
    private static final Map<String, String> NOT_COMBINED = Map.of(
            "(snapshot|backup|audit|disk|upgrade)\\..*", "concerns the node's own files and versions, not a request",
            "Bounds.MAX_(TTL.*|LOCK_DELAY|GRACE)_NANOS|Bounds.MAX_CAPACITY", "a greater number costs no more",
            "metadata-bytes|Bounds.MAX_(METADATA|OWNER|LABEL|REASON)_BYTES", "a text that is smaller than a value");

    @Test
    void each_limit_belongs_to_a_factor_or_has_a_reason_why_not() {
        assertThat(ProductLimits.names())
                .filteredOn(limit -> Arrays.stream(Factor.values()).noneMatch(factor -> factor.isBoundBy(limit)))
                .filteredOn(limit -> NOT_COMBINED.keySet().stream().noneMatch(limit::matches))
                .as("add these limits to a Factor, or to NOT_COMBINED; see docs/contributors/neighbours.md")
                .isEmpty();
    }

    @Test
    void each_factor_has_a_limit() {
        assertThat(Factor.values())
                .allMatch(factor -> ProductLimits.names().stream().anyMatch(factor::isBoundBy));
    }

    @Test
    void each_port_has_a_driver() {
        assertThat(Arrays.stream(ClientPort.values()).map(ClientPort::title))
                .containsAll(ProtocolPorts.ALL.stream().map(ProtocolPort::name).toList());
    }

    @Test
    void a_seed_gives_each_pair_once_and_in_the_same_order() {
        int pairs = Arrays.stream(ClientPort.values())
                .mapToInt(port -> port.factors().size() * (port.factors().size() - 1) / 2)
                .sum();

        assertThat(Noise.all(new Random(1), 1))
                .hasSize(2 * pairs)
                .doesNotHaveDuplicates()
                .isEqualTo(Noise.all(new Random(1), 1));
    }

    @Test
    void the_manual_has_the_amount_of_each_factor_at_each_port() throws IOException {
        String page = Files.readString(Checkout.file("docs/contributors/neighbours.md"));

        assertThat(page.replace(",", ""))
                .contains(Arrays.stream(Factor.values())
                        .map(NeighbourLimitsTest::startOfRow)
                        .toList());
    }

    private static String startOfRow(Factor factor) {
        return Arrays.stream(ClientPort.values())
                .map(port -> port.factors().contains(factor) ? Integer.toString(port.raised(factor)) : "-")
                .collect(Collectors.joining(" | ", "| `" + factor.title() + "` | ", " |"));
    }
}
