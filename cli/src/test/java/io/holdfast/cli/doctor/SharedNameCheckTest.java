package io.holdfast.cli.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class SharedNameCheckTest {
    private static Finding check(String... addressesOfName) {
        Map<String, List<String>> dns =
                Map.of("locks", List.of(addressesOfName), "lock-1", List.of("10.0.0.1"), "lock-2", List.of("10.0.0.2"));
        return SharedNameCheck.check(
                List.of("locks:7401"), List.of("lock-1:7401", "lock-2:7401"), it -> dns.getOrDefault(it, List.of()));
    }

    @Test
    void an_address_of_no_member_needs_attention() {
        assertThat(check("10.0.0.1", "10.0.0.2").needsAttention()).isFalse();
        assertThat(check("10.0.0.1", "10.0.0.3").messages())
                .containsExactly("locks leads to 10.0.0.3, which is the address of no member");
        assertThat(check().needsAttention()).isTrue();
    }
}
