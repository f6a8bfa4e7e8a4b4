package io.holdfast.cli.lock;

import io.holdfast.cli.options.ExpectedTime;
import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.output.Durations;
import io.holdfast.cli.schedule.CronSchedule;
import io.holdfast.cli.schedule.FixedPeriods;
import io.holdfast.client.JobStart;
import io.holdfast.protocol.InvisibleCharacters;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options of {@code run} that say when a job runs. */
final class ScheduleOptions {
    @Option(names = "--schedule", paramLabel = "CRON", description = "Run once for each cron time; report missed runs.")
    private @Nullable String cron;

    @Option(names = "--zone", paramLabel = "ZONE", description = "Time zone of the schedule (default: this host's).")
    private @Nullable String zone;

    @Option(
            names = "--overdue-after",
            paramLabel = "TIME",
            converter = ExpectedTime.class,
            description = "How late a scheduled run may be (default: up to 1h).")
    private @Nullable Duration grace;

    @Option(
            names = "--once-per",
            paramLabel = "DURATION",
            converter = Durations.Converter.class,
            description = "Run on only one host in each period, 1s to 31d.")
    private @Nullable Duration length;

    @Option(
            names = "--expect-every",
            paramLabel = "TIME",
            converter = ExpectedTime.class,
            description = "The job is overdue without a success in this time.")
    private Duration expected = Duration.ZERO;

    @Option(names = "--repeat-failed", description = "Wait for the run of this period; run CMD if it fails.")
    private boolean repeatsFailed;

    /** {@return how often the job must succeed; zero keeps the present setting} */
    Duration expected() {
        return expected;
    }

    boolean repeatsFailed() {
        return repeatsFailed;
    }

    boolean hasCronExpression() {
        return cron != null;
    }

    /** Checks the options, and returns the period of a start at the present time; empty if the job has no periods. */
    Optional<JobStart.Period> period(Consumer<String> warnings) {
        if (cron != null && length != null) {
            throw CommandFailure.usage("once-per", "--schedule and --once-per exclude each other; leave one out");
        }
        if (cron != null) {
            if (zone == null) {
                CronSchedule.requireZoneOfCrontab(System.getenv().getOrDefault("CRON_TZ", ""), zone());
            }
            return Optional.of(CronSchedule.of(cron, zone()).periodAt(Instant.now(), Optional.ofNullable(grace)));
        }
        if (grace != null) {
            throw CommandFailure.usage("overdue-after", "--overdue-after needs --schedule");
        }
        if (length != null) {
            FixedPeriods periods = new FixedPeriods(length, zone());
            periods.warning().ifPresent(warnings);
            return Optional.of(periods.periodAt(Instant.now()));
        }
        if (repeatsFailed || zone != null) {
            String option = repeatsFailed ? "repeat-failed" : "zone";
            throw CommandFailure.usage(option, "--" + option + " needs --schedule or --once-per");
        }
        return Optional.empty();
    }

    private ZoneId zone() {
        try {
            return zone == null ? ZoneId.systemDefault() : ZoneId.of(zone);
        } catch (DateTimeException e) {
            throw CommandFailure.usage(
                    "zone",
                    "--zone '" + InvisibleCharacters.escape(String.valueOf(zone))
                            + "' is unknown; write it as Europe/Berlin or UTC");
        }
    }
}
