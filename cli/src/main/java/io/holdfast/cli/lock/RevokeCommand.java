package io.holdfast.cli.lock;

import io.holdfast.cli.options.ClientCommand;
import io.holdfast.cli.options.LeaseOptions;
import io.holdfast.cli.options.NameConverter;
import io.holdfast.cli.options.TokenConverter;
import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.output.Durations;
import io.holdfast.cli.output.ExitCode;
import io.holdfast.cli.output.JsonObject;
import io.holdfast.cli.output.LockJson;
import io.holdfast.cli.output.LockText;
import io.holdfast.cli.output.Printer;
import io.holdfast.client.Holder;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.LockInfo;
import io.holdfast.client.Notice;
import io.holdfast.client.Revocation;
import io.holdfast.client.SessionKeys;
import io.holdfast.client.TokenCheck;
import io.holdfast.core.model.Bounds;
import io.holdfast.protocol.InvisibleCharacters;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code holdfast revoke}. */
@Command(
        name = "revoke",
        description = "Takes a lock from its holder, with notice.",
        footer = {
            "",
            "With NAME alone, shows who holds the lock and how to revoke it. Without --yes, nothing is changed.",
            "The holder sees the notice and its reason at its next renewal, usually within a third of its TTL, and has the rest of --grace to stop. Then the next client in the queue gets the lock. Only the fencing token stops a holder that writes on.",
            "Most ZooKeeper and etcd programs watch only their session or lease, and do not notice this. With --end-session, the session or lease ends too, with all its nodes or keys, at the latest after --grace. Run the command without --yes to see them.",
            "Exit code: 0 revoked or shown, 1 nobody holds the lock with that token.",
            "",
            "Examples:",
            "  holdfast revoke orders/42",
            "  holdfast revoke orders/42 --if-token 1376256 --reason 'host replaced' --yes",
            "  holdfast revoke app/leader --if-token 1376256 --reason stuck --end-session"
        })
public final class RevokeCommand extends ClientCommand {
    private static final Duration LONGEST_LEASE = Duration.ofNanos(Bounds.MAX_TTL_NANOS);
    private static final Duration USUAL_GRACE = Duration.ofSeconds(30);
    private static final Duration LONGEST_GRACE = Duration.ofNanos(Bounds.MAX_GRACE_NANOS);
    private static final String REDIS_LABEL = "Redis client";
    private static final String ETCD_LABEL = "etcd client";
    private static final String ZOOKEEPER_LABEL = "ZooKeeper client";

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Parameters(index = "0", paramLabel = "NAME", converter = NameConverter.class, description = "The lock.")
    private String name = "";

    @Option(
            names = "--if-token",
            paramLabel = "T",
            converter = TokenConverter.class,
            description = "The token of the hold to end; a newer hold is not touched.")
    private @Nullable Long token;

    @Option(
            names = "--grace",
            paramLabel = "DURATION",
            converter = Durations.Converter.class,
            description = "How long the holder has to stop, up to 24h (default: its TTL, at least 30s).")
    private @Nullable Duration chosenGrace;

    @Option(names = "--reason", paramLabel = "TEXT", description = "Why: shown to the holder and in the history.")
    private @Nullable String reason;

    @Option(names = "--by", paramLabel = "TEXT", description = "Who revokes it, for people (default: user@host).")
    private @Nullable String by;

    @Option(
            names = "--end-session",
            description = "Also end the ZooKeeper session or the etcd lease of the holder, with all its locks.")
    private boolean endsSession;

    @Option(names = "--yes", description = "Revoke the lock; without it, only show the holder.")
    private boolean isConfirmed;

    /** What ends with the session of the holder; empty without --end-session. */
    private Optional<SessionKeys> sessionKeys = Optional.empty();

    @Override
    protected ExitCode run(HoldfastClient client) throws InterruptedException {
        name = NameConverter.existing(client, name);
        if (token == null || reason == null) {
            throw MissingHold.failure(client, name, spec, "revoke", this::missing);
        }
        if (endsSession) {
            sessionKeys = Optional.of(client.inspect().sessionKeys(name, token));
        }
        Optional<Holder> holder = holderOf(client, token);
        if (!isConfirmed) {
            return show(token, holder, client);
        }
        Duration grace = chosenGrace != null
                ? chosenGrace
                : holder.map(it -> defaultGrace(it).orElseThrow(() -> needsGrace(it)))
                        .orElse(USUAL_GRACE);
        holder.ifPresent(it -> noteNextRenewal(it, grace));
        String revoker = by == null ? LeaseOptions.userAtHost() : by;
        Revocation result = endsSession
                ? client.holds().revokeWithSession(name, token, grace, reason, revoker)
                : client.holds().revoke(name, token, grace, reason, revoker);
        return switch (result) {
            case Revocation.Revoking it -> {
                Duration left = it.holder().notice().map(Notice::remaining).orElse(Duration.ZERO);
                if (endsSession && it.holder().ownerLabel().equals(ZOOKEEPER_LABEL)) {
                    left = it.holder().remaining(); // the session ends with the grace period or its TTL
                }
                yield print(
                        json(token, "REVOKING").put("holder", LockJson.holder(it.holder())),
                        InvisibleCharacters.showName(name) + " is revoked; " + LockText.name(it.holder()) + " has "
                                + Durations.text(left) + " to stop" + sessionText());
            }
            case Revocation.Revoked it ->
                print(json(token, "REVOKED"), InvisibleCharacters.showName(name) + " is revoked" + sessionText());

            case Revocation.NotHeld no -> throw notHeld(token, no.holder());
        };
    }

    /** A lock lists only its first holders; a check of the token finds the others. */
    private Optional<Holder> holderOf(HoldfastClient client, long ifToken) throws InterruptedException {
        Optional<Holder> listed =
                holders(client).stream().filter(it -> it.token() == ifToken).findFirst();
        return listed.isEmpty() && client.check(name, ifToken) instanceof TokenCheck.Current current
                ? Optional.of(current.holder())
                : listed;
    }

    private List<Holder> holders(HoldfastClient client) throws InterruptedException {
        return client.get(name, false).map(LockInfo::holders).orElse(List.of());
    }

    /**
     * Returns a grace period that does not end before the deadline of the holder. That needs the whole TTL, because the
     * holder can renew just before the revocation.
     *
     * @return empty if the TTL is longer than any grace period
     */
    static Optional<Duration> defaultGrace(Holder holder) {
        boolean isTooLong = holder.ttl().compareTo(LONGEST_GRACE) > 0 || !holder.canExpire();
        boolean isNeverTold = holder.ownerLabel().equals(ETCD_LABEL)
                || holder.ownerLabel().equals(ZOOKEEPER_LABEL)
                || (holder.ownerLabel().equals(REDIS_LABEL) && isTooLong);
        if (isNeverTold || holder.ttl().compareTo(USUAL_GRACE) < 0) {
            return Optional.of(USUAL_GRACE);
        }
        return isTooLong ? Optional.empty() : Optional.of(holder.ttl());
    }

    private static CommandFailure needsGrace(Holder holder) {
        return CommandFailure.usage("grace", "nothing was changed; " + whyGraceIsNeeded(holder));
    }

    private static String whyGraceIsNeeded(Holder holder) {
        return "the holder has a TTL of " + Durations.text(holder.ttl())
                + ", and may not learn of the revocation within"
                + " the longest grace period, 24h. Stop its process, or accept that by adding --grace";
    }

    private String sessionText() {
        return sessionKeys.map(keys -> "\n" + describe(keys)).orElse("");
    }

    private String describe(SessionKeys keys) {
        if (keys.count() == 0) {
            return "the holder has no ZooKeeper session or etcd lease, so --end-session ends nothing else";
        }
        StringBuilder text = new StringBuilder(
                "its session or lease " + (isConfirmed ? "ends" : "would end") + " too, with these nodes or keys:");
        keys.first().forEach(key -> text.append("\n  ").append(InvisibleCharacters.escape(key)));
        int more = keys.count() - keys.first().size();
        return text + (more > 0 ? "\n  and " + more + " more" : "");
    }

    private void noteNextRenewal(Holder holder, Duration left) {
        boolean hasChosenGrace = chosenGrace != null;
        Optional<String> text =
                endsSession ? sessionWarning(holder, left, hasChosenGrace) : warning(holder, left, hasChosenGrace);
        text.ifPresent(Printer::note);
    }

    /**
     * Says how long the holder can continue without knowing of the revocation, unless the user has allowed for that.
     */
    static Optional<String> warning(Holder holder, Duration left, boolean hasChosenGrace) {
        if (holder.ownerLabel().equals(ETCD_LABEL)) {
            return Optional.of("an etcd client is not told, because it loses its key and keeps its lease;"
                    + " only the fencing token stops it. To end the lease too, use --end-session");
        }
        if (holder.ownerLabel().equals(ZOOKEEPER_LABEL)) {
            return Optional.of(
                    "a ZooKeeper client loses its node and keeps its session, so only a revocable Curator lock"
                            + " notices this; the fencing token stops all others. To end the session too, use --end-session");
        }
        if (holder.ownerLabel().equals(REDIS_LABEL) && holder.canExpire()) {
            return Optional.of("a Redis client is not told before its key is gone; only the fencing token stops it");
        }
        return renewalWarning(holder, left, hasChosenGrace);
    }

    private static Optional<String> sessionWarning(Holder holder, Duration left, boolean hasChosenGrace) {
        if (holder.ownerLabel().equals(ZOOKEEPER_LABEL)) {
            return Optional.of(
                    "a ZooKeeper client is disconnected at once; unless it stops at SUSPENDED, it can work beside its successor until it reconnects");
        }
        return holder.ownerLabel().equals(ETCD_LABEL)
                ? Optional.of(
                        "an etcd client learns of this at its first renewal after the grace period; until then it can work beside its successor")
                : renewalWarning(holder, left, hasChosenGrace);
    }

    private static Optional<String> renewalWarning(Holder holder, Duration left, boolean hasChosenGrace) {
        boolean isTooShort = left.compareTo(holder.remaining()) < 0;
        if (!isTooShort && hasChosenGrace) {
            return Optional.empty();
        }
        // Only a key of a client of another protocol can be without a lease.
        if (holder.remaining().compareTo(LONGEST_LEASE) > 0) {
            return Optional.of("the holder has no lease to renew and is not told; only the fencing token stops it");
        }
        Duration interval = holder.ttl().dividedBy(3);
        return Optional.of("the holder may continue until its next renewal: usually within "
                + Durations.text(interval.compareTo(holder.remaining()) < 0 ? interval : holder.remaining())
                + ", and for " + Durations.text(holder.remaining()) + " if it does not renew"
                + (isTooShort ? "; the next client can get the lock before that" : ""));
    }

    /** {@return the arguments that the user has still to add, for a holder with that token} */
    private List<String> missing(String holderToken) {
        List<String> arguments = new ArrayList<>();
        if (token == null) {
            arguments.addAll(List.of("--if-token", holderToken));
        }
        if (reason == null) {
            arguments.addAll(List.of("--reason", "WHY"));
        }
        if (!isConfirmed && !endsSession) { // the user should first see what else ends
            arguments.add("--yes");
        }
        return arguments;
    }

    private ExitCode show(long ifToken, Optional<Holder> found, HoldfastClient client) throws InterruptedException {
        if (found.isEmpty()) {
            throw notHeld(ifToken, holders(client).stream().findFirst());
        }
        Holder holder = found.get();
        ExitCode shown = print(
                json(ifToken, "DRY_RUN").put("holder", LockJson.holder(holder)),
                InvisibleCharacters.showName(name) + " is locked by " + LockText.holding(holder) + sessionText());
        Optional<Duration> grace = Optional.ofNullable(chosenGrace).or(() -> defaultGrace(holder));
        Printer.note("nothing was changed; "
                + grace.map(it -> "add --yes to revoke it, with a grace of " + Durations.text(it))
                        .orElseGet(() -> whyGraceIsNeeded(holder)));
        grace.ifPresent(it -> noteNextRenewal(holder, it));
        return shown;
    }

    private CommandFailure notHeld(long ifToken, Optional<Holder> holder) {
        return CommandFailure.no(
                "NOT_HELD",
                InvisibleCharacters.showName(name) + " is not held with token " + ifToken + "; "
                        + holder.map(it -> "it is locked by " + LockText.holding(it))
                                .orElse("nobody holds it"));
    }

    private JsonObject json(long ifToken, String state) {
        return new JsonObject()
                .put("name", name)
                .put("token", ifToken)
                .put("state", state)
                .putIfPresent(
                        "session",
                        sessionKeys.map(
                                it -> new JsonObject().put("keys", it.first()).put("keyCount", it.count())));
    }
}
