package io.holdfast.client.internal.connect;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.client.HoldfastException;
import io.holdfast.v1.GetNodeStatusResponse;
import java.util.Map;
import org.junit.jupiter.api.Test;

class KnownClusterTest {
    private static final String IDENTITY = "0123456789abcdef";
    private static final String OWN = "1".repeat(16) + IDENTITY;
    private static final String RESTORED = "2".repeat(16) + IDENTITY;
    private static final String FOREIGN = "3".repeat(32);

    private final KnownCluster any = new KnownCluster("", "", 0);

    private static GetNodeStatusResponse serving(String id, long epoch) {
        return GetNodeStatusResponse.newBuilder()
                .setClusterId(id)
                .setEpoch(epoch)
                .setServing(true)
                .build();
    }

    @Test
    void only_a_higher_epoch_of_the_same_identity_that_serves_replaces_a_cluster() {
        KnownCluster known = KnownCluster.of(OWN, 5);

        assertThat(known.isReplacedBy(serving(RESTORED, 6))).isTrue();
        assertThat(known.isReplacedBy(
                        serving(RESTORED, 6).toBuilder().setServing(false).build()))
                .isFalse();
        assertThat(known.isReplacedBy(serving(RESTORED, 4))).isFalse();
        assertThat(known.isReplacedBy(serving(FOREIGN, 9))).isFalse();
    }

    @Test
    void the_upgrade_of_a_node_that_had_reported_no_epoch_is_no_restore() {
        assertThat(KnownCluster.of(OWN, 0).isReplacedBy(serving(OWN, 5))).isFalse();
        assertThat(any.choose(Map.of("a:1", serving(OWN, 0), "b:1", serving(OWN, 5)), false))
                .isEqualTo(KnownCluster.of(OWN, 5));
    }

    @Test
    void a_new_client_chooses_the_highest_epoch() {
        assertThat(any.choose(
                        Map.of("a:1", serving(OWN, 0), "a:1#1", serving(RESTORED, 6), "b:1", serving("", 0)), false))
                .isEqualTo(KnownCluster.of(RESTORED, 6));
    }

    @Test
    void a_new_client_refuses_two_identities_and_two_restores_with_one_epoch() {
        for (String other : new String[] {FOREIGN, RESTORED}) {
            assertThatThrownBy(() -> any.choose(Map.of("a:1", serving(OWN, 5), "b:1", serving(other, 5)), false))
                    .isInstanceOf(HoldfastException.InvalidArgument.class)
                    .hasMessageContainingAll(OWN, other, "name the nodes of one cluster only");
        }
    }

    @Test
    void a_client_with_an_identity_ignores_or_refuses_other_clusters() {
        KnownCluster required = new KnownCluster("", IDENTITY, 0);

        assertThat(required.choose(Map.of("a:1", serving(FOREIGN, 9), "b:1", serving(OWN, 0)), true)
                        .id())
                .isEqualTo(OWN);
        assertThatThrownBy(() -> required.choose(Map.of("a:1", serving(FOREIGN, 9)), true))
                .hasMessageContaining(
                        "a:1: it belongs to the cluster with the identity 3333333333333333, not to " + IDENTITY);
    }
}
