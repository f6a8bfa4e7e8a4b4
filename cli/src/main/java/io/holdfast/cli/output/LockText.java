package io.holdfast.cli.output;

import io.holdfast.client.Acquisition;
import io.holdfast.client.Clients;
import io.holdfast.client.Grant;
import io.holdfast.client.Holder;
import io.holdfast.client.LockInfo;
import io.holdfast.client.Mode;
import io.holdfast.client.Notice;
import io.holdfast.client.Origin;
import io.holdfast.client.Owner;
import io.holdfast.client.Renewal;
import io.holdfast.client.WaitEdge;
import io.holdfast.client.Waiter;
import io.holdfast.protocol.InvisibleCharacters;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Describes locks, holders and waiting clients for people. */
public final class LockText {
    /** The heads of a table of locks. */
    public static final List<String> HEADS =
            List.of("NAME", "MODE", "TOKEN", "LOG INDEX", "HELD", "REMAINING", "WAITING", "HOLDER");

    private static final String FROM_BACKUP =
            "a hold from a backup blocks other clients until it ends, but its token is not current";

    private LockText() {}

    /** Describes a lock that this command has acquired or renewed. */
    public static String grant(Grant grant) {
        String text = InvisibleCharacters.showName(grant.name())
                + grantFacts(grant)
                + (grant.ttl().toMinutes() < 10 ? "" : " (1% less, for clocks that run at different rates)");
        return grant.terms().mode() instanceof Mode.Exclusive
                ? text
                : text + "\n  mode       " + mode(grant.terms().mode());
    }

    /** The token, the owner and the lease of a grant, one a line. */
    public static String grantFacts(Grant grant) {
        return "\n  token      " + grant.token()
                + (grant.owner() instanceof Owner.Session ? "\n  session    " : "\n  owner      ")
                + ownerId(grant.owner())
                + "\n  remaining  " + Durations.text(grant.remaining()) + " of " + Durations.text(grant.ttl());
    }

    /** {@return the id of an owner or session} */
    public static String ownerId(Owner owner) {
        return owner instanceof Owner.Session session ? session.id() : ((Owner.OneShot) owner).id();
    }

    /** A table with one row for each connection. */
    public static String connections(List<Clients.Connection> connections) {
        return TextTable.of(
                List.of("NODE", "PROTOCOL", "ADDRESS", "PRINCIPAL", "AGE", "HOLDS", "WAITS", "REQ/S", "NAME"),
                connections.stream()
                        .map(it -> Stream.of(
                                        it.node(),
                                        it.origin().protocol(),
                                        it.origin().address(),
                                        it.origin().principal(),
                                        Durations.text(it.age()),
                                        Integer.toString(it.holds()),
                                        Integer.toString(it.waits()),
                                        Integer.toString(it.requestsPerSecond()),
                                        it.origin().name())
                                .map(InvisibleCharacters::escape)
                                .toList())
                        .toList());
    }

    /** {@return a row for each holder, with the columns of {@link #HEADS}} */
    public static List<List<String>> rows(List<LockInfo> locks) {
        return locks.stream().flatMap(LockText::rows).toList();
    }

    private static Stream<List<String>> rows(LockInfo lock) {
        String name = InvisibleCharacters.showName(lock.name());
        String waiting = Integer.toString(lock.waiterCount());
        if (lock.holders().isEmpty()) {
            return Stream.of(List.of(name, "none", "", "", "", "", waiting, ""));
        }
        return lock.holders().stream()
                .map(holder -> List.of(
                        name,
                        mode(holder.terms().mode()),
                        Long.toString(holder.token()),
                        Long.toString(holder.logIndex()),
                        Durations.text(holder.held()),
                        holder.canExpire() ? Durations.text(holder.remaining()) : "no expiry",
                        waiting,
                        name(holder) + (holder.isFromBackup() ? " (from a backup)" : "")));
    }

    /** Describes a lock with its holders and its queue. */
    public static String details(LockInfo lock) {
        StringBuilder text = new StringBuilder(InvisibleCharacters.showName(lock.name()))
                .append("  ")
                .append(lock.mode());
        if (lock.capacity() > 0) {
            text.append("  ").append(lock.permitsOut()).append(" of ").append(lock.capacity());
            text.append(" permits are taken");
        }
        for (Holder holder : lock.holders()) {
            text.append("\n  locked by ").append(holding(holder));
            text.append(", log index ").append(holder.logIndex());
            text.append(holder.terms().mode() instanceof Mode.Permits some ? ", " + mode(some) : "");
            text.append(from(holder.origin(), holder.ownerDescription()));
            text.append(holder.isFromBackup() ? "\n    " + FROM_BACKUP : "");
            String value = holder.terms().value();
            text.append(value.isEmpty() ? "" : "\n    value " + quoted(value));
            holder.notice()
                    .ifPresent(notice -> text.append("\n  revoked")
                            .append(notice.by().isEmpty() ? "" : " by " + InvisibleCharacters.escape(notice.by()))
                            .append(", ends in ")
                            .append(Durations.text(notice.remaining()))
                            .append(": ")
                            .append(InvisibleCharacters.escape(notice.reason())));
        }
        if (lock.holderCount() > lock.holders().size()) {
            text.append("\n  … ").append(lock.holderCount()).append(" holders in all");
        }
        if (!lock.delayRemaining().isZero()) {
            text.append("\n  reserved for ").append(Durations.text(lock.delayRemaining()));
            text.append(": its last holder expired and had set a lock-delay");
        }
        text.append(queue(lock.waiters()));
        if (lock.waiterCount() > lock.waiters().size()) {
            text.append("\n  … ")
                    .append(lock.waiterCount())
                    .append(lock.waiterCount() == 1 ? " waiting client" : " waiting clients in all");
        }
        return text.toString();
    }

    /** Waiting clients with their places, one a line. */
    public static String queue(List<Waiter> waiters) {
        StringBuilder text = new StringBuilder();
        int place = 1;
        for (Waiter waiter : waiters) {
            text.append("\n  waiting ").append(place++).append(": ").append(waiting(waiter));
            text.append(from(waiter.origin(), waiter.ownerDescription()));
        }
        return text.toString();
    }

    /** {@return a further line with the origin of a holder or waiter; empty if that is unknown} */
    public static String from(Optional<Origin> origin, String label) {
        return origin.map(it -> "\n    from " + origin(it, label)).orElse("");
    }

    /** Address, protocol, principal, and the name unless the label has said it already. */
    public static String origin(Origin origin, String label) {
        return InvisibleCharacters.escape(origin.address() + " over " + origin.protocol()
                + (origin.principal().isEmpty() ? "" : ", principal " + origin.principal())
                + (origin.name().isEmpty() || origin.name().equals(label) ? "" : ", named " + quoted(origin.name())));
    }

    /** A waiting client, and how long it has waited. */
    public static String waiting(Waiter waiter) {
        Mode mode = waiter.terms().mode();
        return party(waiter.owner(), waiter.ownerDescription(), waiter.isSession()) + " for "
                + Durations.text(waiter.waited()) + (mode instanceof Mode.Exclusive ? "" : ", " + mode(mode));
    }

    /** The holder of a lock, how long it has held the lock, and when its lease expires. */
    public static String holding(Holder holder) {
        return name(holder) + " (held for " + Durations.text(holder.held())
                + (holder.canExpire() ? ", expires in " + Durations.text(holder.remaining()) : ", does not expire")
                + ", token " + holder.token() + (holder.isFromBackup() ? ", from a backup)" : ")");
    }

    /** The id and the label of a holder. */
    public static String name(Holder holder) {
        return party(holder.owner(), holder.ownerDescription(), holder.isSession());
    }

    /** The id of an owner or session, and its label. */
    public static String party(String owner, String label, boolean isSession) {
        return (isSession ? "session " : "")
                + InvisibleCharacters.showName(owner)
                + (label.isEmpty() ? "" : " [" + InvisibleCharacters.escape(label) + "]");
    }

    /** The same, with the word "owner" before the id of an owner. */
    public static String namedParty(String owner, String label, boolean isSession) {
        return (isSession ? "" : "owner ") + party(owner, label, isSession);
    }

    /** Which client waits for which other one. */
    public static String edge(WaitEdge edge) {
        return party(edge.waiter(), edge.waiterDescription(), edge.waiterIsSession())
                + " waits for "
                + InvisibleCharacters.showName(edge.name())
                + (edge.isHolder() ? ", held by " : ", behind ")
                + party(edge.blocker(), edge.blockerDescription(), edge.blockerIsSession())
                + at("; the first is at ", edge.waiterOrigin()) + at("; the second is at ", edge.blockerOrigin());
    }

    /** {@return a text and the address of an origin; empty if that is unknown} */
    public static String at(String text, Optional<Origin> origin) {
        return origin.map(it -> text + InvisibleCharacters.escape(it.address())).orElse("");
    }

    /** How a lock is held. */
    public static String mode(Mode mode) {
        return switch (mode) {
            case Mode.Exclusive it -> "exclusive";
            case Mode.Shared it -> "shared";
            case Mode.Permits it -> it.permits() + " of " + it.capacity() + " permits";
        };
    }

    /** Text of another user in quotes, with an escape for each character that could disturb a terminal. */
    public static String quoted(String text) {
        StringBuilder shown = new StringBuilder("\"");
        text.codePoints().forEach(c -> {
            boolean isPlain = Character.isLetterOrDigit(c) || (c >= ' ' && c < 0x7f);
            shown.append(isPlain ? Character.toString(c) : String.format(Locale.ROOT, "\\u%04x", c));
        });
        return shown.append('"').toString();
    }

    /** {@return the failure of a command that needs a lock which its owner does not hold} */
    public static CommandFailure notHeld(String name, Optional<Holder> holder) {
        return CommandFailure.no(
                "NOT_HELD",
                InvisibleCharacters.showName(name)
                        + holder.map(it -> " is not held by this owner, or not with this token; it is locked by "
                                        + holding(it))
                                .orElse(" is not held: its lease has expired, or it was released"));
    }

    /** {@return why a renewal was refused although its owner has the lock; empty if the owner does not have it} */
    public static Optional<String> heldSinceBackup(
            String name, String ownerId, OptionalLong token, Renewal.NotHeld refusal) {
        return refusal.holder()
                .filter(it -> it.owner().equals(ownerId) && token.orElse(it.token()) == it.token())
                .map(it -> InvisibleCharacters.showName(name) + " cannot be renewed, although it is still locked by "
                        + holding(it)
                        + ". This happens after a restore of the cluster. Release the lock, and acquire it again");
    }

    /** {@return the failure of a command that did not obtain a lock} */
    public static CommandFailure notGranted(String name, Acquisition.NotGranted no) {
        return CommandFailure.no(no.reason().name(), whyNotGranted(name, no));
    }

    /** Why a lock was not obtained, and who holds it. */
    public static String whyNotGranted(String lock, Acquisition.NotGranted no) {
        String name = InvisibleCharacters.showName(lock);
        String holder =
                no.holder().map(it -> "; it is locked by " + holding(it)).orElse("");
        return switch (no.reason()) {
            case HELD -> held(name, no.holder());
            case OWNER_BUSY ->
                name + ": this owner already holds it or waits for it" + holder
                        + "; use another --owner, or 'acquire --or-renew' to keep that lock";
            case OTHER_MODE ->
                name + ": this session holds or waits for it in another mode; 'holdfast convert' changes the mode";
            case OTHER_KIND ->
                InvisibleCharacters.showName(no.name())
                        + (no.capacity() == 0
                                ? " is a lock, not a semaphore"
                                : " is a semaphore of " + no.capacity() + " permits")
                        + ", as long as a client holds it or waits for it";
            case PART_OF_SET ->
                InvisibleCharacters.showName(no.name())
                        + " is held or waited for by this session alone, or in another set of locks";
            case TIMED_OUT -> name + " was not obtained in time" + (holder.isEmpty() ? "; it is free now" : holder);
            case EXPIRED -> name + " was not obtained: the lease expired" + holder;
            case RELEASED -> name + ": this request was granted earlier, and the lock has been released since" + holder;
            case DEADLOCK ->
                name + ": waiting for it would be a deadlock"
                        + (no.cycle().isEmpty() ? "" : ": ")
                        + no.cycle().stream().map(LockText::edge).collect(Collectors.joining("; "));
            case CONVERTED ->
                name + ": this request was granted earlier; the lock is held in another mode with a new token" + holder;
            case HANDED_OFF ->
                name + ": this request was granted earlier, and the lock was passed on to another owner" + holder;
            case REVOKED -> name + ": this request was granted earlier, and the lock has been revoked since" + holder;
            case GAVE_UP -> name + ": this request was given up" + holder;
        };
    }

    private static String held(String name, Optional<Holder> holder) {
        if (holder.isEmpty()) {
            return name + " is reserved: a lock-delay has not ended, or a set of locks is first in the queue";
        }
        return holder.get().terms().mode() instanceof Mode.Permits some
                ? name + " has too few free permits; " + mode(some) + " are held by " + holding(holder.get())
                : name + " is locked by " + holding(holder.get());
    }

    /** {@return who revokes a lock and why, for its holder} */
    public static String revocation(Notice notice) {
        return InvisibleCharacters.escape(
                "revoked" + (notice.by().isEmpty() ? "" : " by " + notice.by()) + ": " + notice.reason());
    }
}
