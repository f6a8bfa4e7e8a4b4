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
import io.holdfast.client.HoldfastException;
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
            "The holder learns of it at its next renewal, usually within a third of its TTL, and has the rest of the grace period to stop. Then the next client in the queue gets the lock. Only the fencing token stops a holder that keeps writing.",
            "An etcd or ZooKeeper client learns of it by the end of its lease or session. If that has other keys or nodes too, the command lists them and needs --end-session.",
            "A shorter --grace and --keep-session force the revocation: the next client can then start before the holder knows.",
            "Exit code: 0 revoked or shown, 1 nobody holds the lock with that token.",
            "",
            "Examples:",
            "  holdfast revoke orders/42",
            "  holdfast revoke orders/42 --if-token 1376256 --reason 'host replaced' --yes",
            "  holdfast revoke app/leader --if-token 1376256 --reason stuck --end-session"
        })
public final class RevokeCommand extends ClientCommand {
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
            description =
                    "How long the holder has to stop, up to 24h (default: its TTL, for ZooKeeper 1.5 times that, at least 30s).")
    private @Nullable Duration chosenGrace;

    @Option(names = "--reason", paramLabel = "TEXT", description = "Why: shown to the holder and in the history.")
    private @Nullable String reason;

    @Option(names = "--by", paramLabel = "TEXT", description = "Who revokes it, for people (default: user@host).")
    private @Nullable String by;

    @Option(
            names = "--end-session",
            description = "End the ZooKeeper session or the etcd lease of the holder even if it has other locks.")
    private boolean endsOtherKeys;

    @Option(
            names = "--keep-session",
            description = "Delete only the node or key. Most ZooKeeper and etcd programs do not notice that.")
    private boolean keepsSession;

    @Option(names = "--yes", description = "Revoke the lock; without it, only show the holder.")
    private boolean isConfirmed;

    /** What ends with the session of the holder; empty if no session ends. */
    private Optional<SessionKeys> sessionKeys = Optional.empty();

    @Override
    protected ExitCode run(HoldfastClient client) throws InterruptedException {
        if (endsOtherKeys && keepsSession) {
            throw CommandFailure.usage("keep-session", "--end-session and --keep-session exclude each other");
        }
        name = NameConverter.existing(client, name);
        if (token == null || reason == null) {
            throw MissingHold.failure(client, name, spec, "revoke", this::missing);
        }
        Optional<Holder> holder = holderOf(client, token);
        boolean endsSession = endsOtherKeys
                || (!keepsSession && holder.filter(RevokeCommand::hasSession).isPresent());
        if (endsSession) {
            sessionKeys = Optional.of(readSessionKeys(client, token));
        }
        if (!isConfirmed) {
            return show(token, holder, client);
        }
        if (needsEndSession()) {
            throw CommandFailure.usage(
                    "end-session",
                    "nothing was changed; the holder learns of a revocation only by the end of its session or lease,"
                            + " which has these nodes or keys:" + list(sessionKeys.orElseThrow())
                            + "\nAdd --end-session to end them all");
        }
        Duration grace = chosenGrace != null
                ? chosenGrace
                : holder.map(it -> defaultGrace(it).orElseThrow(() -> needsGrace(it)))
                        .orElse(USUAL_GRACE);
        holder.flatMap(it -> warning(it, grace, keepsSession)).ifPresent(Printer::note);
        String revoker = by == null ? LeaseOptions.userAtHost() : by;
        Revocation result = endsSession
                ? client.holds().revokeWithSession(name, token, grace, reason, revoker)
                : keepsSession
                        ? client.holds().revokeKeepingSession(name, token, grace, reason, revoker)
                        : client.holds().revoke(name, token, grace, reason, revoker);
        return switch (result) {
            case Revocation.Revoking it -> {
                Duration left = it.holder().notice().map(Notice::remaining).orElse(Duration.ZERO);
                String label = it.holder().ownerLabel();
                boolean cannotRenew = label.equals(REDIS_LABEL) || (endsSession && label.equals(ETCD_LABEL));
                if (cannotRenew
                        && it.holder().canExpire()
                        && it.holder().remaining().compareTo(left) < 0) {
                    left = it.holder().remaining();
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

    /** {@return whether no renewal of a holder shows a notice, so that only the end of its session tells it} */
    private static boolean hasSession(Holder holder) {
        return holder.ownerLabel().equals(ETCD_LABEL) || holder.ownerLabel().equals(ZOOKEEPER_LABEL);
    }

    private SessionKeys readSessionKeys(HoldfastClient client, long ifToken) throws InterruptedException {
        try {
            return client.inspect().sessionKeys(name, ifToken);
        } catch (HoldfastException.Denied e) {
            Printer.note(
                    "ending the session or lease of the holder needs the permissions read and revoke for all locks");
            throw e;
        }
    }

    private boolean needsEndSession() {
        return !endsOtherKeys && sessionKeys.filter(it -> it.count() > 1).isPresent();
    }

    /**
     * {@return how long a holder can rely on its lock after the revocation} That is its whole TTL, because it can renew
     * just before. A ZooKeeper client gives up its session only after 4/3 of the timeout.
     */
    private static Duration reliance(Holder holder) {
        return holder.ownerLabel().equals(ZOOKEEPER_LABEL)
                ? holder.ttl().plus(holder.ttl().dividedBy(2))
                : holder.ttl();
    }

    /** {@return a grace period that lasts as long as the holder relies on its lock; empty if none is that long} */
    static Optional<Duration> defaultGrace(Holder holder) {
        Duration needed = reliance(holder);
        return !holder.canExpire() || needed.compareTo(LONGEST_GRACE) > 0
                ? Optional.empty()
                : Optional.of(needed.compareTo(USUAL_GRACE) < 0 ? USUAL_GRACE : needed);
    }

    private static CommandFailure needsGrace(Holder holder) {
        return CommandFailure.usage("grace", "nothing was changed; " + whyGraceIsNeeded(holder));
    }

    private static String whyGraceIsNeeded(Holder holder) {
        return "the holder has " + (holder.canExpire() ? "a TTL of " + Durations.text(holder.ttl()) : "no TTL")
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
        return "its session or lease " + (isConfirmed ? "ends" : "would end") + " too, with these nodes or keys:"
                + list(keys);
    }

    private static String list(SessionKeys keys) {
        StringBuilder text = new StringBuilder();
        keys.first().forEach(key -> text.append("\n  ").append(InvisibleCharacters.escape(key)));
        int more = keys.count() - keys.first().size();
        return text + (more > 0 ? "\n  and " + more + " more" : "");
    }

    /** {@return what the operator accepts by forcing a revocation; empty if the holder learns of it in time} */
    static Optional<String> warning(Holder holder, Duration grace, boolean keepsSession) {
        if (keepsSession && hasSession(holder)) {
            return Optional.of(
                    "the holder keeps its session or lease, so it notices this only if it watches its node or"
                            + " key; otherwise only the fencing token stops it");
        }
        if (!holder.canExpire()) {
            return Optional.of("the holder has no lease to renew and is not told; only the fencing token stops it");
        }
        Duration needed = reliance(holder);
        return grace.compareTo(needed) >= 0
                ? Optional.empty()
                : Optional.of("the holder may continue until its next renewal: usually within "
                        + Durations.text(holder.ttl().dividedBy(3)) + ", and for up to " + Durations.text(needed)
                        + " if it does not renew; the next client can get the lock before that");
    }

    /** {@return the arguments that the user has still to add, for a holder} */
    private List<String> missing(Holder holder) {
        List<String> arguments = new ArrayList<>();
        if (token == null) {
            arguments.addAll(List.of("--if-token", Long.toString(holder.token())));
        }
        if (reason == null) {
            arguments.addAll(List.of("--reason", "WHY"));
        }
        if (!isConfirmed && !endsOtherKeys) { // the user should first see what else ends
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
                + grace.map(it -> "add " + (needsEndSession() ? "--end-session " : "")
                                + "--yes to revoke it, with a grace of " + Durations.text(it))
                        .orElseGet(() -> whyGraceIsNeeded(holder)));
        grace.flatMap(it -> warning(holder, it, keepsSession)).ifPresent(Printer::note);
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
