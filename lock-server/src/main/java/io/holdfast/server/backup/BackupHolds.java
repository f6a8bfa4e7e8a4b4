package io.holdfast.server.backup;

import io.holdfast.core.LockTable;
import io.holdfast.core.model.ClientOrigin;
import io.holdfast.core.view.HoldView;
import io.holdfast.core.view.LockView;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;

/**
 * The holds in a backup. Their clients may have released them after the backup, so an operator may have to revoke them
 * after a restore.
 *
 * @param total the number of all holds
 * @param longest the {@value #MAX_LISTED} holds with the most time left, in that order
 * @param count the number of the holds with more than an hour left
 * @param first the first {@value #MAX_LISTED} of those, in the order of their names
 */
public record BackupHolds(int total, List<Listed> longest, int count, List<Listed> first) {
    /** No holds. */
    public static final BackupHolds NONE = new BackupHolds(0, List.of(), 0, List.of());

    private static final int MAX_LISTED = 100;
    private static final Duration LONG = Duration.ofHours(1);
    private static final int PAGE = 1_000;

    /**
     * One hold, without the id of its owner, which is a secret.
     *
     * @param name the lock
     * @param token the fencing token
     * @param label the label of the holder, or else its protocol and address; can be empty
     * @param remaining the remaining time of its lease
     */
    public record Listed(String name, long token, String label, Duration remaining) {}

    /** Copies the lists. */
    public BackupHolds {
        longest = List.copyOf(longest);
        first = List.copyOf(first);
    }

    /** {@return the holds in a lock table} */
    public static BackupHolds of(LockTable table) {
        int total = 0;
        Queue<Listed> shortestFirst = new PriorityQueue<>(Comparator.comparing(Listed::remaining));
        int count = 0;
        List<Listed> first = new ArrayList<>();
        for (List<LockView> page = table.locks("", "", PAGE, 0);
                !page.isEmpty();
                page = table.locks("", page.getLast().name().value(), PAGE, 0)) {
            for (HoldView hold :
                    page.stream().flatMap(lock -> lock.holders().stream()).toList()) {
                Duration remaining = Duration.ofNanos(hold.remainingNanos());
                Listed listed = new Listed(hold.name().value(), hold.token().value(), holder(hold), remaining);
                shortestFirst.add(listed);
                if (++total > MAX_LISTED) {
                    shortestFirst.remove();
                }
                if (remaining.compareTo(LONG) > 0 && ++count <= MAX_LISTED) {
                    first.add(listed);
                }
            }
        }
        List<Listed> longest = shortestFirst.stream()
                .sorted(Comparator.comparing(Listed::remaining).reversed().thenComparing(Listed::name))
                .toList();
        return new BackupHolds(total, longest, count, first);
    }

    private static String holder(HoldView hold) {
        String label = ClientOrigin.labelOf(hold.label());
        return label.isEmpty()
                ? ClientOrigin.of(hold.label())
                        .map(it -> it.protocol() + " client at " + it.address())
                        .orElse("")
                : label;
    }
}
