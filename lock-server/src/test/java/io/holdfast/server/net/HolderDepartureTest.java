package io.holdfast.server.net;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.embedded.EmbeddedChannel;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class HolderDepartureTest {
    private final ClientRegistry registry = new ClientRegistry();
    private final EmbeddedChannel listening = new EmbeddedChannel();
    private final Map<String, EmbeddedChannel> open = new LinkedHashMap<>();
    private final List<String> closed = new ArrayList<>();
    private Duration waited = Duration.ZERO;

    @Test
    void in_a_crowd_the_holders_leave_first_and_those_with_short_leases_before_the_others() throws Exception {
        connectIdle(HolderDeparture.CROWD);
        connect("long lease", 1).recordRenewal();
        connect("short lease", 500).recordRenewal();
        connect("busy without a lease", 1_000);
        ClientEntry follower = connect("follower", 1_000);
        follower.recordRenewal();
        follower.belongsToNode();

        depart();

        assertThat(closed).containsExactly("short lease", "long lease");
        assertThat(listening.isOpen()).isFalse();
        assertThat(waited).isEqualTo(HolderDeparture.HEAD_START.plus(HolderDeparture.INTERVAL.multipliedBy(2)));
    }

    @Test
    void a_port_that_can_send_its_client_away_answers_the_open_requests_first() throws Exception {
        connectIdle(HolderDeparture.CROWD);
        ClientEntry holder = connect("holder", 1);
        holder.recordRenewal();
        holder.leaveWith(() -> closed.add("told to leave"));

        depart();

        assertThat(closed).containsExactly("told to leave");
    }

    @Test
    void a_node_without_a_crowd_stops_at_once() throws Exception {
        connectIdle(HolderDeparture.CROWD - 1);
        connect("holder", 1).recordRenewal();

        depart();

        assertThat(closed).isEmpty();
        assertThat(listening.isOpen()).isTrue();
        assertThat(waited).isZero();
    }

    @Test
    void thousands_of_holders_delay_the_stop_by_five_seconds_at_most() throws Exception {
        for (int i = 0; i < 1_000; i++) {
            connect("holder " + i, 1).recordRenewal();
        }

        depart();

        assertThat(closed).hasSize(1_000);
        assertThat(waited).isEqualTo(Duration.ofSeconds(5));
    }

    private void connectIdle(int count) {
        for (int i = 0; i < count; i++) {
            connect("idle " + i, 0);
        }
    }

    private ClientEntry connect(String name, int requests) {
        EmbeddedChannel connection = new EmbeddedChannel();
        open.put(name, connection);
        var unused = connection.closeFuture().addListener(it -> closed.add(name));
        registry.register(
                ClientLimits.Port.HTTP, connection, new InetSocketAddress(InetAddress.getLoopbackAddress(), 1));
        ClientEntry client = ClientEntry.of(connection);
        for (int i = 0; i < requests; i++) {
            client.request();
        }
        return client;
    }

    private void depart() throws InterruptedException {
        registry.registerListening(listening);
        HolderDeparture.run(registry, time -> {
            waited = time;
            open.values().forEach(EmbeddedChannel::runPendingTasks);
        });
    }
}
