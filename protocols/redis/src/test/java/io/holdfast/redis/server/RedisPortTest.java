package io.holdfast.redis.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.port.ConnectionLimits;
import io.holdfast.port.NodeMemory;
import io.holdfast.redis.RespConnection;
import io.holdfast.redis.value.RedisReply;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import java.io.EOFException;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RedisPortTest {
    private static final int MAX_REQUEST = 100_000;

    private final Subscriptions subscriptions = new Subscriptions();
    private TestServer port;

    RedisPortTest() {
        port = start(new InMemoryCommands(subscriptions));
    }

    private TestServer start(CommandSubmitter commands) {
        return new TestServer(MAX_REQUEST, commands, subscriptions);
    }

    @AfterEach
    void stop() {
        port.close();
    }

    private RespConnection connect() throws IOException {
        return new RespConnection(port.port());
    }

    private static RedisReply status(String text) {
        return new RedisReply.Status(text);
    }

    private static RedisReply error(String text) {
        return new RedisReply.ErrorReply(text);
    }

    private static RedisReply confirmation(String command, String channel, long count) {
        return new RedisReply.Array(
                List.of(new RedisReply.Bulk(command), new RedisReply.Bulk(channel), new RedisReply.Int(count)));
    }

    @Test
    void replies_come_in_the_order_of_the_commands() throws IOException {
        try (RespConnection client = connect()) {
            client.sendBytes("PING\r\nSET lock \"two \\x41\" NX PX 5000\r\nGET lock\r\n\r\n");
            client.send(List.of(List.of("nosuch", "a\r\nb"), List.of("PING", "end")));
            assertThat(client.readReply()).isEqualTo(status("PONG"));
            assertThat(client.readReply()).isEqualTo(RedisReply.OK);
            assertThat(client.readReply()).isEqualTo(new RedisReply.Bulk("two A"));
            assertThat(client.readReply())
                    .isEqualTo(error("ERR unknown command 'nosuch', with args beginning with: 'a  b' "));
            assertThat(client.readReply()).isEqualTo(new RedisReply.Bulk("end"));
        }
    }

    @Test
    void a_typed_line_names_the_same_key_as_a_client_library() throws IOException {
        String key = new String("Büro/工".getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1);
        try (RespConnection client = connect()) {
            client.sendBytes("SET " + key + " a NX\r\n");
            assertThat(client.readReply()).isEqualTo(RedisReply.OK);
            assertThat(client.call("SET", key, "b", "NX")).isEqualTo(RedisReply.NULL);

            client.sendBytes("GET B\u00fcro\r\n");
            assertThat(client.readReply()).asString().contains("is not UTF-8");
        }
    }

    @Test
    void a_client_chooses_the_version_of_the_protocol() throws IOException {
        try (RespConnection client = connect()) {
            client.call("ZADD", "set", "1.5", "a");
            client.call("HSET", "hash", "field", "value");
            assertThat(client.call("ZSCORE", "set", "a")).isEqualTo(new RedisReply.Bulk("1.5"));
            assertThat(client.call("HGETALL", "hash")).isInstanceOf(RedisReply.Array.class);
            assertThat(client.call("HELLO", "3")).isInstanceOf(RedisReply.Mapping.class);
            assertThat(client.call("ZSCORE", "set", "a")).isEqualTo(new RedisReply.Decimal(1.5));
            assertThat(client.call("HGETALL", "hash")).isInstanceOf(RedisReply.Mapping.class);
            assertThat(client.call("ZRANGE", "set", "0", "-1", "WITHSCORES"))
                    .isEqualTo(new RedisReply.Array(List.of(
                            new RedisReply.Array(List.of(new RedisReply.Bulk("a"), new RedisReply.Decimal(1.5))))));
            assertThat(client.call("HELLO", "4")).isEqualTo(error("NOPROTO unsupported protocol version"));
        }
    }

    @Test
    void a_transaction_runs_at_once_or_not_at_all() throws IOException {
        try (RespConnection client = connect();
                RespConnection other = connect()) {
            client.call("WATCH", "lock");
            client.call("MULTI");
            assertThat(client.call("SET", "lock", "a")).isEqualTo(status("QUEUED"));
            assertThat(other.call("EXISTS", "lock")).isEqualTo(new RedisReply.Int(0));
            client.call("PING");
            assertThat(client.call("EXEC")).isEqualTo(new RedisReply.Array(List.of(RedisReply.OK, status("PONG"))));

            client.call("WATCH", "lock");
            other.call("SET", "lock", "b");
            client.call("MULTI");
            client.call("SET", "lock", "c");
            assertThat(client.call("EXEC")).isEqualTo(RedisReply.NULL_ARRAY);
            assertThat(client.call("GET", "lock")).isEqualTo(new RedisReply.Bulk("b"));

            client.call("MULTI");
            client.call("SET", "lock", "d");
            client.call("GET");
            assertThat(client.call("EXEC"))
                    .isEqualTo(error("EXECABORT Transaction discarded because of previous errors."));
            assertThat(client.call("EXEC")).isEqualTo(error("ERR EXEC without MULTI"));
        }
    }

    @Test
    void subscribers_receive_messages_of_commands_and_scripts() throws IOException {
        try (RespConnection listener = connect();
                RespConnection client = connect()) {
            assertThat(listener.call("SUBSCRIBE", "free")).isEqualTo(confirmation("subscribe", "free", 1));
            assertThat(listener.call("PSUBSCRIBE", "f*")).isEqualTo(confirmation("psubscribe", "f*", 2));
            assertThat(client.call("PUBLISH", "free", "1")).isEqualTo(new RedisReply.Int(2));
            assertThat(listener.readReply()).isEqualTo(RedisReply.strings(List.of("message", "free", "1")));
            assertThat(listener.readReply()).isEqualTo(RedisReply.strings(List.of("pmessage", "f*", "free", "1")));
            assertThat(listener.call("GET", "lock").toString()).contains("Can't execute 'get'");
            assertThat(listener.call("PUNSUBSCRIBE")).isEqualTo(confirmation("punsubscribe", "f*", 1));
            client.call("EVAL", "redis.call('publish', KEYS[1], 'x')", "1", "free");
            assertThat(listener.readReply()).isEqualTo(RedisReply.strings(List.of("message", "free", "x")));
            assertThat(listener.call("UNSUBSCRIBE", "free")).isEqualTo(confirmation("unsubscribe", "free", 0));
            assertThat(client.call("PUBLISH", "free", "2")).isEqualTo(new RedisReply.Int(0));
        }
    }

    @Test
    void a_new_subscription_wakes_the_threads_of_redisson_that_can_have_missed_a_release() throws IOException {
        String channel = "redisson_lock__channel:{job}";
        try (RespConnection listener = connect()) {
            assertThat(listener.call("SUBSCRIBE", channel)).isEqualTo(confirmation("subscribe", channel, 1));

            assertThat(listener.call("SUBSCRIBE", "other"))
                    .isEqualTo(RedisReply.strings(List.of("message", channel, "1")));
            assertThat(listener.readReply()).isEqualTo(confirmation("subscribe", "other", 2));
        }
    }

    @Test
    void a_lock_command_can_wait() throws IOException {
        try (RespConnection holder = connect();
                RespConnection waiter = connect()) {
            RedisReply first = holder.call("HOLDFAST.LOCK", "lock", "a", "PX", "60000");
            assertThat(waiter.call("HOLDFAST.LOCK", "lock", "b", "PX", "60000", "WAIT", "60"))
                    .isEqualTo(RedisReply.NULL);
            holder.call("PEXPIRE", "lock", "300");
            waiter.send(List.of(
                    List.of("HOLDFAST.LOCK", "lock", "b", "PX", "60000", "WAIT", "60000"), List.of("GET", "lock")));
            long token = ((RedisReply.Int) waiter.readReply()).value();
            assertThat(token).isGreaterThan(((RedisReply.Int) first).value());
            assertThat(waiter.readReply()).isEqualTo(new RedisReply.Bulk("b"));
        }
    }

    @Test
    void a_waiting_lock_command_tries_again_when_the_lock_is_released() {
        InMemoryCommands commands = new InMemoryCommands(subscriptions);
        EmbeddedChannel waiter = new EmbeddedChannel(); // runs no task that is due later
        RedisConnections.addHandlers(waiter, 1 << 20, TestServer.unlimited(), commands, subscriptions);
        commands.submit(List.of("SET", "lock", "a"));
        waiter.writeInbound(
                Unpooled.copiedBuffer("HOLDFAST.LOCK lock b PX 60000 WAIT 60000\r\n", StandardCharsets.US_ASCII));
        commands.submit(List.of("DEL", "lock"));
        assertThat(waiter.outboundMessages()).isEmpty();

        subscriptions.released("other");
        waiter.runPendingTasks();
        assertThat(waiter.outboundMessages()).isEmpty();
        subscriptions.released("lock");
        waiter.runPendingTasks();

        assertThat(waiter.<ByteBuf>readOutbound().toString(StandardCharsets.US_ASCII))
                .isEqualTo(":2\r\n");
        assertThat(subscriptions.hasLockWaits()).isFalse();
    }

    @Test
    void large_replies_for_a_fast_reader_are_sent_in_time_slices() {
        Queue<Runnable> slices = new ArrayDeque<>();
        String value = "x".repeat(60_000);
        InMemoryCommands commands = new InMemoryCommands(subscriptions);
        commands.submit(List.of("SET", "large", value));
        EmbeddedChannel reader = new EmbeddedChannel();
        RedisConnections.addHandlers(reader, 1 << 20, collecting(slices), commands, subscriptions);
        slices.add(() -> reader.writeInbound(
                Unpooled.copiedBuffer("GET large\r\n".repeat(100) + "QUIT\r\n", StandardCharsets.US_ASCII)));

        StringBuilder received = new StringBuilder();
        while (!slices.isEmpty()) {
            int before = received.length();
            slices.remove().run();
            reader.runPendingTasks();
            reader.outboundMessages()
                    .forEach(it -> received.append(((ByteBuf) it).toString(StandardCharsets.US_ASCII)));
            reader.releaseOutbound();
            assertThat(received.length() - before).as("bytes in one slice").isLessThan(256 << 10);
        }

        assertThat(received.toString().replace(value, "x")).isEqualTo("$60000\r\nx\r\n".repeat(100) + "+OK\r\n");
        assertThat(reader.isOpen()).isFalse();
    }

    @Test
    void confirmations_wait_for_no_time_slice() {
        EmbeddedChannel subscriber = new EmbeddedChannel();
        RedisConnections.addHandlers(
                subscriber,
                1 << 20,
                collecting(new ArrayDeque<>()),
                new InMemoryCommands(subscriptions),
                subscriptions);
        String names = IntStream.range(0, 4_500).mapToObj(i -> " c" + i).collect(Collectors.joining());

        subscriber.writeInbound(Unpooled.copiedBuffer("SUBSCRIBE" + names + "\r\n", StandardCharsets.US_ASCII));

        assertThat(subscriber.outboundMessages().stream().map(it -> ((ByteBuf) it).toString(StandardCharsets.US_ASCII)))
                .last()
                .asString()
                .endsWith("c4499\r\n:4500\r\n");
        subscriber.finishAndReleaseAll();
    }

    @Test
    void replies_that_wait_for_time_slices_need_little_memory() {
        Queue<Runnable> slices = new ArrayDeque<>();
        Queue<CompletableFuture<RedisReply>> underWay = new ArrayDeque<>();
        CommandSubmitter commands = command -> {
            CompletableFuture<RedisReply> reply = new CompletableFuture<>();
            underWay.add(reply);
            return reply;
        };
        ConnectionLimits limits = collecting(slices);
        EmbeddedChannel reader = new EmbeddedChannel();
        RedisConnections.addHandlers(reader, 1 << 20, limits, commands, subscriptions);
        reader.writeInbound(Unpooled.copiedBuffer("GET large\r\n".repeat(300) + "QUIT\r\n", StandardCharsets.US_ASCII));

        // The cluster answers faster than the connection gets time slices.
        while (!underWay.isEmpty() || !slices.isEmpty()) {
            if (underWay.isEmpty()) {
                slices.remove().run();
            } else {
                underWay.remove().complete(new RedisReply.Bulk("x".repeat(60_000)));
            }
            reader.runPendingTasks();
            reader.releaseOutbound();
            assertThat(limits.buffers().held()).isLessThan(1_500_000);
        }

        assertThat(reader.isOpen()).as("open after QUIT").isFalse();
    }

    @Test
    void a_subscriber_whose_replies_wait_for_a_time_slice_stays_open() {
        Queue<Runnable> slices = new ArrayDeque<>();
        CompletableFuture<RedisReply> value = new CompletableFuture<>();
        EmbeddedChannel subscriber = new EmbeddedChannel();
        RedisConnections.addHandlers(subscriber, 1 << 20, collecting(slices), command -> value, subscriptions);
        String names = IntStream.range(0, 3_000).mapToObj(i -> " c" + i).collect(Collectors.joining());
        subscriber.writeInbound(
                Unpooled.copiedBuffer("GET large\r\nSUBSCRIBE" + names + "\r\n", StandardCharsets.US_ASCII));

        value.complete(new RedisReply.Bulk("x".repeat(100_000)));
        subscriptions.publish("c0", "news");
        while (!slices.isEmpty()) {
            slices.remove().run();
        }

        assertThat(subscriber.isOpen()).isTrue();
        assertThat(subscriber.outboundMessages().stream().map(it -> ((ByteBuf) it).toString(StandardCharsets.US_ASCII)))
                .last()
                .asString()
                .endsWith("news\r\n");
        subscriber.finishAndReleaseAll();
    }

    private static ConnectionLimits collecting(Queue<Runnable> slices) {
        NodeMemory.Account account = TestServer.unlimited().buffers();
        return new ConnectionLimits() {
            @Override
            public NodeMemory.Account buffers() {
                return account;
            }

            @Override
            public void inTimeSlice(Executor thread, Runnable task) {
                slices.add(task);
            }
        };
    }

    @Test
    void a_password_file_can_have_a_byte_order_mark_but_must_be_utf_8(@TempDir Path folder) throws IOException {
        Path file = Files.writeString(folder.resolve("password"), "\uFEFF sécret \r\n");
        assertThat(RedisPort.password(file)).isEqualTo("sécret");

        for (String encoding : List.of("UTF-16", "UTF-16LE", "ISO-8859-1")) {
            Files.writeString(file, "sécret\n", Charset.forName(encoding));
            assertThatThrownBy(() -> RedisPort.password(file)).hasMessageContaining("not saved as UTF-8");
        }
    }

    @Test
    void a_password_protects_all_commands() throws IOException {
        port.close();
        port = start(new WithPassword(new InMemoryCommands(subscriptions)));
        try (RespConnection client = connect()) {
            assertThat(client.call("GET", "lock")).isEqualTo(error("NOAUTH Authentication required."));
            assertThat(client.call("AUTH", "wrong"))
                    .isEqualTo(error("WRONGPASS invalid username-password pair or user is disabled."));
            assertThat(client.call("HELLO", "3").toString()).contains("NOAUTH");
            assertThat(client.call("AUTH", "secret")).isEqualTo(RedisReply.OK);
            assertThat(client.call("GET", "lock")).isEqualTo(RedisReply.NULL);
            assertThat(client.call("RESET")).isEqualTo(status("RESET"));
            assertThat(client.call("GET", "lock")).isEqualTo(error("NOAUTH Authentication required."));
        }
    }

    @Test
    void a_subscriber_without_valid_credentials_is_disconnected_instead_of_getting_a_message() {
        WithPassword commands = new WithPassword(new InMemoryCommands(subscriptions));
        commands.login("default", "secret");
        EmbeddedChannel subscriber = new EmbeddedChannel();
        RedisConnections.addHandlers(subscriber, 1 << 20, TestServer.unlimited(), commands, subscriptions);
        subscriber.writeInbound(Unpooled.copiedBuffer("SUBSCRIBE free\r\n", StandardCharsets.US_ASCII));
        subscriptions.publish("free", "1");
        subscriber.runPendingTasks();
        assertThat(subscriber.outboundMessages()).hasSize(2);

        commands.logout(); // as if the access token was removed
        subscriptions.publish("free", "2");
        subscriber.runPendingTasks();

        assertThat(subscriber.outboundMessages()).hasSize(2);
        assertThat(subscriber.isOpen()).isFalse();
        subscriber.releaseOutbound();
    }

    @Test
    void no_message_follows_the_confirmation_of_unsubscribe() {
        EmbeddedChannel subscriber = new EmbeddedChannel();
        RedisConnections.addHandlers(
                subscriber, 1 << 20, TestServer.unlimited(), new InMemoryCommands(subscriptions), subscriptions);
        subscriber.writeInbound(Unpooled.copiedBuffer("SUBSCRIBE news\r\n", StandardCharsets.US_ASCII));
        for (int i = 0; i < 200; i++) {
            subscriptions.publish("news", "text");
        }

        subscriber.writeInbound(Unpooled.copiedBuffer("UNSUBSCRIBE\r\n", StandardCharsets.US_ASCII));
        subscriber.runPendingTasks();

        assertThat(subscriber.outboundMessages().stream()
                        .map(it -> ((ByteBuf) it).toString(StandardCharsets.US_ASCII))
                        .collect(Collectors.joining()))
                .contains("text")
                .endsWith("unsubscribe\r\n$4\r\nnews\r\n:0\r\n");
        subscriber.finishAndReleaseAll();
    }

    @Test
    void subscribers_share_a_message_while_it_waits_for_their_threads() {
        NodeMemory buffers = new NodeMemory(1 << 20);
        List<EmbeddedChannel> subscribers =
                Stream.generate(EmbeddedChannel::new).limit(50).toList();
        for (EmbeddedChannel subscriber : subscribers) {
            NodeMemory.Account account = buffers.open(() -> {
                var unused = subscriber.close();
            });
            RedisConnections.addHandlers(
                    subscriber, 1 << 20, () -> account, new InMemoryCommands(subscriptions), subscriptions);
            subscriber.writeInbound(Unpooled.copiedBuffer("SUBSCRIBE news\r\n", StandardCharsets.US_ASCII));
            subscriber.releaseOutbound();
        }

        subscriptions.publish("news", "x".repeat(100_000));

        assertThat(buffers.bytes()).isBetween(100_000L, 200_000L);
        assertThat(subscribers).allSatisfy(it -> {
            it.runPendingTasks();
            assertThat(it.isOpen()).isTrue();
            assertThat(it.finishAndReleaseAll()).as("has received the message").isTrue();
        });
    }

    /** Requires the password "secret". */
    private static final class WithPassword implements CommandSubmitter {
        private final CommandSubmitter commands;
        private boolean isAuthenticated;

        WithPassword(CommandSubmitter commands) {
            this.commands = commands;
        }

        @Override
        public CompletionStage<RedisReply> submit(List<String> command) {
            return commands.submit(command);
        }

        @Override
        public boolean isAuthenticated() {
            return isAuthenticated;
        }

        @Override
        public Login login(String user, String password) {
            isAuthenticated = password.equals("secret");
            return isAuthenticated ? Login.ACCEPTED : Login.REFUSED;
        }

        @Override
        public void logout() {
            isAuthenticated = false;
        }
    }

    @Test
    void a_client_can_send_many_commands_at_once() throws IOException {
        try (RespConnection client = connect()) {
            client.send(Collections.nCopies(5_000, List.of("INCR", "counter")));
            for (int i = 1; i <= 5_000; i++) {
                assertThat(client.readReply()).isEqualTo(new RedisReply.Int(i));
            }
        }
    }

    @Test
    void a_client_that_reads_late_gets_all_replies_but_no_endless_one() throws IOException {
        try (RespConnection client = connect()) {
            String value = "x".repeat(90_000);
            client.call("SET", "big", value);
            List<String> command = new ArrayList<>(List.of("MGET"));
            command.addAll(Collections.nCopies(1_000, "big"));
            client.send(List.of(command));
            assertThat(client.readReply())
                    .isEqualTo(
                            error(
                                    "ERR command refused, nothing was changed: its reply and messages have more than 8388608 bytes; send smaller commands"));

            client.send(Collections.nCopies(300, List.of("GET", "big")));
            for (int i = 0; i < 300; i++) {
                assertThat(client.readReply()).isEqualTo(new RedisReply.Bulk(value));
            }
        }
    }

    @Test
    void a_client_that_breaks_the_protocol_or_a_limit_gets_an_error_and_is_disconnected() throws IOException {
        for (String bytes : List.of(
                "*1\r\n*1\r\n$4\r\nPING\r\n",
                "*2\r\n$3\r\nGET\r\n$-1\r\n",
                "*1000000\r\n",
                "*2\r\n$3\r\nGET\r\n$100001\r\n",
                "GET \"lock\r\n")) {
            try (RespConnection client = connect()) {
                client.sendBytes("PING\r\n");
                assertThat(client.readReply()).isEqualTo(status("PONG"));
                client.sendBytes(bytes);
                assertThat(client.readReply().toString()).contains("ERR Protocol error: ");
                assertThatThrownBy(client::readReply).isInstanceOfAny(EOFException.class, IOException.class);
            }
        }
    }

    @Test
    void a_watch_that_fails_gets_the_error_and_stops_the_transaction() throws IOException {
        InMemoryCommands keys = new InMemoryCommands(subscriptions);
        AtomicInteger watches = new AtomicInteger();
        port.close();
        port = start(command -> command.getFirst().equals("holdfast.revision") && watches.getAndIncrement() == 0
                ? CompletableFuture.completedFuture(error("LOADING no leader"))
                : keys.submit(command));
        try (RespConnection client = connect()) {
            client.call("SET", "job", "other");

            assertThat(client.call("WATCH", "job")).isEqualTo(error("LOADING no leader"));
            client.call("MULTI");
            client.call("DEL", "job");
            assertThat(client.call("EXEC")).isEqualTo(RedisReply.NULL_ARRAY);

            assertThat(client.call("WATCH", "job")).isEqualTo(RedisReply.OK);
            client.call("MULTI");
            client.call("DEL", "job");
            assertThat(client.call("EXEC")).isEqualTo(new RedisReply.Array(List.of(new RedisReply.Int(1))));
        }
    }

    @Test
    void a_subscriber_gets_no_messages_that_the_node_replays_from_its_log() throws IOException {
        AtomicInteger replayed = new AtomicInteger();
        port.close();
        port = start(new CommandSubmitter() {
            @Override
            public CompletionStage<RedisReply> submit(List<String> command) {
                subscriptions.publish("c", hasCaughtUp() ? "new" : "old");
                return CompletableFuture.completedFuture(RedisReply.OK);
            }

            @Override
            public boolean hasCaughtUp() {
                return replayed.incrementAndGet() > 3;
            }
        });
        try (RespConnection subscriber = connect();
                RespConnection other = connect()) {
            assertThat(subscriber.call("SUBSCRIBE", "c")).isEqualTo(confirmation("subscribe", "c", 1));
            other.call("GET", "a");

            assertThat(subscriber.readReply()).isEqualTo(RedisReply.strings(List.of("message", "c", "new")));
        }
    }
}
