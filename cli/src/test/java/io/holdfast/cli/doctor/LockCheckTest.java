package io.holdfast.cli.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.client.Holder;
import io.holdfast.client.LockInfo;
import io.holdfast.client.Terms;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class LockCheckTest {
    private static final Duration DAY = Duration.ofDays(1);
    private static final Duration SHORT = Duration.ofSeconds(10);
    private static final Finding NO_WAITS = Finding.ok("locks", "no client waits for another one");

    @Test
    void a_lock_that_is_renewed_for_hours_is_noted_although_no_client_waits() {
        Finding finding = check(lock("hung", "cron@a", DAY, SHORT, Terms.PLAIN, false));

        assertThat(finding.state()).isEqualTo(Finding.State.NOTE);
        assertThat(finding.messages())
                .singleElement()
                .asString()
                .contains("hung is locked by A [cron@a] (held for 24h");
        assertThat(finding.next()).singleElement().asString().endsWith("get hung");
    }

    @Test
    void a_hold_from_a_backup_is_noted_at_any_age() {
        assertThat(check(lock("old", "", SHORT, DAY, Terms.PLAIN, true)).messages())
                .singleElement()
                .asString()
                .contains("from a backup");
    }

    @Test
    void short_holds_and_those_that_are_meant_to_last_are_not_noted() {
        assertThat(check(
                        lock("leader", "", DAY, SHORT, Terms.PLAIN.withValue("a:80"), false),
                        lock("month", "", DAY, DAY.multipliedBy(30), Terms.PLAIN, false),
                        lock("member", "etcd client", DAY, SHORT, Terms.PLAIN, false),
                        lock("job", "", Duration.ofMinutes(59), SHORT, Terms.PLAIN, false)))
                .isEqualTo(NO_WAITS);
    }

    @Test
    void candidates_may_wait_for_a_leader_unless_it_is_from_a_backup() {
        Terms leader = Terms.PLAIN.withValue("a:80");

        assertThat(LockCheck.isElection(lock("leader", "", DAY, SHORT, leader, false)))
                .isTrue();
        assertThat(LockCheck.isElection(lock("leader", "", DAY, SHORT, leader, true)))
                .isFalse();
        assertThat(LockCheck.isElection(lock("job", "", DAY, SHORT, Terms.PLAIN, false)))
                .isFalse();
    }

    private static Finding check(LockInfo... locks) {
        return LockCheck.withOldHolds(NO_WAITS, List.of(locks), "");
    }

    private static LockInfo lock(
            String name, String label, Duration held, Duration ttl, Terms terms, boolean isFromBackup) {
        Holder holder = new Holder(
                name,
                "A",
                false,
                label,
                1,
                1,
                ttl,
                held,
                ttl,
                terms,
                Optional.empty(),
                label,
                Optional.empty(),
                isFromBackup);
        return new LockInfo(name, "EXCLUSIVE", List.of(holder), 1, List.of(), 0, 0, 0, Duration.ZERO);
    }
}
