package io.holdfast.cli.inspect;

import io.holdfast.cli.options.ClientCommand;
import io.holdfast.cli.options.NameConverter;
import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.output.Durations;
import io.holdfast.cli.output.EventText;
import io.holdfast.cli.output.ExitCode;
import io.holdfast.cli.output.JobText;
import io.holdfast.cli.output.JsonObject;
import io.holdfast.cli.output.LocalTimes;
import io.holdfast.cli.output.LockJson;
import io.holdfast.cli.output.LockText;
import io.holdfast.cli.output.ShellWords;
import io.holdfast.client.History;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.Inspection;
import io.holdfast.client.JobInfo;
import io.holdfast.client.LockEvent;
import io.holdfast.client.PastHolders;
import io.holdfast.client.PastHolders.PastHold;
import io.holdfast.protocol.InvisibleCharacters;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.time.format.DateTimeParseException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.TypeConversionException;

/** {@code holdfast history}. */
@Command(
        name = "history",
        description = "Shows who held a lock, and when.",
        footer = {
            "",
            "Times are those of the leader's clock, shown in your time zone.",
            "With -o json: events as 'watch' shows them; with --at name, time, holds[], and ambiguous: true if clocks"
                    + " were set back and the holder is not certain.",
            "Exit code: 0 the holder is known, 1 the history cannot tell who it was.",
            "",
            "Examples:",
            "  holdfast history orders/42 --at 02:10",
            "  holdfast history orders/42 --at '2026-12-19 02:10'"
        })
public final class HistoryCommand extends ClientCommand {
    private static final long TOKENS_PER_ENTRY = 65_536;
    private static final Set<LockEvent.Kind> ENDS =
            Set.of(LockEvent.Kind.RELEASED, LockEvent.Kind.EXPIRED, LockEvent.Kind.REVOKED);

    @Parameters(index = "0", paramLabel = "NAME", converter = NameConverter.class, description = "The lock.")
    private String name = "";

    @Option(
            names = "--at",
            paramLabel = "TIME|INDEX",
            description = "A time (02:10, '2026-12-19 02:10', 2026-12-19T01:10:00Z), how long ago (5m), or a log"
                    + " index. A time without a date means its latest occurrence.")
    private @Nullable String at;

    @Option(
            names = "--last",
            paramLabel = "N",
            defaultValue = "100",
            description = "Without --at: how many events to show, 1 to 1000 (default: ${DEFAULT-VALUE}).")
    private int last = 100;

    @Override
    protected ExitCode run(HoldfastClient client) throws InterruptedException {
        name = NameConverter.existing(
                name,
                exact -> client.get(exact, false).isPresent()
                        || !client.inspect().history(exact, 1).events().isEmpty());
        if (at == null) {
            return showEvents(client.inspect().history(name, last), runsOfJob(client));
        }
        return at.matches("\\d{1,18}")
                ? show(client.inspect().heldAt(name, Long.parseLong(at)), "after log index " + at)
                : showAtTime(client.inspect(), at);
    }

    private List<JobInfo.Run> runsOfJob(HoldfastClient client) throws InterruptedException {
        return client.jobs().get(name).map(JobInfo::runs).orElse(List.of());
    }

    /** Shows the events. The end of a hold also has the result of its run, if the lock is that of a job. */
    private ExitCode showEvents(History history, List<JobInfo.Run> runs) {
        if (history.events().isEmpty()) {
            String none = "no event of " + InvisibleCharacters.showName(name)
                    + " is stored; the cluster stores events from log index " + history.firstIndex() + " on";
            if (!runs.isEmpty()) {
                throw new CommandFailure(
                        ExitCode.NO,
                        "TOO_OLD",
                        "name",
                        none + ". Its runs are shown by: " + ShellWords.program() + " jobs " + ShellWords.quoted(name));
            }
            explain(none);
        }
        for (LockEvent event : history.events()) {
            Optional<JobInfo.Run> run = runs.stream()
                    .filter(it -> it.token() == event.token() && ENDS.contains(event.kind()))
                    .findFirst();
            print(
                    EventText.json(event).putIfPresent("run", run.map(JobText::json)),
                    EventText.line(event)
                            + run.map(it -> ", " + JobText.summary(it)).orElse(""));
        }
        return ExitCode.YES;
    }

    private ExitCode showAtTime(Inspection inspection, String typed) throws InterruptedException {
        Optional<Instant> time = time(typed);
        PastHolders holders =
                time.isPresent() ? inspection.heldAt(name, time.get()) : inspection.heldAgo(name, ago(typed));
        Optional<Instant> asked = holders instanceof PastHolders.Known known ? known.time() : time;
        return show(holders, asked.map(it -> "at " + LocalTimes.text(it)).orElse(typed + " ago"));
    }

    private static Optional<Instant> time(String typed) {
        ZonedDateTime now = ZonedDateTime.now(ZoneId.systemDefault());
        try {
            Optional<Instant> time = LocalTimes.parse(typed, now);
            if (time.filter(it -> it.isAfter(now.toInstant())).isPresent()) {
                throw CommandFailure.usage("at", "--at is " + typed + "; it must not be in the future");
            }
            return time;
        } catch (DateTimeParseException e) {
            throw CommandFailure.usage("at", "--at is \"" + typed + "\"; there is no such date or time");
        } catch (DateTimeException e) {
            throw CommandFailure.usage("at", "--at is \"" + typed + "\"; " + e.getMessage());
        }
    }

    private static Duration ago(String typed) {
        try {
            Duration ago = Durations.parse(typed);
            if (!ago.isNegative()) {
                return ago;
            }
        } catch (TypeConversionException e) {
            // The message below names all forms.
        }
        throw CommandFailure.usage(
                "at",
                "--at is \"" + typed + "\"; it must be a time such as 02:10 or '2026-12-19 02:10', how long ago, such"
                        + " as 5m, or a log index");
    }

    private ExitCode show(PastHolders holders, String moment) {
        return switch (holders) {
            case PastHolders.Known it -> {
                print(json(it), text(it, moment));
                yield it.isAmbiguous() ? ExitCode.NO : ExitCode.YES;
            }
            case PastHolders.TooOld it -> {
                String times = it.firstTime()
                        .map(first -> "times from " + LocalTimes.text(first) + " on, and ")
                        .orElse("");
                throw failure(
                        "TOO_OLD",
                        "it is not known who held " + InvisibleCharacters.showName(name) + " " + moment
                                + ": the cluster stores " + times + "events from log index " + it.firstIndex() + " on");
            }
            case PastHolders.NotYet it -> throw failure("NOT_YET", "the log has not reached that moment yet");
        };
    }

    private static CommandFailure failure(String reason, String message) {
        return new CommandFailure(ExitCode.NO, reason, "at", message);
    }

    private String text(PastHolders.Known known, String moment) {
        if (known.holds().isEmpty()) {
            return InvisibleCharacters.showName(name) + "  nobody held it " + moment;
        }
        StringBuilder text = new StringBuilder(InvisibleCharacters.showName(name))
                .append("  ")
                .append(moment);
        if (known.isAmbiguous()) {
            text.append("\n  ambiguous: the nodes' clocks showed this time more than once, with different holders");
        }
        for (PastHold hold : known.holds()) {
            text.append("\n  held by ")
                    .append(LockText.namedParty(hold.owner(), hold.ownerDescription(), hold.isSession()));
            text.append(", token ").append(hold.token());
            text.append(LockText.from(hold.origin(), hold.ownerDescription()));
            text.append("\n    acquired ").append(EventText.time(hold.acquiredAt()));
            text.append(", log index ").append(hold.token() / TOKENS_PER_ENTRY);
            text.append(hold.ending().map(HistoryCommand::text).orElse("\n    holds it now"));
        }
        return text.toString();
    }

    private static String text(PastHolders.Ending ending) {
        String ago = ending.time().isPresent() ? " (" + Durations.text(ending.ago()) + " ago)" : "";
        return "\n    " + EventText.words(ending.how()) + " " + EventText.time(ending.time()) + ago + ", log index "
                + ending.logIndex();
    }

    private JsonObject json(PastHolders.Known known) {
        JsonObject json = new JsonObject().put("name", name).putIfPresent("time", known.time());
        if (known.isAmbiguous()) {
            json.put("ambiguous", true);
        }
        return json.put(
                "holds", known.holds().stream().map(HistoryCommand::json).toList());
    }

    private static JsonObject json(PastHold hold) {
        return new JsonObject()
                .put(hold.isSession() ? "session" : "owner", hold.owner())
                .put("ownerLabel", hold.ownerDescription())
                .putIfPresent("origin", hold.origin().map(LockJson::origin))
                .put("token", hold.token())
                .put("logIndex", hold.token() / TOKENS_PER_ENTRY)
                .putIfPresent("time", hold.acquiredAt())
                .putIfPresent(
                        "ended",
                        hold.ending()
                                .map(ending -> new JsonObject()
                                        .put("how", ending.how())
                                        .put("logIndex", ending.logIndex())
                                        .put("agoMs", ending.ago())
                                        .putIfPresent("time", ending.time())));
    }
}
