package io.holdfast.cli.lock;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.client.Holder;
import io.holdfast.client.Terms;
import java.time.Duration;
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

    private static Holder holder(String label) {
        return new Holder("job", "a", false, label, 1, 1, TTL, Duration.ZERO, TTL, Terms.PLAIN, Optional.empty());
    }
}
