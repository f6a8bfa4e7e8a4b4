package io.holdfast.redis;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.command.Command;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.ReplayLevels;
import io.holdfast.redis.keyspace.KeyspaceMessage;
import io.holdfast.redis.keyspace.RequestOptions;
import io.holdfast.redis.value.RedisReply;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

/** What waiting Redis clients receive when another protocol frees their lock. */
class ReleaseMessagesTest {
    private static final String PTTL = "return redis.call('pttl', KEYS[1])";

    private final RedisTable redis = new RedisTable(ReplayLevels.REDIS_RELEASE_MESSAGES);

    private static KeyspaceMessage ofRedisson(String channel) {
        return new KeyspaceMessage.Published("redisson_lock__channel:" + channel, "0");
    }

    private static KeyspaceMessage toAll(String channel) {
        return new KeyspaceMessage.Published("redisson_lock__channel:" + channel, "1");
    }

    private void awaitJavaClient(String name) {
        redis.acquire(name, "java");
        redis.run("EVAL", PTTL, "1", name);
    }

    @Test
    void a_script_sees_the_true_ttl_and_its_client_is_woken_once_also_after_a_restart() {
        redis.acquire("job", "java");
        assertThat(redis.number("EVAL", PTTL, "1", "job")).isEqualTo(60_000);
        redis.restart();

        redis.release("job", "java");
        assertThat(redis.takeMessages()).containsExactly(toAll("{job}"), ofRedisson("{job}"));

        redis.restart();
        redis.acquire("job", "java");
        redis.release("job", "java");
        assertThat(redis.takeMessages()).isEmpty();
        assertThat(redis.bytes()).isEqualTo(bytesOfTheScript());
    }

    private static long bytesOfTheScript() {
        RedisTable empty = new RedisTable(ReplayLevels.REDIS_RELEASE_MESSAGES);
        empty.run("SCRIPT", "LOAD", PTTL);
        return empty.bytes();
    }

    @Test
    void feature_level_10_shortens_the_ttl_and_sends_nothing() {
        RedisTable older = new RedisTable(ReplayLevels.SHORT_TTL_IN_SCRIPTS);
        older.acquire("job", "java");
        assertThat(older.number("EVAL", PTTL, "1", "job")).isEqualTo(1_000);

        older.release("job", "java");

        assertThat(older.takeMessages()).isEmpty();
    }

    @Test
    void the_message_comes_when_the_last_client_of_another_protocol_has_gone() {
        awaitJavaClient("job");
        redis.tick(30_000);
        redis.apply(List.of(redis.acquireCommand("job", "next")));
        redis.release("job", "java");
        assertThat(redis.holders("job")).hasSize(1);
        assertThat(redis.takeMessages()).isEmpty();

        redis.tick(3_600_000);

        assertThat(redis.takeMessages()).containsExactly(toAll("{job}"), ofRedisson("{job}"));
    }

    @Test
    void the_channel_has_the_name_that_the_client_uses() {
        awaitJavaClient("{orders}:1");
        redis.acquire("job@redis-db2", "java");
        redis.run(new RequestOptions(2, "", false).addTo(List.of("EVAL", PTTL, "1", "job")));

        redis.release("{orders}:1", "java");
        redis.release("job@redis-db2", "java");

        assertThat(redis.takeMessages())
                .containsExactly(toAll("{orders}:1"), ofRedisson("{orders}:1"), toAll("{job}"), ofRedisson("{job}"));
    }

    @Test
    void a_fair_lock_wakes_its_queue_up_to_the_first_thread_whose_timeout_has_not_passed() {
        redis.wallMillis = 5_000;
        awaitJavaClient("job");
        redis.run("RPUSH", "redisson_lock_queue:{job}", "a:1", "b:1", "c:1");
        redis.run("ZADD", "redisson_lock_timeout:{job}", "5000", "a:1", "5001", "b:1", "9000", "c:1");

        redis.release("job", "java");

        assertThat(redis.takeMessages())
                .containsExactly(toAll("{job}"), ofRedisson("{job}"), ofRedisson("{job}:a:1"), ofRedisson("{job}:b:1"));
    }

    @Test
    void only_a_script_of_spring_causes_messages_on_its_channels() throws IOException {
        String acquire = RandomCommands.libraryScripts().stream()
                .filter(it -> it.contains("elseif not lockClientId"))
                .findFirst()
                .orElseThrow();
        awaitJavaClient("shop:other");
        awaitJavaClient("shop:job");
        assertThat(redis.run("EVAL", acquire, "1", "shop:job", "me", "9000")).isEqualTo(RedisReply.NULL);
        redis.run("EVAL", PTTL, "1", "shop:job");
        redis.restart();

        redis.release("shop:other", "java");
        redis.release("shop:job", "java");

        assertThat(redis.takeMessages())
                .containsExactly(
                        toAll("{shop:other}"),
                        ofRedisson("{shop:other}"),
                        toAll("{shop:job}"),
                        ofRedisson("{shop:job}"),
                        new KeyspaceMessage.Published("shop-channel", "shop:job"),
                        new KeyspaceMessage.Published("shop-channel:shop:job", "shop:job"));
    }

    @Test
    void a_revocation_wakes_the_waiters_of_redisson_and_an_expiry_does_not() {
        for (String name : List.of("revoked", "expired")) {
            redis.run("HSET", name, "a:1", "1");
            redis.run("PEXPIRE", name, "5000");
        }

        redis.apply(List.of(new Command.Revoke(
                new LockName("revoked"),
                redis.holders("revoked").getFirst().token(),
                redis.request(),
                0,
                "stuck",
                "")));
        redis.tick(6_000);

        assertThat(redis.keys()).isEmpty();
        assertThat(redis.takeMessages()).containsExactly(toAll("{revoked}"), ofRedisson("{revoked}"));
    }
}
