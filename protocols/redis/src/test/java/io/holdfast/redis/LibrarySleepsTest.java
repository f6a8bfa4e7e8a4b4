package io.holdfast.redis;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.model.ReplayLevels;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** How long libraries sleep behind the lock of another protocol, which has a TTL of a minute here. */
class LibrarySleepsTest {
    private static final String TTL = "return redis.call('pttl', KEYS[1])";
    private static final String PLAIN = "if redis.call('exists', KEYS[1]) == 0 then return nil end " + TTL;

    private static final String IS_FREE_OR_OWN =
            "if ((redis.call('exists', KEYS[1]) == 0) or (redis.call('hexists', KEYS[1], ARGV[2]) == 1)) then";
    private static final String LIKE_REDISSON = IS_FREE_OR_OWN + " return nil end " + PLAIN;
    private static final String LIKE_NODE_REDISSON = "\n" + IS_FREE_OR_OWN + "\n  return nil\nend\n" + PLAIN;

    /** Its estimate of the release is the time 100. */
    private static final String LIKE_OLD_FAIR_LOCK = "redis.call('exists', KEYS[1]) local timeout = 100 "
            + "if timeout ~= false then return timeout - tonumber(ARGV[3]) - tonumber(ARGV[4]);end;";

    private final RedisTable redis = new RedisTable(ReplayLevels.LIMITED_REDIS_SLEEPS);

    @BeforeEach
    void holdTheLock() {
        redis.acquire("job", "java");
    }

    private static long sleep(RedisTable store, String script, String key) {
        return store.number("EVAL", script, "1", key, "30000", "me", "0", "150");
    }

    @Test
    void an_unknown_library_tries_again_each_second() {
        assertThat(sleep(redis, PLAIN, "job")).isEqualTo(1_000);
        assertThat(redis.number("PTTL", "job")).as("outside a script").isEqualTo(60_000);
    }

    @Test
    void a_script_that_has_not_tried_to_acquire_sees_the_true_ttl() {
        assertThat(sleep(redis, "redis.call('set', KEYS[1], 'me', 'nx') " + TTL, "job"))
                .isEqualTo(1_000);

        assertThat(sleep(redis, TTL, "job")).isEqualTo(60_000);
        assertThat(sleep(redis, "redis.call('pttl', KEYS[1]) " + TTL, "job")).isEqualTo(60_000);
    }

    @Test
    void redisson_sleeps_as_behind_its_watchdog_and_still_gets_its_message() {
        assertThat(sleep(redis, LIKE_REDISSON, "job")).isEqualTo(30_000);
        redis.tick(40_000);
        assertThat(sleep(redis, LIKE_REDISSON, "job")).isEqualTo(20_000);

        redis.release("job", "java");

        assertThat(redis.takeMessages()).isNotEmpty();
    }

    @Test
    void only_a_question_about_the_same_lock_in_the_same_script_counts() {
        redis.acquire("other", "java");
        assertThat(sleep(redis, "redis.call('hexists', 'other', 'me') " + PLAIN, "job"))
                .isEqualTo(1_000);

        assertThat(sleep(redis, LIKE_REDISSON, "job")).isEqualTo(30_000);
        assertThat(sleep(redis, PLAIN, "job")).isEqualTo(1_000);
    }

    @Test
    void node_redisson_sees_the_true_ttl_because_it_gives_up_after_it() {
        assertThat(sleep(redis, LIKE_NODE_REDISSON, "job")).isEqualTo(60_000);
    }

    @Test
    void an_old_fair_lock_never_sleeps_without_a_limit_behind_another_protocol() {
        assertThat(sleep(redis, LIKE_OLD_FAIR_LOCK, "job")).isEqualTo(30_000);
        assertThat(sleep(redis, "redis.call('exists', KEYS[1]) return -50", "job"))
                .isEqualTo(-50);
    }

    @Test
    void the_keys_of_redis_clients_are_as_in_redis() {
        redis.run("SET", "own", "a", "PX", "90000");

        assertThat(sleep(redis, PLAIN, "own")).isEqualTo(90_000);
        assertThat(sleep(redis, LIKE_OLD_FAIR_LOCK, "own")).isEqualTo(-50);
    }

    @Test
    void feature_level_11_limits_no_sleep() {
        RedisTable older = new RedisTable(ReplayLevels.REDIS_RELEASE_MESSAGES);
        older.acquire("job", "java");

        assertThat(sleep(older, PLAIN, "job")).isEqualTo(60_000);
        assertThat(sleep(older, LIKE_REDISSON, "job")).isEqualTo(60_000);
        assertThat(sleep(older, LIKE_OLD_FAIR_LOCK, "job")).isEqualTo(-50);
    }
}
