package io.holdfast.cli.schedule;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.client.JobStart;
import io.holdfast.core.LockTable;
import io.holdfast.core.command.Command;
import io.holdfast.core.command.JobTerms;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.jobs.JobCommand;
import io.holdfast.core.jobs.RunEnd;
import io.holdfast.core.model.FeatureLevel;
import io.holdfast.core.model.HoldTerms;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.Limits;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.Position;
import io.holdfast.core.model.RequestId;
import io.holdfast.core.model.RequestIdentity;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Random;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Three hosts start a job for a year, with both changes of summer time. Their clocks differ, and they are sometimes off
 * or late. The lock table runs in memory, with a virtual clock.
 */
final class ScheduleYearTest {
    private static final ZoneId ZONE = ZoneId.of("Europe/Berlin");
    private static final LockName JOB = new LockName("job");
    private static final long MINUTE = 60_000;
    private static final long HOUR = 60 * MINUTE;

    /** How far the clock of each host is ahead of the leader's. */
    private static final List<Long> SKEWS = List.of(0L, 40_000L, -25_000L);

    private final LockTable table = new LockTable(Limits.DEFAULT);
    private final Queue<Step> steps = new PriorityQueue<>(Comparator.comparingLong(Step::millis));
    private final Random random = new Random(2027);
    private long now;
    private long firstMillis;

    /**
     * A job.
     *
     * @param isDue what its expression means, for the cron daemon of this test
     * @param takesMillis the duration of a run, which is within its time limit
     */
    record Case(String expression, Predicate<LocalDateTime> isDue, long takesMillis) {
        @Override
        public String toString() {
            return expression;
        }
    }

    private record Step(long millis, Runnable action) {}

    static Stream<Case> jobs() {
        Predicate<LocalDateTime> isWorkingDay = it -> it.getDayOfWeek().compareTo(DayOfWeek.FRIDAY) <= 0;
        int lastHour = Boolean.getBoolean("holdfast.nightly") ? 17 : 9; // the whole day takes ten seconds
        return Stream.of(
                new Case("0 3 1 * *", at(3, 0).and(it -> it.getDayOfMonth() == 1), HOUR),
                new Case("0 6,18 * * *", at(6, 0).or(at(18, 0)), MINUTE),
                new Case("30 2 * * *", at(2, 30), 5 * HOUR),
                new Case(
                        "*/15 9-" + lastHour + " * * 1-5",
                        isWorkingDay.and(it -> it.getHour() >= 9 && it.getHour() <= lastHour),
                        2_000),
                new Case("0 2 * * 1-5", isWorkingDay.and(at(2, 0)), 2_000),
                new Case("0 * * * 0", it -> it.getMinute() == 0 && it.getDayOfWeek() == DayOfWeek.SUNDAY, MINUTE));
    }

    private static Predicate<LocalDateTime> at(int hour, int minute) {
        return it -> it.getHour() == hour && it.getMinute() == minute;
    }

    @ParameterizedTest
    @MethodSource("jobs")
    void each_scheduled_time_runs_once_or_is_reported_and_no_other_alarm_occurs(Case job) {
        List<Long> times = timesOfDaemon(job);
        CronSchedule schedule = CronSchedule.of(job.expression, ZONE);
        int[] runs = new int[times.size()];
        int[] expectedRuns = new int[times.size()];
        List<Integer> alarms = new ArrayList<>();
        List<Integer> expectedAlarms = new ArrayList<>();
        for (int i = 0; i + 2 < times.size(); i++) {
            int number = i;
            long time = times.get(i);
            long gap = times.get(i + 1) - time;
            long grace = Math.min(HOUR, gap / 2);
            boolean isPunctual = false;
            for (long skew : SKEWS) {
                // At every fifth time all hosts are off or late. The first start creates the record.
                int kind = i == 0 ? 0 : i % 5 == 4 ? 2 + i / 5 % 2 : random.nextInt(4);
                long delay = switch (kind) {
                    case 0 -> 0;
                    case 1 -> random.nextLong(grace - MINUTE);
                    case 2 -> grace + 2 * MINUTE + random.nextLong(gap - grace - job.takesMillis - 4 * MINUTE);
                    default -> -1;
                };
                if (delay >= 0) {
                    isPunctual |= kind < 2;
                    expectedRuns[i] = 1;
                    steps.add(new Step(time - skew + delay, () -> runs[number] += start(schedule, skew, job) ? 1 : 0));
                }
            }
            steps.add(new Step(time + grace + 1_000, () -> {
                if (isOverdue()) {
                    alarms.add(number);
                }
            }));
            if (!isPunctual) {
                expectedAlarms.add(i);
            }
            if (expectedRuns[i] == 1) { // the job has recovered, until the next time can be called missed
                long nextGrace = Math.min(HOUR, (times.get(i + 2) - times.get(i + 1)) / 2);
                for (long quiet : List.of(time + gap - MINUTE, time + gap + nextGrace)) {
                    steps.add(new Step(
                            quiet,
                            () -> assertThat(isOverdue())
                                    .as("%s", Instant.ofEpochMilli(quiet))
                                    .isFalse()));
                }
            }
        }

        firstMillis = times.getFirst() - HOUR;
        now = firstMillis;
        var unused = apply(new Command.RaiseFeatureLevel(FeatureLevel.NEWEST));
        for (Step step = steps.poll(); step != null; step = steps.poll()) {
            now = step.millis;
            step.action.run();
        }

        assertThat(runs).isEqualTo(expectedRuns);
        assertThat(alarms).isNotEmpty().isEqualTo(expectedAlarms);
    }

    /** Looks at the local clock every quarter of an hour, and treats its jumps as the manual of Vixie cron says. */
    private static List<Long> timesOfDaemon(Case job) {
        boolean followsClock = job.expression.matches("\\*.*|\\S+ \\*.*");
        List<Long> times = new ArrayList<>();
        Instant first = Instant.parse("2027-01-01T00:00:00Z");
        LocalDateTime done = LocalDateTime.ofInstant(first, ZONE);
        for (Instant time = first; time.isBefore(first.plus(Duration.ofDays(430))); time = time.plusSeconds(900)) {
            LocalDateTime shown = LocalDateTime.ofInstant(time, ZONE);
            boolean isDue = followsClock && job.isDue.test(shown);
            while (done.isBefore(shown)) {
                done = done.plusMinutes(15);
                isDue |= !followsClock && job.isDue.test(done);
            }
            if (isDue) {
                times.add(time.toEpochMilli());
            }
        }
        return times;
    }

    /** {@return whether the start runs} */
    private boolean start(CronSchedule schedule, long skew, Case job) {
        JobStart.Period own = schedule.periodAt(Instant.ofEpochMilli(now + skew), Optional.empty());
        JobTerms.Period period = new JobTerms.Period(
                own.schedule(),
                own.zone(),
                own.begin().toEpochMilli(),
                own.end().toEpochMilli(),
                own.start().toEpochMilli(),
                own.grace().toMillis(),
                own.tolerance().toMillis(),
                false,
                own.marker());
        JobTerms terms = new JobTerms("host " + skew, 0, Optional.of(JOB), 6 * HOUR, Optional.of(period));
        String owner = "start " + table.appliedIndex();
        // The lease ends with the run, and so stands for the release.
        long ttl = Duration.ofMillis(job.takesMillis + 1).toNanos();
        RequestIdentity request = new RequestIdentity.Identified(new RequestId(0, table.appliedIndex()), leaseTime());
        Outcome outcome = apply(new Command.Acquire(
                new LeaseOwner.OneShot(owner),
                JOB,
                request,
                ttl,
                0,
                "",
                HoldTerms.PLAIN,
                false,
                "",
                0,
                Optional.of(terms)));
        if (!(outcome instanceof Outcome.Granted granted)) {
            assertThat(outcome).isInstanceOf(Outcome.Held.class);
            return false;
        }
        JobCommand report = new JobCommand.Report(
                JOB, "", terms, owner, granted.hold().token().value(), RunEnd.SUCCESS, 0, "");
        steps.add(new Step(now + job.takesMillis, () -> apply(new Command.OnKeyspace("jobs", report.encode()))));
        return true;
    }

    private boolean isOverdue() {
        return table.jobs().isOverdue(table.jobs().job(JOB).orElseThrow(), now);
    }

    private long leaseTime() {
        return Duration.ofMillis(now - firstMillis).toNanos();
    }

    private Outcome apply(Command command) {
        return table.apply(new Position(table.appliedIndex() + 1, leaseTime(), now), List.of(command))
                .outcomes()
                .getFirst();
    }
}
