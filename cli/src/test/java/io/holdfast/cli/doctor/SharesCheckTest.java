package io.holdfast.cli.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.client.LimitInfo;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import org.junit.jupiter.api.Test;

class SharesCheckTest {
    private static Optional<Finding> check(int forData, int perPrincipal) {
        return SharesCheck.check(
                List.of(share("store-percent-for-data", forData), share("store-percent-per-principal", perPrincipal)),
                "");
    }

    private static LimitInfo share(String name, int most) {
        return new LimitInfo(name, most, 100, 100, OptionalInt.of(1), Optional.empty(), Optional.empty());
    }

    @Test
    void it_recommends_shares_only_if_both_are_switched_off() {
        assertThat(check(100, 100).orElseThrow().toString())
                .contains("NOTE", "cluster limits store-percent-for-data=75", "store-percent-per-principal=50");
        assertThat(check(75, 100)).isEmpty();
        assertThat(SharesCheck.check(List.of(), "")).isEmpty();
    }
}
