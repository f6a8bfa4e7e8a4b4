package io.holdfast.cli.doctor;

import io.holdfast.cli.output.Durations;
import io.holdfast.cli.output.LockText;
import io.holdfast.cli.output.ShellWords;
import io.holdfast.cli.output.WaitCycle;
import io.holdfast.client.Holder;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.LockInfo;
import io.holdfast.client.WaitEdge;
import io.holdfast.client.WaitGraph;
import io.holdfast.client.Waiter;
import io.holdfast.protocol.InvisibleCharacters;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Finds a deadlock, or else the locks that others wait for, that may hang, or that are from a backup. */
final class LockCheck {
    private static final int SHOWN = 3;

    /** Each lock that is checked costs a request. */
    private static final int MAX_CHECKED = 100;

    private static final Duration LONG_HOLD = Duration.ofHours(1);
    private static final Set<String> OTHER_PROTOCOLS = Set.of("Redis client", "etcd client", "ZooKeeper client");

    private final HoldfastClient client;
    private final String options;

    LockCheck(HoldfastClient client, String options) {
        this.client = client;
        this.options = options;
    }

    Finding check() throws InterruptedException {
        try {
            WaitGraph graph = client.inspect().waits();
            Optional<WaitCycle> cycle = WaitCycle.of(graph);
            if (cycle.isPresent()) {
                return deadlock(cycle.get());
            }
            if (!graph.hasAllDeadlocks()) {
                String top = ShellWords.program() + " top" + options;
                return new Finding("locks", Finding.State.UNKNOWN, List.of(WaitCycle.UNKNOWN), List.of(top));
            }
            List<String> names =
                    graph.edges().stream().map(WaitEdge::name).distinct().toList();
            List<LockInfo> blocked = new ArrayList<>();
            for (String name : names.subList(0, Math.min(MAX_CHECKED, names.size()))) {
                client.get(name, false)
                        .filter(lock -> !lock.holders().isEmpty() && lock.waiterCount() > 0)
                        .ifPresent(blocked::add);
            }
            int waitedFor = names.size()
                    - (int) blocked.stream().filter(LockCheck::isElection).count();
            blocked.removeIf(LockCheck::isElection);
            blocked.sort(
                    Comparator.comparing((LockInfo lock) -> oldest(lock).held()).reversed());
            return withOldHolds(
                    finding(blocked, waitedFor, graph.isCut() || names.size() > MAX_CHECKED),
                    client.inspect().longestHeld(MAX_CHECKED),
                    options);
        } catch (HoldfastException e) {
            return Finding.unknown("locks", "they could not be read: " + e.getMessage());
        }
    }

    /** The candidates of an election are meant to wait as long as its leader lives. */
    static boolean isElection(LockInfo lock) {
        return !oldest(lock).terms().value().isEmpty() && !oldest(lock).isFromBackup();
    }

    private Finding finding(List<LockInfo> blocked, int locks, boolean isCut) {
        if (locks == 0 && !isCut) {
            return Finding.ok("locks", "no client waits for another one");
        }
        List<String> messages = new ArrayList<>();
        List<String> next = new ArrayList<>();
        for (LockInfo lock : blocked.subList(0, Math.min(SHOWN, blocked.size()))) {
            messages.add(describe(lock));
            next.add(get(lock.name(), options));
        }
        if (locks > messages.size() || isCut) {
            messages.add("clients wait for " + locks + (isCut ? " or more" : "") + (locks == 1 ? " lock" : " locks")
                    + " in all");
            next.add(ShellWords.program() + " waits" + options);
        }
        return new Finding("locks", Finding.State.NOTE, messages, next);
    }

    /** Adds the oldest holds that are suspect even if no client waits, as behind a hung cron job. */
    static Finding withOldHolds(Finding waits, List<LockInfo> oldestFirst, String options) {
        List<Holder> suspects = oldestFirst.stream()
                .filter(lock -> !lock.holders().isEmpty() && !waits.next().contains(get(lock.name(), options)))
                .map(LockCheck::oldest)
                .filter(holder -> holder.isFromBackup() || mayHang(holder))
                .limit(SHOWN)
                .toList();
        if (suspects.isEmpty()) {
            return waits;
        }
        List<String> messages = new ArrayList<>(waits.state() == Finding.State.OK ? List.of() : waits.messages());
        List<String> next = new ArrayList<>(waits.next());
        for (Holder holder : suspects) {
            messages.add(InvisibleCharacters.showName(holder.name()) + " is locked by " + LockText.holding(holder));
            next.add(get(holder.name(), options));
        }
        return new Finding("locks", Finding.State.NOTE, messages, next);
    }

    /** Leaders, holds within their TTL, and the keys of other protocols are often meant to last long. */
    private static boolean mayHang(Holder holder) {
        return holder.held().compareTo(LONG_HOLD) > 0
                && holder.held().compareTo(holder.ttl()) > 0
                && holder.terms().value().isEmpty()
                && !OTHER_PROTOCOLS.contains(holder.ownerLabel());
    }

    private static Holder oldest(LockInfo lock) {
        return lock.holders().get(0);
    }

    private static String describe(LockInfo lock) {
        Holder holder = oldest(lock);
        String owner = holder.ownerDescription().isEmpty() ? holder.owner() : holder.ownerDescription();
        Duration longest = lock.waiters().stream()
                .map(Waiter::waited)
                .max(Duration::compareTo)
                .orElse(Duration.ZERO);
        String waiting = lock.waiterCount() == 1
                ? "1 client has waited for " + Durations.text(longest)
                : lock.waiterCount() + " clients wait, the first for " + Durations.text(longest);
        return InvisibleCharacters.showName(lock.name()) + " is held by "
                + InvisibleCharacters.escape(owner) + " for "
                + Durations.text(holder.held()) + "; " + waiting + LockText.at("; the holder is at ", holder.origin());
    }

    private Finding deadlock(WaitCycle cycle) {
        return new Finding(
                "locks",
                cycle.isProbable() ? Finding.State.NOTE : Finding.State.PROBLEM,
                cycle.lines(),
                cycle.edges().stream()
                        .map(edge -> get(edge.name(), options))
                        .distinct()
                        .toList());
    }

    /** {@return a command that changes nothing: only a person can tell whether a holder is stuck or at work} */
    private static String get(String name, String options) {
        return ShellWords.program() + " get " + ShellWords.quoted(name) + options;
    }
}
