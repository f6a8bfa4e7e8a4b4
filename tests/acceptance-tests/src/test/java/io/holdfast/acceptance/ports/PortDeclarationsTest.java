package io.holdfast.acceptance.ports;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.port.ProtocolPort;
import io.holdfast.server.config.ProtocolPorts;
import io.holdfast.support.Checkout;
import java.io.IOException;
import java.nio.file.Files;
import org.junit.jupiter.api.Test;

/** Checks that the contract covers every port, and that the manual agrees with the adapters. */
class PortDeclarationsTest {
    @Test
    void every_port_has_an_adapter() {
        assertThat(PortAdapter.ALL.stream().map(PortAdapter::bindKey))
                .containsAll(ProtocolPorts.ALL.stream().map(ProtocolPort::name).toList());
    }

    @Test
    void the_manual_lists_each_rule_and_each_exception_with_its_reason() throws IOException {
        StringBuilder list = new StringBuilder("## Rules\n\n");
        for (PortRule rule : PortRule.values()) {
            list.append("- " + rule.text() + ".\n");
            PortAdapter.ALL.stream()
                    .filter(port -> port.exceptions().containsKey(rule))
                    .forEach(port -> list.append("  - Not for " + port.title() + ": "
                            + port.exceptions().get(rule) + ".\n"));
        }

        assertThat(Files.readString(Checkout.file("docs/contributors/port-rules.md")))
                .contains(list + "\n");
    }
}
