package io.holdfast.core;

import static java.time.Duration.ofDays;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.command.Command;
import io.holdfast.core.command.JobTerms;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.jobs.JobCommand;
import io.holdfast.core.jobs.JobKeyspace;
import io.holdfast.core.jobs.JobRecord;
import io.holdfast.core.jobs.RecordedRun;
import io.holdfast.core.jobs.RunEnd;
import io.holdfast.core.model.HoldTerms;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.Limit;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.ReplayLevels;
import io.holdfast.core.model.RequestIdentity;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The record of jobs. */
final class JobsTest {
    private static final Duration TTL = ofSeconds(10);
    private static final int MIB = 1 << 20;

    private TestStore store = TestStore.raised();
    private int owners;

    JobsTest() {
        store.wallTimeMillis = 1_000_000;
    }

    @Test
    void a_run_begins_with_its_grant_and_ends_with_its_report() {
        Start first = new Start("report", "");
        Start second = new Start("report", "", Duration.ZERO, TestStore.FOREVER);
        assertThat(store.table.jobs().running(first.name)).hasSize(1);
        long firstToken = first.token();

        pass(ofSeconds(3));
        first.end(RunEnd.EXIT_CODE, 7);
        assertThat(job("report").hasFailed()).isTrue();
        long secondToken = second.token();
        pass(ofSeconds(2));
        second.end(RunEnd.SUCCESS, 0);

        assertThat(job("report").runs())
                .containsExactly(
                        new RecordedRun("cron@web", secondToken, 1_003_000, 1_005_000, RunEnd.SUCCESS, 0),
                        new RecordedRun("cron@web", firstToken, 1_000_000, 1_003_000, RunEnd.EXIT_CODE, 7));
        assertThat(job("report").hasFailed()).isFalse();
        assertThat(store.table.jobs().running(first.name)).isEmpty();
    }

    @Test
    void a_run_whose_hold_ends_first_is_no_success_whatever_its_host_reports() {
        Start expired = new Start("expired", "");
        Start revoked = new Start("revoked", "");
        Start released = new Start("released", "");
        Start handedOff = new Start("handed-off", "");
        List<Start> all = List.of(expired, revoked, released, handedOff);
        all.forEach(Start::token);

        store.run(store.revoking("revoked", revoked.token(), Duration.ZERO));
        store.release("released", released.owner);
        store.run(store.handingOff("handed-off", handedOff.owner, "other", TTL));
        handedOff.end(RunEnd.SUCCESS, 0);
        store.release("handed-off", "other");
        pass(TTL);
        assertThat(job("expired").runs()).extracting(RecordedRun::end).containsExactly(RunEnd.VANISHED);

        for (Start start : all) {
            start.end(RunEnd.SUCCESS, 0);
            assertThat(job(start.name.value()).runs())
                    .extracting(RecordedRun::end)
                    .containsExactly(RunEnd.LOST_LOCK);
            assertThat(job(start.name.value()).lastSuccess()).isEmpty();
        }
    }

    @Test
    void a_waiter_that_leaves_is_no_run_and_a_repeated_report_counts_once() {
        Start holder = new Start("report", "");
        long bytes = store.table.jobs().bytes();
        new Start("report", "", Duration.ZERO, TestStore.FOREVER).sent.giveUp();
        assertThat(store.table.jobs().bytes()).isEqualTo(bytes);

        Command skipped =
                command(new JobCommand.Report(holder.name, "", new JobTerms("b", 0), "", 0, RunEnd.SKIPPED, 0, ""));
        store.run(skipped);
        store.run(skipped);

        assertThat(job("report").skipped()).isEqualTo(1);
        assertThat(job("report").runs()).isEmpty();
    }

    @Test
    void the_last_success_stays_after_any_number_of_failures() {
        Start good = new Start("report", "");
        long token = good.token();
        good.end(RunEnd.SUCCESS, 0);
        for (int i = 1; i <= 30; i++) {
            new Start("report", "").end(RunEnd.EXIT_CODE, i);
        }

        assertThat(job("report").runs()).hasSize(20);
        assertThat(job("report").runs().getFirst().code()).isEqualTo(30);
        assertThat(job("report").lastSuccess().orElseThrow().token()).isEqualTo(token);
    }

    @Test
    void a_job_is_overdue_a_tenth_after_its_time_also_if_it_never_starts() {
        store.run(command(
                new JobCommand.Expect(new LockName("never"), "", ofHours(10).toMillis())));
        new Start("daily", "", ofHours(10), Duration.ZERO).end(RunEnd.SUCCESS, 0);
        pass(ofHours(5));
        new Start("daily", "").end(RunEnd.EXIT_CODE, 1); // a start without the option keeps the setting
        new Start("never", "", ofHours(10), Duration.ZERO).end(RunEnd.SKIPPED, 0);

        long due = 1_000_000 + ofHours(11).toMillis();
        for (String name : List.of("never", "daily")) {
            assertThat(store.table.jobs().isOverdue(job(name), due)).isFalse();
            assertThat(store.table.jobs().isOverdue(job(name), due + 1)).isTrue();
        }
        new Start("daily", "").end(RunEnd.SUCCESS, 0);
        store.run(command(new JobCommand.Expect(new LockName("never"), "", 0)));
        assertThat(store.table.jobs().isOverdue(job("daily"), due + 1)).isFalse();
        assertThat(store.table.jobs().isOverdue(job("never"), Long.MAX_VALUE)).isFalse();
    }

    @ParameterizedTest
    @CsvSource({"shop, bank, import-, report", "'', '', shop/import-, bank/report"})
    void a_job_with_a_new_name_for_each_run_deletes_only_its_own_records(
            String noisy, String quiet, String prefix, String other) {
        setLimit(Limit.STORE_MIB, 1);
        new Start(other, quiet).end(RunEnd.SUCCESS, 0);
        new Start(prefix + "watched", noisy, ofDays(1), Duration.ZERO).end(RunEnd.SUCCESS, 0);

        for (int i = 0; i < 1_000; i++) {
            pass(ofSeconds(1));
            new Start(prefix + i, noisy).end(RunEnd.SUCCESS, 0);
        }

        assertThat(names()).contains(other, prefix + "watched", prefix + 999).doesNotContain(prefix + 0);
        assertThat(store.table.bytes()).isBetween(MIB / 5L, MIB / 4L);
    }

    @Test
    void records_count_for_their_principal_and_leave_half_of_its_share() {
        setLimit(Limit.STORE_MIB, 1);
        setLimit(Limit.STORE_PERCENT_PER_PRINCIPAL, 10);
        for (int i = 0; i < 200; i++) {
            new Start("import-" + i, "shop").end(RunEnd.SUCCESS, 0);
        }

        assertThat(store.table.limit(Limit.STORE_PERCENT_PER_PRINCIPAL).used()).hasValue(5);
    }

    @Test
    void a_job_gets_its_lock_if_only_records_have_taken_the_room() {
        setLimit(Limit.STORE_MIB, 1);
        for (int i = 0; i < 100; i++) {
            new Start("import-" + i, "").end(RunEnd.SUCCESS, 0);
        }
        for (int i = 0; store.tries("filler-" + i, "other", TTL).answer instanceof Outcome.Granted; i++) {
            assertThat(i).isLessThan(10_000);
        }

        new Start("report", "").end(RunEnd.SUCCESS, 0);

        assertThat(names()).hasSizeGreaterThan(90);
    }

    @Test
    void a_forgotten_job_needs_no_memory() {
        new Start("report", "shop").end(RunEnd.SUCCESS, 0);
        JobCommand forget = new JobCommand.Forget(new LockName("report"));

        store.run(command(forget));

        assertThat(store.table.bytes()).isZero();
        assertThat(store.table.limit(Limit.STORE_PERCENT_PER_PRINCIPAL).used()).hasValue(0);
        assertThat(store.run(command(forget))).isEqualTo(new Outcome.KeyspaceReply(JobKeyspace.UNCHANGED));
    }

    @Test
    void a_store_below_level_13_records_nothing() {
        store = new TestStore();
        store.run(new Command.RaiseFeatureLevel(ReplayLevels.JOBS - 1));

        assertThat(new Start("report", "shop").sent.answer).isInstanceOf(Outcome.FeatureLevelTooLow.class);
        assertThat(store.run(command(new JobCommand.Expect(new LockName("report"), "", 1_000))))
                .isInstanceOf(Outcome.FeatureLevelTooLow.class);
    }

    @Test
    void the_stored_forms_do_not_change() {
        store = new TestStore();
        store.run(new Command.RaiseFeatureLevel(ReplayLevels.JOBS));
        store.wallTimeMillis = 1_000_000;
        Start start = new Start("é", "shop", ofDays(1), Duration.ZERO);
        start.end(RunEnd.SUCCESS, 0);
        new Start("é", "shop");

        String run = "cron@web\n131072\n1000000\n1000000\nSUCCESS\n0";
        assertThat(store.table.jobs().records())
                .containsExactly(
                        Map.entry("jÃ©", "Ã©\nshop\n1000000\n1000000\n86400000\n1000000\n0\n0\n1\n" + run + "\n" + run),
                        Map.entry("oÃ©\0o2", "Ã©\no2\nshop\ncron@web\n327680\n1000000\n0\nRUNNING\n0"));
        LockName name = new LockName("a");
        assertThat(List.of(
                        new JobCommand.Report(name, "p", new JobTerms("h", 1), "o", 2, RunEnd.SIGNAL, 9, ""),
                        new JobCommand.Expect(name, "p", 5),
                        new JobCommand.Forget(name)))
                .allSatisfy(it -> assertThat(JobCommand.decode(it.encode())).isEqualTo(it))
                .extracting(it -> it.encode().latin1())
                .containsExactly("a\nreport\np\nh\n1\no\n2\nSIGNAL\n9", "a\nexpect\np\n5", "a\nforget");
    }

    @Test
    void a_store_from_a_snapshot_continues_like_one_that_has_replayed_the_log() {
        Random random = new Random(117);
        setLimit(Limit.STORE_MIB, 1);
        List<Start> starts = new ArrayList<>();
        for (int step = 1; step <= 3_000; step++) {
            String name = List.of("a/", "b/", "\uffee", "😀").get(random.nextInt(4))
                    + random.nextInt(random.nextBoolean() ? 3 : 200);
            String principal = List.of("", "shop", "bank").get(random.nextInt(3));
            switch (random.nextInt(8)) {
                case 0 -> pass(ofSeconds(random.nextInt(3)));
                case 1 -> store.run(command(new JobCommand.Forget(new LockName(name))));
                case 2, 3, 4 ->
                    starts.add(new Start(name, principal, ofHours(random.nextInt(2)), ofSeconds(random.nextInt(3))));
                default -> {
                    Start start = starts.isEmpty() ? null : starts.remove(random.nextInt(starts.size()));
                    if (start != null && store.table.currentOutcome(start.sent.command) instanceof Outcome.Granted) {
                        start.end(random.nextBoolean() ? RunEnd.SUCCESS : RunEnd.TIME_LIMIT, 0);
                    }
                }
            }
            if (step % 250 == 0) {
                long now = store.wallTimeMillis;
                store = store.restored();
                store.wallTimeMillis = now;
                assertThat(store.saved.records.values()).containsExactlyElementsOf(store.table.images());
            }
        }

        LockTable replayed = store.restarted().table;
        assertThat(store.table.digest()).isEqualTo(replayed.digest());
        assertThat(store.table.limits()).isEqualTo(replayed.limits());
        assertThat(store.table.bytes()).isEqualTo(replayed.bytes()).isGreaterThan(MIB / 5);
    }

    /** A start of a job. */
    private final class Start {
        final LockName name;
        final String principal;
        final String owner = "o" + ++owners;
        final TestStore.SentAcquire sent;
        private long token;

        Start(String name, String principal) {
            this(name, principal, Duration.ZERO, Duration.ZERO);
        }

        Start(String job, String principal, Duration expected, Duration wait) {
            this.name = new LockName(job);
            this.principal = principal;
            this.sent = store.new SentAcquire(new Command.Acquire(
                    new LeaseOwner.OneShot(owner),
                    name,
                    store.request(),
                    TTL.toNanos(),
                    wait.toNanos(),
                    "",
                    HoldTerms.PLAIN,
                    false,
                    principal,
                    0,
                    Optional.of(new JobTerms("cron@web", expected.toMillis()))));
        }

        long token() {
            if (token == 0) {
                token = ((Outcome.Granted) store.table.currentOutcome(sent.command))
                        .hold()
                        .token()
                        .value();
            }
            return token;
        }

        void end(RunEnd how, int code) {
            store.run(command(
                    new JobCommand.Report(name, principal, new JobTerms("", 0), owner, token(), how, code, "")));
            store.release(name.value(), owner);
        }
    }

    private Command command(JobCommand command) {
        return new Command.OnKeyspace(
                "jobs", command.encode(), Optional.of((RequestIdentity.Identified) store.request()), false);
    }

    private void setLimit(Limit limit, int most) {
        store.run(new Command.SetLimit(limit, most, (RequestIdentity.Identified) store.request()));
    }

    private void pass(Duration time) {
        store.wallTimeMillis += time.toMillis();
        store.pass(time);
    }

    private JobRecord job(String name) {
        return store.table.jobs().job(new LockName(name)).orElseThrow();
    }

    private List<String> names() {
        return store.table.jobs().jobs("", "").stream()
                .map(it -> it.name().value())
                .toList();
    }
}
