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
    void no_grace_period_is_long_enough_for_an_etcd_client_because_its_renewals_succeed() {
        Duration grace = TTL.multipliedBy(2);

        assertThat(RevokeCommand.warning(holder("worker"), grace, true)).isEmpty();
        assertThat(RevokeCommand.warning(holder("etcd client"), grace, true))
                .hasValueSatisfying(it -> assertThat(it).contains("is not told"));
    }

    @Test
    void the_warning_about_a_zookeeper_client_promises_no_notice_at_a_renewal() {
        assertThat(RevokeCommand.warning(holder("ZooKeeper client"), TTL.multipliedBy(2), true))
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
    void a_client_that_no_renewal_tells_gets_30_seconds_and_a_warning() {
        for (String label : List.of("etcd client", "ZooKeeper client", "Redis client")) {
            Holder holder = holder(label, Duration.ofDays(2));
            assertThat(RevokeCommand.defaultGrace(holder)).hasValue(Duration.ofSeconds(30));
            assertThat(RevokeCommand.warning(holder, Duration.ofDays(3), true)).isPresent();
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
