package io.holdfast.redis.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.port.NodeMemory;
import io.holdfast.redis.RespConnection;
import io.holdfast.redis.keyspace.ReplicatedKeyspace;
import io.holdfast.redis.value.RedisReply;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

/** Blocking commands, notifications and tracking as a client sees them. No task that is due later runs here. */
class WaitingClientsTest {
    private final Subscriptions subscriptions = new Subscriptions();
    private final InMemoryCommands keys = new InMemoryCommands(subscriptions);
    private final List<Client> clients = new ArrayList<>();
    private final Client writer = new Client(keys);

    private final class Client {
        final EmbeddedChannel channel = new EmbeddedChannel();
        final NodeMemory buffers = new NodeMemory(Long.MAX_VALUE).part("redis.max-buffer-bytes", 32 << 20);
        final NodeMemory.Account account = buffers.open(() -> {});

        Client(CommandSubmitter commands) {
            channel.freezeTime();
            RedisConnections.addHandlers(channel, 1 << 20, () -> account, commands, subscriptions);
            clients.add(this);
        }

        /** Sends lines, and returns what has arrived since the last call. */
        String call(String... lines) {
            for (String line : lines) {
                channel.writeInbound(Unpooled.copiedBuffer(line + "\r\n", StandardCharsets.US_ASCII));
            }
            for (int round = 0; round < 3; round++) {
                clients.forEach(client -> client.channel.runPendingTasks());
            }
            StringBuilder text = new StringBuilder();
            for (ByteBuf next = channel.readOutbound(); next != null; next = channel.readOutbound()) {
                text.append(next.toString(StandardCharsets.US_ASCII));
                next.release();
            }
            return text.toString()
                    .replaceAll("\\$\\d+\r\n", "")
                    .replace("\r\n", " ")
                    .strip();
        }
    }

    /** A client that can read only the keys that begin with orders/. */
    private Client limited() {
        return new Client(new CommandSubmitter() {
            @Override
            public CompletionStage<RedisReply> submit(List<String> command) {
                return keys.submit(command);
            }

            @Override
            public boolean canSubscribe(String channel) {
                return ReplicatedKeyspace.canSubscribe(channel, List.of("orders/"));
            }

            @Override
            public boolean canRead(String name) {
                return ReplicatedKeyspace.canRead(name, List.of("orders/"));
            }
        });
    }

    private Client tracking(Client client, String options) {
        client.call("HELLO 3");
        assertThat(client.call("CLIENT TRACKING ON " + options)).isEqualTo("+OK");
        return client;
    }

    @Test
    void blocked_clients_are_served_in_order_and_one_that_has_gone_takes_nothing() {
        Client gone = new Client(keys);
        Client first = new Client(keys);
        Client second = new Client(keys);
        gone.call("BLPOP signal 0");
        assertThat(first.call("BLPOP signal 0", "PING")).isEmpty();
        second.call("BRPOP signal 0");
        gone.channel.close().syncUninterruptibly();

        writer.call("RPUSH signal a");
        assertThat(first.call()).isEqualTo("*2 signal a +PONG");
        assertThat(second.call()).isEmpty();

        writer.call("RPUSH signal b c");
        assertThat(second.call()).isEqualTo("*2 signal c");
        assertThat(writer.call("LLEN signal")).isEqualTo(":1");
        assertThat(subscriptions.hasSubscribers()).isFalse();
    }

    @Test
    void a_blocked_client_gets_null_after_its_timeout_and_leaves_the_queue() throws IOException {
        try (TestServer server = new TestServer(1 << 20, keys, subscriptions);
                RespConnection client = new RespConnection(server.port())) {
            assertThat(client.call("BLPOP", "signal", "0.02")).isEqualTo(RedisReply.NULL_ARRAY);
            client.call("RPUSH", "signal", "a");
            assertThat(client.call("BLPOP", "signal", "0.02")).isEqualTo(RedisReply.strings(List.of("signal", "a")));
        }
    }

    @Test
    void a_connection_keeps_its_database_in_transactions_watches_and_waits() {
        Client client = new Client(keys);
        assertThat(client.call("MULTI", "SELECT 2", "SET lock a", "EXEC", "GET lock"))
                .endsWith("*2 +OK +OK a");
        assertThat(writer.call("EXISTS lock")).isEqualTo(":0");

        client.call("WATCH lock", "SELECT 0");
        writer.call("SELECT 2", "DEL lock");
        assertThat(client.call("MULTI", "EXEC")).isEqualTo("+OK *-1");

        client.call("SELECT 2", "BLPOP signal 0");
        writer.call("RPUSH signal a");
        assertThat(client.call("RESET", "SET lock b")).isEqualTo("*2 signal a +RESET +OK");
        assertThat(writer.call("EXISTS lock")).isEqualTo(":0");
    }

    @Test
    void config_get_has_the_number_of_databases() {
        assertThat(writer.call("CONFIG GET Databases")).isEqualTo("*2 databases 16");
        assertThat(writer.call("CONFIG GET maxmemory")).isEqualTo("*0");
        assertThat(writer.call("CONFIG SET notify-keyspace-events K$", "CONFIG GET *"))
                .isEqualTo("+OK *4 notify-keyspace-events $K databases 16");
    }

    @Test
    void a_client_receives_only_the_notifications_of_keys_that_it_can_read() {
        Client client = limited();
        assertThat(writer.call("CONFIG SET notify-keyspace-events EK$", "CONFIG GET notify-*"))
                .isEqualTo("+OK *2 notify-keyspace-events $KE");
        assertThat(client.call("SUBSCRIBE __keyspace@0__:secret{orders/1}")).startsWith("-NOPERM");
        client.call("PSUBSCRIBE __keyspace@*", "SUBSCRIBE __keyevent@0__:set");

        writer.call("SET secret a", "SET secret{orders/1} a", "SET orders/1 a");

        assertThat(client.call())
                .isEqualTo(
                        "*4 pmessage __keyspace@* __keyspace@0__:orders/1 set *3 message __keyevent@0__:set orders/1");
    }

    @Test
    void a_tracking_client_is_told_once_for_each_read() {
        Client client = tracking(new Client(keys), "NOLOOP");
        client.call("GET a", "EVAL \"redis.call('set', 'b', 1) return redis.call('get', 'b')\" 0", "GET own");
        assertThat(client.call("SET own 1")).isEqualTo("+OK");

        writer.call("SET a 1", "SET a 2", "DEL b", "SET unread 1");

        assertThat(client.call()).isEqualTo(">2 invalidate *1 a >2 invalidate *1 b");
    }

    @Test
    void caching_makes_an_exception_for_the_next_command_or_transaction() {
        Client optIn = tracking(new Client(keys), "OPTIN");
        Client optOut = tracking(new Client(keys), "OPTOUT");
        optIn.call("GET a", "CLIENT CACHING YES", "MULTI", "PTTL b", "EXEC", "GET c");
        optOut.call("CLIENT CACHING NO", "GET a", "GET c");

        writer.call("MSET a 1 b 1 c 1");

        assertThat(optIn.call()).isEqualTo(">2 invalidate *1 b");
        assertThat(optOut.call()).isEqualTo(">2 invalidate *1 c");
    }

    @Test
    void broadcasts_follow_prefixes_and_permissions() {
        Client client = tracking(limited(), "BCAST PREFIX orders/1 PREFIX secret");

        writer.call("MSET orders/12 a orders/2 a secret a");

        assertThat(client.call()).isEqualTo(">2 invalidate *1 orders/12");
    }

    @Test
    void invalidations_can_be_redirected_to_a_subscriber_that_can_read_the_keys() {
        Client subscriber = limited();
        String id = subscriber.call("CLIENT ID").substring(1);
        subscriber.call("SUBSCRIBE __redis__:invalidate");
        Client client = tracking(new Client(keys), "REDIRECT " + id);
        client.call("MGET orders/1 secret orders/2");

        writer.call("MSET secret a orders/1 a");
        assertThat(subscriber.call()).isEqualTo("*3 message __redis__:invalidate *1 orders/1");

        subscriber.channel.close().syncUninterruptibly();
        writer.call("SET orders/2 a");
        assertThat(client.call()).isEqualTo(">2 tracking-redir-broken :" + id);
    }

    @Test
    void tracked_keys_are_limited_and_count_for_the_memory_of_the_connection() {
        Client client = tracking(new Client(keys), "");
        long before = client.buffers.bytes();

        String reply =
                client.call("EVAL \"for i = 1, 5000 do redis.call('exists', i, -i) end redis.call('get', 'last')\" 0");

        assertThat(reply).isEqualTo("_ >2 invalidate *1 1");
        assertThat(client.buffers.bytes() - before).isGreaterThan(2_000_000);
        client.call("CLIENT TRACKING OFF");
        assertThat(client.buffers.bytes() - before).isLessThan(10_000);
    }

    @Test
    void at_the_ceiling_the_subscriber_that_holds_most_loses_its_connection_and_gets_no_error() {
        Client client = new Client(keys);
        client.call("SUBSCRIBE news");
        client.account.addLasting((32 << 20) - client.buffers.bytes());
        assertThat(client.call("SUBSCRIBE news")).isEqualTo("*3 subscribe news :1");

        assertThat(client.call("SUBSCRIBE more")).isEmpty();

        assertThat(client.channel.isOpen()).isFalse();
        assertThat(client.buffers.bytes()).isZero();
    }

    @Test
    void at_the_ceiling_another_subscriber_continues() {
        Client client = new Client(keys);
        client.account.addLasting(1 << 20);
        client.buffers.open(() -> {}).addLasting(31 << 20);

        assertThat(client.call("SUBSCRIBE news")).isEqualTo("*3 subscribe news :1");
    }

    @Test
    void at_the_ceiling_a_further_tracked_key_replaces_the_oldest() {
        Client client = tracking(new Client(keys), "");
        client.call("GET first");
        client.account.addLasting((32 << 20) - client.buffers.bytes() + client.buffers.passingBytes());

        assertThat(client.call("GET other")).contains(">2 invalidate *1 first");
    }

    @Test
    void a_tracking_client_is_disconnected_when_the_node_has_missed_changes() {
        Client client = tracking(new Client(keys), "");

        subscriptions.messagesLost();

        assertThat(client.channel.isOpen()).isFalse();
    }
}
