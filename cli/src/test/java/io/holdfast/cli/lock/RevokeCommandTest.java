package io.holdfast.cli.lock;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.client.Holder;
import io.holdfast.client.Terms;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class RevokeCommandTest {
    private static final Duration TTL = Duration.ofSeconds(9);

    @Test
    void only_a_forced_revocation_has_a_warning() {
        Duration enough = TTL.multipliedBy(2);

        for (String label : List.of("worker", "Redis client", "etcd client", "ZooKeeper client")) {
            assertThat(RevokeCommand.warning(holder(label), enough, false)).isEmpty();
            assertThat(RevokeCommand.warning(holder(label), TTL.minusSeconds(1), false))
                    .isPresent();
        }
        assertThat(RevokeCommand.warning(holder("etcd client"), enough, true))
                .hasValueSatisfying(it -> assertThat(it).contains("keeps its session"));
    }

    @Test
    void the_default_grace_period_covers_a_renewal_just_before_the_revocation() {
        assertThat(RevokeCommand.defaultGrace(holder("worker"))).hasValue(Duration.ofSeconds(30));
        assertThat(RevokeCommand.defaultGrace(holder("worker", Duration.ofMinutes(4))))
                .hasValue(Duration.ofMinutes(4));
        assertThat(RevokeCommand.defaultGrace(holder("worker", Duration.ofHours(24))))
                .hasValue(Duration.ofHours(24));
        assertThat(RevokeCommand.defaultGrace(holder("worker", Duration.ofHours(25))))
                .isEmpty();
    }

    @Test
    void the_default_grace_period_lasts_as_long_as_a_client_of_another_protocol_relies_on_its_lock() {
        assertThat(RevokeCommand.defaultGrace(holder("etcd client", Duration.ofMinutes(4))))
                .hasValue(Duration.ofMinutes(4));
        assertThat(RevokeCommand.defaultGrace(holder("ZooKeeper client", Duration.ofSeconds(40))))
                .hasValue(Duration.ofSeconds(60));
        for (String label : List.of("etcd client", "ZooKeeper client", "Redis client")) {
            assertThat(RevokeCommand.defaultGrace(holder(label, Duration.ofDays(2))))
                    .isEmpty();
        }
    }

    private static Holder holder(String label) {
        return holder(label, TTL);
    }

    private static Holder holder(String label, Duration ttl) {
        return new Holder(
                "job",
                "a",
                false,
                label,
                1,
                1,
                ttl,
                Duration.ZERO,
                TTL,
                Terms.PLAIN,
                Optional.empty(),
                label,
                Optional.empty(),
                false);
    }
}
