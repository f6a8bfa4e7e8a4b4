package io.holdfast.cli.inspect;

import io.holdfast.cli.cluster.ClusterCommand;
import io.holdfast.cli.doctor.ClusterProblems;
import io.holdfast.cli.output.Durations;
import io.holdfast.cli.output.JsonObject;
import io.holdfast.cli.output.LockJson;
import io.holdfast.cli.output.TextTable;
import io.holdfast.cli.output.WaitCycle;
import io.holdfast.client.ClusterStatus;
import io.holdfast.client.Holder;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.LimitInfo;
import io.holdfast.client.LockInfo;
import io.holdfast.client.Origin;
import io.holdfast.client.WaitGraph;
import io.holdfast.protocol.InvisibleCharacters;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * What {@code holdfast top} shows: the nodes, and the locks that matter most.
 *
 * @param status the nodes
 * @param limits the limits of the cluster with what is in use; empty without a leader
 * @param longestQueues the locks for which the most clients wait
 * @param longestHeld the locks with the oldest holders
 * @param waits who waits for whom; empty if no deadlock is possible
 * @param problem why the locks could not be read; empty if they were
 * @param time when the nodes answered
 */
record TopOverview(
        ClusterStatus status,
        List<LimitInfo> limits,
        List<LockInfo> longestQueues,
        List<LockInfo> longestHeld,
        Optional<WaitGraph> waits,
        String problem,
        Instant time) {
    /** Number of locks in each list. */
    private static final int MOST_LOCKS = 20;

    private static final List<String> NODE_HEADS = List.of("NODE", "ROLE", "LOG INDEX", "BEHIND", "LEASES", "ENDPOINT");

    /** A UUID, an id of the Python or Node.js client, or a pseudonym. */
    private static final Pattern RANDOM_ID =
            Pattern.compile("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}|[A-Za-z0-9+/]{22}==|hidden-[0-9a-f]{12}");

    private static final DateTimeFormatter CLOCK = DateTimeFormatter.ofPattern("HH:mm:ss", Locale.ROOT);
    private static final Duration STUCK = Duration.ofSeconds(5);
    private static final int MOST_EDGES = 4;
    private static final int NARROWEST = 80;
    private static final int NAME_WIDTH = 28;
    private static final int HOLDER_WIDTH = 18;

    /**
     * Reads the locks. Only the number of locks and sessions needs a leader.
     *
     * @param status the nodes, which have just answered
     */
    static TopOverview read(HoldfastClient client, ClusterStatus status) throws InterruptedException {
        Instant time = Instant.now();
        try {
            List<LimitInfo> limits =
                    status.leader().isPresent() ? client.admin().limits() : List.of();
            List<LockInfo> queues = client.inspect().longestQueues(MOST_LOCKS);
            // The graph costs the leader a pass over all locks, and a deadlock needs two queues that stand still.
            long stuck = queues.stream()
                    .filter(lock ->
                            lock.holders().stream().anyMatch(it -> it.held().compareTo(STUCK) > 0))
                    .count();
            Optional<WaitGraph> waits = status.leader().isPresent() && (stuck > 1 || queues.size() == MOST_LOCKS)
                    ? Optional.of(client.inspect().waits())
                    : Optional.empty();
            return new TopOverview(status, limits, queues, client.inspect().longestHeld(MOST_LOCKS), waits, "", time);
        } catch (HoldfastException e) {
            String problem = "The locks cannot be read: " + e.getMessage();
            return new TopOverview(status, List.of(), List.of(), List.of(), Optional.empty(), problem, time);
        }
    }

    private Optional<WaitCycle> deadlock() {
        return waits.flatMap(WaitCycle::of);
    }

    private boolean isDeadlockUnknown() {
        return waits.filter(it -> !it.hasAllDeadlocks()).isPresent()
                && deadlock().isEmpty();
    }

    private OptionalInt used(String limit) {
        return limits.stream()
                .filter(it -> it.name().equals(limit))
                .findFirst()
                .map(LimitInfo::used)
                .orElse(OptionalInt.empty());
    }

    JsonObject json() {
        return ClusterCommand.json(status)
                .put("locks", used("locks").isPresent() ? used("locks").getAsInt() : null)
                .put("sessions", used("sessions").isPresent() ? used("sessions").getAsInt() : null)
                .put("longestQueues", json(longestQueues))
                .put("longestHeld", json(longestHeld))
                .putIfPresent("deadlock", deadlock().map(WaitCycle::json))
                .putUnlessEmpty("locksProblem", isDeadlockUnknown() ? WaitCycle.UNKNOWN : problem);
    }

    /** {@return null if the locks could not be read, because an empty list would say that there are none} */
    private @Nullable List<JsonObject> json(List<LockInfo> locks) {
        return problem.isEmpty() ? locks.stream().map(LockJson::lock).toList() : null;
    }

    /**
     * {@return the overview for people}
     *
     * @param before the previous overview, from which the number of log entries per second follows
     * @param size the size of the terminal, which limits the length of the lists and of names
     */
    String text(Optional<TopOverview> before, Terminal.Size size) {
        int width = Math.max(NARROWEST, size.columns());
        List<String> lines = new ArrayList<>();
        String leader = status.leader().map(id -> "leader " + id).orElse("no leader");
        String clock = CLOCK.format(time.atZone(ZoneId.systemDefault()));
        String head = "cluster " + (status.cluster().isEmpty() ? "unknown" : status.cluster()) + ", " + leader
                + ", term " + status.term();
        lines.add(head + " ".repeat(Math.max(2, NARROWEST - head.length() - clock.length())) + clock);
        List<String> problems = ClusterProblems.of(status);
        (problems.isEmpty() ? List.of("All nodes work.") : problems)
                .forEach(it -> lines.addAll(TextTable.wrap(it, width)));
        deadlock()
                .ifPresent(cycle -> cycle.lines().stream()
                        .limit(1 + MOST_EDGES)
                        .forEach(it -> lines.addAll(TextTable.wrap(it, width))));
        if (isDeadlockUnknown()) {
            lines.add(WaitCycle.UNKNOWN);
        }
        if (!problem.isEmpty()) {
            lines.addAll(TextTable.wrap(problem, width));
        }
        lines.add("");
        lines.addAll(nodes());
        lines.add("");
        lines.add(count("lock") + ", " + count("session") + rate(before));
        int rows = Math.max(1, (size.lines() - lines.size() - 4) / 2);
        lines.add("");
        lines.addAll(table("LONGEST QUEUES", longestQueues, rows, width, "no client waits for a lock"));
        lines.add("");
        lines.addAll(table("LONGEST HELD", longestHeld, rows, width, "no lock is held"));
        return String.join("\n", lines);
    }

    private String count(String what) {
        OptionalInt used = used(what + "s");
        return used.isEmpty()
                ? "unknown number of " + what + "s"
                : String.format(Locale.ROOT, "%,d %s%s", used.getAsInt(), what, used.getAsInt() == 1 ? "" : "s");
    }

    private String rate(Optional<TopOverview> before) {
        long millis =
                before.map(it -> Duration.between(it.time, time).toMillis()).orElse(0L);
        long entries = logIndex() - before.map(TopOverview::logIndex).orElse(0L);
        if (millis <= 0 || entries < 0 || logIndex() < 0 || before.orElseThrow().logIndex() < 0) {
            return "";
        }
        long rate = Math.round(entries * 1_000.0 / millis);
        return String.format(Locale.ROOT, ", %,d log %s per second", rate, rate == 1 ? "entry" : "entries");
    }

    /** {@return the log index of the node that is furthest ahead} */
    private long logIndex() {
        return status.nodes().stream()
                .mapToLong(ClusterStatus.Node::appliedIndex)
                .max()
                .orElse(0);
    }

    private List<String> nodes() {
        List<List<String>> rows = status.nodes().stream()
                .map(node -> node.isReachable()
                        ? List.of(
                                node.id(),
                                node.waiting().isEmpty() ? node.role().toLowerCase(Locale.ROOT) : "waiting",
                                Long.toString(node.appliedIndex()),
                                Long.toString(logIndex() - node.appliedIndex()),
                                Long.toString(node.leases()),
                                node.endpoint())
                        : List.of(node.id(), "unreachable", "", "", "", node.endpoint()))
                .toList();
        return TextTable.of(NODE_HEADS, rows).lines().toList();
    }

    private List<String> table(String head, List<LockInfo> locks, int rows, int width, String none) {
        List<String> heads =
                List.of(head + " ".repeat(NAME_WIDTH - head.length()), "WAITING", "HELD", "EXPIRES", "HOLDER");
        int spare = width - NARROWEST;
        List<List<String>> cells = locks.stream()
                .limit(rows)
                .map(lock -> {
                    Optional<Holder> holder = lock.holders().stream().max(Comparator.comparing(Holder::held));
                    return List.of(
                            TextTable.cut(InvisibleCharacters.showName(lock.name()), NAME_WIDTH + spare / 2),
                            Integer.toString(lock.waiterCount()),
                            holder.map(it -> Durations.text(it.held())).orElse(""),
                            holder.map(it -> it.canExpire() ? Durations.text(it.remaining()) : "never")
                                    .orElse(""),
                            TextTable.cut(
                                    holder.map(it -> holder(it, lock)).orElse("nobody"), HOLDER_WIDTH + spare / 2));
                })
                .toList();
        List<String> lines = new ArrayList<>(TextTable.of(heads, cells).lines().toList());
        if (cells.isEmpty()) {
            lines.set(0, head);
            lines.add(problem.isEmpty() ? none : "not known");
        }
        return lines;
    }

    /** {@return what says most about the holder: an id that a person has chosen, its label, or its address} */
    private static String holder(Holder holder, LockInfo lock) {
        boolean isRandom =
                holder.isSession() || RANDOM_ID.matcher(holder.owner()).matches();
        // The start of these labels is the same for all processes, and the column is narrow.
        String label = holder.ownerDescription().replaceFirst("^(Python|Node\\.js) process ", "");
        String name = InvisibleCharacters.escape(holder.origin()
                .filter(it -> !List.of("grpc", "http").contains(it.protocol()) || (isRandom && label.isEmpty()))
                .map(Origin::address)
                .orElse(isRandom && !label.isEmpty() ? label : holder.owner()));
        return lock.holderCount() == 1 ? name : name + " +" + (lock.holderCount() - 1);
    }
}
