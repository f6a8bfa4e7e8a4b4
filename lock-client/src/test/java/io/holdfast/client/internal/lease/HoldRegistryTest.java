package io.holdfast.client.internal.lease;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.holdfast.client.FakeClock;
import io.holdfast.client.Loss;
import io.holdfast.client.Owner;
import io.holdfast.v1.RenewLeasesResponse;
import io.holdfast.v1.RequestTag;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class HoldRegistryTest {
    private static final Owner SESSION = new Owner.Session("0".repeat(32));
    private static final List<String> A = List.of("a");

    private final FakeClock clock = new FakeClock();
    private final HoldRegistry registry = new HoldRegistry(clock, () -> "present");

    @Test
    void a_grant_that_was_overtaken_by_the_release_of_its_hold_is_not_held() {
        try (HoldRegistry.Obtaining late = registry.obtaining(SESSION, A);
                HoldRegistry.Obtaining next = registry.obtaining(SESSION, A)) {
            registry.giving(SESSION, A, OptionalLong.empty(), RequestTag.getDefaultInstance(), "")
                    .endedUpTo(5);

            assertThat(isHeld(late.granted("a", 5, Optional.empty(), lease(), "")))
                    .isFalse();
            assertThat(isHeld(next.granted("a", 6, Optional.empty(), lease(), "")))
                    .isTrue();
        }
    }

    @Test
    void a_grant_of_another_cluster_is_not_held() {
        assertThat(isHeld(obtain(SESSION, "previous"))).isFalse();
        assertThat(isHeld(obtain(SESSION, "present"))).isTrue();
    }

    @Test
    void holds_that_expire_without_a_release_use_no_memory() {
        for (int i = 0; i < 20_000; i++) {
            var unused = obtain(Owner.random(), "");
            clock.passMillis(100);
        }

        assertThat(registry.size()).isLessThan(2_000);
    }

    @Test
    void the_lock_of_a_session_is_extended_unless_the_response_says_that_it_is_gone() {
        LocalHold hold = obtain(SESSION, "");
        clock.passMillis(20_000);
        RenewalSender.Subject subject = new RenewalSender.Subject.SessionHold(ByteString.EMPTY, "a", 5);
        RenewalSender.Result result = new RenewalSender.Result() {
            @Override
            public void renewed() {}

            @Override
            public void refused(Loss loss, String why) {}

            @Override
            public void failed(String why) {}
        };
        RenewalBatch batch = RenewalBatch.takeFrom(
                new ArrayList<>(List.of(new RenewalSender.Due(subject, hold.lease, 0, 0, result))), 1, 1, clock.read());

        batch.extendLeases(RenewLeasesResponse.newBuilder()
                .setSessionHolds(RenewLeasesResponse.SessionHolds.newBuilder().addGone(0))
                .build());
        assertThat(isHeld(hold)).isFalse();
        batch.extendLeases(RenewLeasesResponse.newBuilder()
                .setSessionHolds(RenewLeasesResponse.SessionHolds.getDefaultInstance())
                .build());
        assertThat(isHeld(hold)).isTrue();
    }

    private LocalHold obtain(Owner owner, String cluster) {
        try (HoldRegistry.Obtaining call = registry.obtaining(owner, A)) {
            return call.granted("a", 5, Optional.empty(), lease(), cluster);
        }
    }

    private LocalLease lease() {
        return new LocalLease(clock, 0.01, clock.read(), Duration.ofSeconds(10));
    }

    private static boolean isHeld(LocalHold hold) {
        return hold.isHeld(hold.lease);
    }
}
