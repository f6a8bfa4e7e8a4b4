package io.holdfast.redis;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.redis.keyspace.ReplicatedKeyspace;
import io.holdfast.redis.keyspace.library.LibraryPermissions;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LibraryPermissionsTest {
    private static Optional<String> missing(String command, String... writable) {
        return LibraryPermissions.missing(
                List.of(command.split(" ")),
                List.of(writable),
                channel -> ReplicatedKeyspace.canSubscribe(channel, List.of(writable)));
    }

    @ParameterizedTest
    @CsvSource({
        "SUBSCRIBE orders-channel, orders:, Spring Integration, orders-channel",
        "PSUBSCRIBE orders-channel:*, orders:, Spring Integration, orders-channel",
        "EVALSHA 0 1 orders:1 me orders-channel, orders:, Spring Integration, orders-channel",
        "SUBSCRIBE jobs-release, jobs:, ioredfour, jobs-release",
        "EVALSHA 0 2 jobs:mail jobsindex 9000, jobs:, ioredfour, jobsindex",
        "EVAL s 3 a/1 redisson_lock__channel:{a/1} redisson_unlock_latch:{a/1}:7, a/, Redisson, redisson_unlock_latch:{a/",
        "EVAL s 2 {a}:1 redisson_lock_token:{a}:1, {a}, Redisson, redisson_lock_token:{a}",
        "EVAL s 2 a{1} redisson_lock_queue:a{1}, a, Redisson, redisson_lock_queue:a"
    })
    void it_names_a_permission_that_suffices(String command, String granted, String library, String needed) {
        assertThat(missing(command, granted)).contains(library + " without the permission acquire=" + needed);
        assertThat(missing(command, granted, needed)).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "SUBSCRIBE billing-channel",
        "EVAL s 2 billing:1 redisson_unlock_latch:{billing:1}:7",
        "SET secret:orders:1 password"
    })
    void it_recommends_nothing_for_the_locks_of_others(String command) {
        assertThat(missing(command, "orders:")).isEmpty();
    }
}
