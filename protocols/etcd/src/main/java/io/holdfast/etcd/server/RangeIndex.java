package io.holdfast.etcd.server;

import io.holdfast.etcd.keyspace.KeyRange;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/**
 * Finds values by the ranges of keys for which they were added, in logarithmic time for each range that it finds. It is
 * a treap in which each node knows the greatest end of the ranges below it. For one thread.
 *
 * @param <T> the type of the values
 */
final class RangeIndex<T> {
    private static final Comparator<@Nullable String> ENDS = Comparator.nullsLast(Comparator.<String>naturalOrder());

    private @Nullable Node root;

    private final class Node {
        final KeyRange range;
        final Set<T> values = new LinkedHashSet<>(2);
        final int priority = ThreadLocalRandom.current().nextInt();

        @Nullable
        Node left;

        @Nullable
        Node right;

        /** Null if a range below has no end. */
        @Nullable
        String greatestEnd;

        Node(KeyRange range) {
            this.range = range;
            this.greatestEnd = range.end();
        }

        Node with(@Nullable Node newLeft, @Nullable Node newRight) {
            left = newLeft;
            right = newRight;
            greatestEnd = range.end();
            includeEndOf(left);
            includeEndOf(right);
            return this;
        }

        private void includeEndOf(@Nullable Node child) {
            if (child != null && ENDS.compare(child.greatestEnd, greatestEnd) > 0) {
                greatestEnd = child.greatestEnd;
            }
        }
    }

    boolean isEmpty() {
        return root == null;
    }

    void add(KeyRange range, T value) {
        Node node = find(range);
        if (node == null) {
            node = new Node(range);
            root = insert(root, node);
        }
        node.values.add(value);
    }

    boolean contains(KeyRange range, T value) {
        Node node = find(range);
        return node != null && node.values.contains(value);
    }

    void remove(KeyRange range, T value) {
        Node node = find(range);
        if (node != null && node.values.remove(value) && node.values.isEmpty()) {
            root = delete(root, range);
        }
    }

    /** Removes and returns the values whose ranges have a key in common with a range. */
    List<T> takeOverlapping(KeyRange range) {
        List<T> taken = new ArrayList<>(0);
        root = take(root, range, taken);
        return taken;
    }

    private @Nullable Node take(@Nullable Node node, KeyRange range, List<T> taken) {
        if (node == null || ENDS.compare(node.greatestEnd, range.start()) <= 0) {
            return node;
        }
        int before = taken.size();
        boolean startsInTime = ENDS.compare(node.range.start(), range.end()) < 0;
        Node left = take(node.left, range, taken);
        Node right = startsInTime ? take(node.right, range, taken) : node.right;
        if (startsInTime && ENDS.compare(range.start(), node.range.end()) < 0) {
            taken.addAll(node.values);
            return join(left, right);
        }
        return taken.size() == before ? node : node.with(left, right);
    }

    private static int compare(KeyRange first, KeyRange second) {
        int order = first.start().compareTo(second.start());
        return order != 0 ? order : ENDS.compare(first.end(), second.end());
    }

    private @Nullable Node find(KeyRange range) {
        Node node = root;
        while (node != null) {
            int order = compare(range, node.range);
            if (order == 0) {
                return node;
            }
            node = order < 0 ? node.left : node.right;
        }
        return null;
    }

    private Node insert(@Nullable Node node, Node added) {
        if (node == null) {
            return added;
        }
        if (compare(added.range, node.range) < 0) {
            Node left = insert(node.left, added);
            return left.priority > node.priority
                    ? left.with(left.left, node.with(left.right, node.right))
                    : node.with(left, node.right);
        }
        Node right = insert(node.right, added);
        return right.priority > node.priority
                ? right.with(node.with(node.left, right.left), right.right)
                : node.with(node.left, right);
    }

    private @Nullable Node delete(@Nullable Node node, KeyRange range) {
        if (node == null) {
            return null;
        }
        int order = compare(range, node.range);
        if (order == 0) {
            return join(node.left, node.right);
        }
        return order < 0
                ? node.with(delete(node.left, range), node.right)
                : node.with(node.left, delete(node.right, range));
    }

    private @Nullable Node join(@Nullable Node lower, @Nullable Node higher) {
        if (lower == null || higher == null) {
            return lower == null ? higher : lower;
        }
        return lower.priority > higher.priority
                ? lower.with(lower.left, join(lower.right, higher))
                : higher.with(join(lower, higher.left), higher.right);
    }
}
