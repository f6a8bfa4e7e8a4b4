package io.holdfast.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.command.Command;
import io.holdfast.core.command.JobTerms;
import io.holdfast.core.command.JobTerms.Period;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.jobs.JobCommand;
import io.holdfast.core.jobs.JobRecord;
import io.holdfast.core.jobs.JobState;
import io.holdfast.core.jobs.RecordedRun;
import io.holdfast.core.jobs.RunEnd;
import io.holdfast.core.model.HoldTerms;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.Limit;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.ReplayLevels;
import io.holdfast.core.model.RequestIdentity;
import io.holdfast.core.view.HoldView;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** How the record decides which start of a job runs, and when the job is overdue. */
final class ScheduledJobsTest {
    private static final long HOUR = 3_600_000;
    private static final long DAY = 24 * HOUR;
    private static final long TODAY = 20_000;
    private static final Duration TTL = Duration.ofSeconds(10);
    private static final LockName JOB = new LockName("report");
    private static final String MARKER = "1d@2024-10-04T00:00";

    private TestStore store = TestStore.raised();
    private int owners;

    ScheduledJobsTest() {
        at(TODAY, 0);
    }

    @AfterEach
    void a_snapshot_and_the_log_give_the_same_state() {
        LockTable restored = store.restored().table;
        assertThat(restored.digest()).isEqualTo(store.table.digest());
        assertThat(restored.bytes()).isEqualTo(store.table.bytes());
        assertThat(restored.jobs().jobs("", ""))
                .containsExactlyElementsOf(store.table.jobs().jobs("", ""));
    }

    @Test
    void jobs_that_share_a_lock_exclude_each_other_and_have_their_own_records() {
        Start compaction = new Start("index", terms("compact", Optional.empty()), Duration.ZERO);
        Start update = new Start("index", terms("update", Optional.empty()), TestStore.FOREVER);
        assertThat(update.isGranted()).isFalse();
        assertThat(store.table.jobs().running(new LockName("update"))).isEmpty();
        assertThat(store.table.jobs().running(new LockName("compact"))).hasSize(1);

        compaction.end(RunEnd.EXIT_CODE, "disk\tfull\n100%n");
        update.end(RunEnd.SUCCESS, "");

        assertThat(store.table.jobs().jobs("", ""))
                .extracting(JobRecord::hasFailed)
                .containsExactly(true, false);
        assertThat(store.table.jobs().jobs("", "")).extracting(JobRecord::lock).containsOnly("index");
        assertThat(store.table
                        .jobs()
                        .job(new LockName("compact"))
                        .orElseThrow()
                        .notes()
                        .errorOutput())
                .isEqualTo("disk\tfull\n100%n");
    }

    @Test
    void a_waiting_start_gets_no_lock_if_another_one_has_taken_its_period_meanwhile() {
        Start yesterday = start(daily(TODAY - 1, false));
        Start first = waiting(daily(TODAY, false));
        Start second = waiting(daily(TODAY, false));
        yesterday.end(RunEnd.SUCCESS, "");

        first.end(RunEnd.EXIT_CODE, "");

        assertThat(second.outcome()).isInstanceOf(Outcome.Ended.class);
        assertThat(start(daily(TODAY, false)).outcome()).isInstanceOf(Outcome.Held.class);
        assertThat(store.table.lockCount()).isZero();
    }

    @Test
    void a_start_that_repeats_failed_runs_runs_until_one_succeeds() {
        Start first = waiting(daily(TODAY, true));
        Start second = waiting(daily(TODAY, true));
        Start third = waiting(daily(TODAY, true));

        first.end(RunEnd.EXIT_CODE, "");
        second.end(RunEnd.SUCCESS, "");

        assertThat(third.outcome()).isInstanceOf(Outcome.Ended.class);
    }

    @Test
    void a_run_whose_command_has_not_begun_opens_its_period_again() {
        start(daily(TODAY, false)).end(RunEnd.NO_LOCK, "");

        assertThat(start(daily(TODAY, false)).isGranted()).isTrue();
    }

    @Test
    void a_scheduled_time_is_missed_if_the_start_that_has_taken_it_never_begins_its_command() {
        Start stopped = start(daily(TODAY, false));
        assertThat(start(daily(TODAY, false)).isGranted()).isFalse();
        stopped.end(RunEnd.NO_LOCK, "");

        at(TODAY, 2);
        assertThat(state()).isEqualTo(JobState.OVERDUE);

        start(daily(TODAY, false)).end(RunEnd.SUCCESS, "");
        assertThat(state()).isEqualTo(JobState.OK);
    }

    @Test
    void a_host_whose_clock_is_far_behind_repeats_no_period() {
        for (long day = TODAY; day < TODAY + 30; day++) {
            at(day, 0);
            start(daily(day, false)).end(RunEnd.SUCCESS, "");
        }

        for (long day = TODAY; day < TODAY + 30; day++) {
            assertThat(start(daily(day, false)).isGranted()).as("day %d", day).isFalse();
        }
        assertThat(state()).isEqualTo(JobState.OK);
    }

    @Test
    void a_host_whose_clock_is_a_year_ahead_stops_neither_the_job_nor_its_watch() {
        for (long day = TODAY; day < TODAY + 10; day++) {
            at(day, 0);
            start(daily(day + 365, false)).end(RunEnd.SUCCESS, "");
        }
        at(TODAY + 10, 2);
        assertThat(state()).isEqualTo(JobState.OVERDUE);

        start(daily(TODAY + 10, false)).end(RunEnd.SUCCESS, "");

        assertThat(state()).isEqualTo(JobState.OK);
    }

    @Test
    void a_job_is_overdue_if_its_only_run_is_from_a_time_when_all_clocks_were_a_year_ahead() {
        at(TODAY + 365, 0);
        start(daily(TODAY + 365, false)).end(RunEnd.SUCCESS, "");
        at(TODAY, 0);
        assertThat(state()).isEqualTo(JobState.OVERDUE);

        start(daily(TODAY, false)).end(RunEnd.SUCCESS, "");

        assertThat(state()).isEqualTo(JobState.OK);
        assertThat(job().dueMillis()).isEqualTo((TODAY + 1) * DAY + HOUR);
    }

    @Test
    void a_run_within_its_time_limit_is_not_overdue_and_covers_the_starts_that_it_blocks() {
        JobTerms limited = new JobTerms("a", 0, Optional.of(JOB), 30 * HOUR, Optional.of(daily(TODAY, false)));
        Start run = new Start("report", limited, Duration.ZERO);
        at(TODAY + 1, 2);
        assertThat(state()).isEqualTo(JobState.RUNNING);
        assertThat(store.table.jobs().isOverdue(job(), (TODAY + 1) * DAY + 7 * HOUR))
                .isTrue();

        assertThat(start(daily(TODAY + 1, false)).isGranted()).isFalse();
        run.end(RunEnd.SUCCESS, "");

        assertThat(state()).isEqualTo(JobState.OK);
    }

    @Test
    void a_scheduled_time_whose_start_gets_no_lock_is_missed() {
        start(daily(TODAY, false)).end(RunEnd.SUCCESS, "");
        at(TODAY + 1, 0);
        var unused = store.tries("report", "other", TTL);
        assertThat(start(daily(TODAY + 1, false)).isGranted()).isFalse();

        at(TODAY + 1, 2);

        assertThat(state()).isEqualTo(JobState.OVERDUE);
    }

    @Test
    void a_pause_skips_starts_and_mutes_the_job_until_the_next_scheduled_time_after_it() {
        start(daily(TODAY, false)).end(RunEnd.SUCCESS, "");
        run(new JobCommand.Pause(JOB, 60 * HOUR, (TODAY + 3) * DAY));
        at(TODAY + 1, 0);
        assertThat(start(daily(TODAY + 1, false)).isGranted()).isFalse();
        assertThat(new Start("report", new JobTerms("old", 0), Duration.ZERO).isGranted())
                .isFalse();
        at(TODAY + 2, 11);
        assertThat(state()).isEqualTo(JobState.PAUSED);
        at(TODAY + 2, 13);
        assertThat(state()).isEqualTo(JobState.OK);
        at(TODAY + 3, 2);
        assertThat(state()).isEqualTo(JobState.OVERDUE);
    }

    @Test
    void an_acknowledgement_lasts_until_the_next_problem_and_keeps_the_runs() {
        start(daily(TODAY, false)).end(RunEnd.EXIT_CODE, "");
        at(TODAY + 1, 2);
        run(new JobCommand.Acknowledge(JOB, (TODAY + 2) * DAY));
        assertThat(state()).isEqualTo(JobState.ACKNOWLEDGED);
        assertThat(job().runs()).hasSize(1);
        at(TODAY + 2, 2);
        assertThat(state()).isEqualTo(JobState.OVERDUE);
        start(daily(TODAY + 2, false)).end(RunEnd.EXIT_CODE, "");
        assertThat(state()).isEqualTo(JobState.FAILED);
    }

    @Test
    void a_run_from_a_backup_has_neither_failed_nor_succeeded_and_keeps_its_period() {
        start(daily(TODAY, false));
        store = store.fromBackup();
        at(TODAY, 1);

        store.pass(TTL);

        assertThat(job().runs()).extracting(RecordedRun::end).containsExactly(RunEnd.RESTORED);
        assertThat(state()).isEqualTo(JobState.UNKNOWN);
        assertThat(job().lastSuccess()).isEmpty();
        assertThat(start(daily(TODAY, false)).isGranted()).isFalse();
    }

    @Test
    void a_marker_of_the_last_release_takes_its_period() {
        var unused = store.tries("report@" + MARKER, "old host", TTL);

        assertThat(start(oncePerDay()).isGranted()).isFalse();
    }

    @Test
    void the_last_release_sees_a_marker_for_a_period_that_the_record_has_taken() {
        at(TODAY, 2);
        start(oncePerDay()).end(RunEnd.SUCCESS, "");

        HoldView seen = ((Outcome.Held) store.tries("report@" + MARKER, "old host", TTL).answer)
                .holder()
                .orElseThrow();

        assertThat(seen.terms().value()).isEqualTo("succeeded");
        assertThat(Duration.ofNanos(seen.ttlNanos())).isEqualTo(Duration.ofHours(46));
        assertThat(store.table.lock(new LockName("report@" + MARKER), 0)).isPresent();
        assertThat(store.table.locks("", "", 10, 0)).isEmpty();
        assertThat(store.tries("report@1d@2024-10-05T00:00", "old host", TTL).answer)
                .isInstanceOf(Outcome.Granted.class);
    }

    @Test
    void a_cron_expression_and_the_periods_of_the_last_release_exclude_each_other() {
        new Start("report", new JobTerms("old", 0), Duration.ZERO).end(RunEnd.SUCCESS, "");
        assertThat(start(daily(TODAY, false)).isGranted()).isFalse();

        at(TODAY + 1, 0);
        start(daily(TODAY + 1, false)).end(RunEnd.SUCCESS, "");
        assertThat(store.tries("report@1d@2024-10-05T00:00", "old", TTL).answer).isInstanceOf(Outcome.Held.class);
        at(TODAY + 2, 0);
        assertThat(store.tries("report@1d@2024-10-06T00:00", "old", TTL).answer).isInstanceOf(Outcome.Granted.class);
    }

    @Test
    void jobs_without_a_period_do_not_displace_the_record_of_a_taken_period() {
        store.run(new Command.SetLimit(Limit.STORE_MIB, 1, (RequestIdentity.Identified) store.request()));
        start(oncePerDay()).end(RunEnd.SUCCESS, "");
        for (int i = 0; i < 1_000; i++) {
            store.wallTimeMillis++;
            new Start("import-" + i, terms("import-" + i, Optional.empty()), Duration.ZERO).end(RunEnd.SUCCESS, "");
        }

        assertThat(store.table.jobs().job(new LockName("import-0"))).isEmpty();
        assertThat(start(oncePerDay()).isGranted()).isFalse();
    }

    @Test
    void a_store_at_level_13_refuses_a_period_and_counts_an_unknown_result_as_a_success() {
        store = new TestStore();
        store.run(new Command.RaiseFeatureLevel(ReplayLevels.JOBS));

        assertThat(start(daily(TODAY, false)).sent.answer).isInstanceOf(Outcome.FeatureLevelTooLow.class);
        new Start("report", new JobTerms("old", 0), Duration.ZERO).end(RunEnd.FINISHED, "");
        assertThat(job().lastSuccess()).isPresent();
    }

    @Test
    void the_stored_forms_do_not_change() {
        store.wallTimeMillis = 7;
        Period period = new Period("s", "z", 1, 3, 2, 4, 5, true, "m");
        JobTerms terms = new JobTerms("h", 0, Optional.of(JOB), 6, Optional.of(period));
        String run = "h\n" + new Start("lock", terms, Duration.ZERO).token() + "\n7\n0\nRUNNING\n0";
        String stored = "h\n0\nreport\n6\n1\ns\nz\n1\n3\n2\n4\n5\n1\nm";

        assertThat(store.table.jobs().records())
                .extracting(Map.Entry::getValue)
                .containsExactly(
                        "report\n\n7\n7\n0\n0\n0\n0\n0\ts\nz\n3\n4\n7\n1\n1\n3\n2\nm\n" + run
                                + "\n0\n0\nlock\n0\n0\n0\n",
                        "lock\no1\n\n" + run + "\t" + stored);
        Map.of(
                        new JobCommand.Report(JOB, "p", terms, "o", 2, RunEnd.EXCEPTION, 0, "%\n"),
                        "report\nreport\np\nh\n0\no\n2\nEXCEPTION\n0\t" + stored + "\n%p%n",
                        new JobCommand.Pause(JOB, 1, 2),
                        "report\npause\n1\n2",
                        new JobCommand.Acknowledge(JOB, 1),
                        "report\nacknowledge\n1")
                .forEach((JobCommand command, String bytes) -> {
                    assertThat(command.encode().latin1()).isEqualTo(bytes);
                    assertThat(JobCommand.decode(command.encode())).isEqualTo(command);
                });
    }

    private void at(long day, long hour) {
        store.wallTimeMillis = day * DAY + hour * HOUR;
    }

    private static Period daily(long day, boolean repeatsFailed) {
        return new Period("0 0 * * *", "UTC", day * DAY, (day + 1) * DAY, day * DAY, HOUR, 0, repeatsFailed, "");
    }

    private static Period oncePerDay() {
        return new Period(
                "once per 1d", "", TODAY * DAY, (TODAY + 1) * DAY, TODAY * DAY + 2 * HOUR, 0, 0, false, MARKER);
    }

    private static JobTerms terms(String job, Optional<Period> period) {
        return new JobTerms("cron@web", 0, Optional.of(new LockName(job)), 0, period);
    }

    private Start start(Period period) {
        return new Start("report", terms("report", Optional.of(period)), Duration.ZERO);
    }

    private Start waiting(Period period) {
        return new Start("report", terms("report", Optional.of(period)), TestStore.FOREVER);
    }

    private JobRecord job() {
        return store.table.jobs().job(JOB).orElseThrow();
    }

    private JobState state() {
        return store.table.jobs().state(job(), store.wallTimeMillis);
    }

    private void run(JobCommand command) {
        store.run(new Command.OnKeyspace("jobs", command.encode()));
    }

    private final class Start {
        final String owner = "o" + ++owners;
        final LockName lock;
        final JobTerms terms;
        final TestStore.SentAcquire sent;

        Start(String lock, JobTerms terms, Duration wait) {
            this.lock = new LockName(lock);
            this.terms = terms;
            this.sent = store.new SentAcquire(new Command.Acquire(
                    new LeaseOwner.OneShot(owner),
                    this.lock,
                    store.request(),
                    TTL.toNanos(),
                    wait.toNanos(),
                    "",
                    HoldTerms.PLAIN,
                    false,
                    "",
                    0,
                    Optional.of(terms)));
        }

        Outcome outcome() {
            return store.table.currentOutcome(sent.command);
        }

        boolean isGranted() {
            return outcome() instanceof Outcome.Granted;
        }

        long token() {
            assertThat(outcome()).isInstanceOf(Outcome.Granted.class);
            return ((Outcome.Granted) outcome()).hold().token().value();
        }

        void end(RunEnd how, String output) {
            run(new JobCommand.Report(
                    terms.name().orElse(lock), "", new JobTerms("", 0), owner, token(), how, 0, output));
            store.release(lock.value(), owner);
        }
    }
}
