package io.holdfast.client.internal.connect;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import io.holdfast.client.Acquisition;
import io.holdfast.client.FakeCluster;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.LockRequest;
import io.holdfast.client.spi.ClientClock;
import io.holdfast.client.spi.ClientPorts;
import io.holdfast.client.spi.RenewalScheduler;
import io.holdfast.v1.AcquireAllRequest;
import io.holdfast.v1.GetLockRequest;
import io.holdfast.v1.HoldfastProto;
import io.holdfast.v1.ListLocksRequest;
import io.holdfast.v1.ListWaitsResponse;
import io.holdfast.v1.OpenConnection;
import io.holdfast.v1.Origin;
import io.holdfast.v1.Want;
import io.holdfast.v1.WatchRequest;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class NamespaceTest {
    /** All other text fields of the protocol. None of them contains the name of a lock. */
    private static final Set<String> OTHER_TEXTS = Set.of(
            "address",
            "blocker_label",
            "by",
            "description",
            "key",
            "keys",
            "kind",
            "cluster",
            "cluster_id",
            "contains",
            "data_folder",
            "digest",
            "endpoint",
            "error",
            "fullest_namespace",
            "fullest_principal",
            "handle",
            "holder_traceparent",
            "host",
            "id",
            "if_leader_id",
            "leader_id",
            "message",
            "metadata",
            "namespace",
            "leadership_obstacle",
            "node_id",
            "owner_before_label",
            "owner_id",
            "owner_label",
            "next_page",
            "node",
            "page",
            "principal",
            "protocol",
            "raft_address",
            "marker",
            "schedule",
            "zone",
            "reason",
            "to_label",
            "traceparent",
            "value",
            "version",
            "waiter_label",
            "waiting");

    private final Namespace shop = new Namespace("shop");

    @Test
    void requests_contain_the_namespace_and_responses_do_not() throws InterruptedException {
        FakeCluster cluster = new FakeCluster(UUID.randomUUID().toString());
        try (HoldfastClient client = HoldfastClient.builder()
                .endpoints(List.of("n1:1"))
                .namespace("shop")
                .ports(new ClientPorts(ClientClock.SYSTEM, RenewalScheduler.thread(), cluster, Runnable::run))
                .build()) {
            Acquisition.Granted granted = (Acquisition.Granted) client.acquire(LockRequest.of("orders/42"));
            var unused = client.release(granted.grant());

            assertThat(granted.grant().name()).isEqualTo("orders/42");
            assertThat(cluster.acquires.get(0).getName()).isEqualTo("shop/orders/42");
            assertThat(cluster.releases.get(0).getName()).isEqualTo("shop/orders/42");
        }
    }

    @Test
    void a_namespace_passes_on_each_call_to_its_connections() {
        Class<?> wrapper =
                shop.apply(new FakeCluster(UUID.randomUUID().toString())).getClass();

        assertThat(Stream.of(wrapper.getMethods()).filter(Method::isDefault)).isEmpty();
    }

    @Test
    void nested_names_are_found_and_an_empty_prefix_means_the_whole_namespace() {
        assertThat(shop.addTo(AcquireAllRequest.newBuilder()
                        .addWants(Want.newBuilder().setName("a"))
                        .addWants(Want.newBuilder().setName("b"))
                        .build()))
                .satisfies(it ->
                        assertThat(it.getWantsList()).extracting(Want::getName).containsExactly("shop/a", "shop/b"));
        assertThat(shop.addTo(ListLocksRequest.getDefaultInstance()).getPrefix())
                .isEqualTo("shop/");
        assertThat(shop.addTo(ListLocksRequest.getDefaultInstance()).getAfter()).isEmpty();
        assertThat(shop.addTo(WatchRequest.newBuilder().setPrefix("").build()).getPrefix())
                .isEqualTo("shop/");
        assertThat(shop.addTo(WatchRequest.newBuilder().setName("a").build()))
                .isEqualTo(WatchRequest.newBuilder().setName("shop/a").build());
        // The cluster refuses an empty name, as it does without a namespace.
        assertThat(shop.addTo(GetLockRequest.getDefaultInstance()).getName()).isEmpty();
    }

    @Test
    void names_outside_of_the_namespace_do_not_change() {
        ListWaitsResponse.Builder waits = ListWaitsResponse.newBuilder();
        waits.addEdgesBuilder().setName("shop/a");
        waits.addEdgesBuilder().setName("shopping/a");

        assertThat(shop.removeFrom(waits.build()).getEdgesList())
                .extracting(it -> it.getName())
                .containsExactly("a", "shopping/a");
    }

    @Test
    void the_name_of_a_client_is_no_name_of_a_lock() {
        OpenConnection connection = OpenConnection.newBuilder()
                .setOrigin(Origin.newBuilder().setName("shop/1.0"))
                .build();

        assertThat(new Namespace("shop").removeFrom(connection)).isEqualTo(connection);
    }

    @Test
    void each_text_of_the_protocol_is_known_to_be_a_lock_name_or_not() {
        Set<String> texts = new TreeSet<>();
        HoldfastProto.getDescriptor().getMessageTypes().forEach(type -> texts.addAll(textsOf(type)));
        texts.removeAll(Namespace.NAMES);
        texts.remove(Namespace.PREFIX);

        assertThat(texts).containsExactlyInAnyOrderElementsOf(OTHER_TEXTS);
    }

    private static Set<String> textsOf(Descriptor type) {
        Set<String> texts = type.getFields().stream()
                .filter(field -> field.getJavaType() == FieldDescriptor.JavaType.STRING)
                .map(FieldDescriptor::getName)
                .collect(Collectors.toSet());
        type.getNestedTypes().forEach(nested -> texts.addAll(textsOf(nested)));
        return texts;
    }
}
