package io.holdfast.core;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * All deadlines of the store in a binary heap, with the earliest first.
 *
 * <p>Each member stores its index in the heap, so adding, moving and removing cost O(log n). Members with equal
 * deadlines are ordered by sequence, so the order is the same on every node.
 */
final class DeadlineHeap {
    private final List<Expirable> members = new ArrayList<>();

    Optional<Expirable> earliest() {
        return members.isEmpty() ? Optional.empty() : Optional.of(members.get(0));
    }

    /** {@return a copy of all members} */
    List<Expirable> all() {
        return List.copyOf(members);
    }

    boolean hasDue(long clockNanos) {
        return !members.isEmpty() && members.get(0).isDue(clockNanos);
    }

    int size() {
        return members.size();
    }

    /** Adds a member that is not in the heap. Members without a deadline are not added. */
    void add(Expirable timed) {
        members.add(timed);
        timed.heapIndex = members.size() - 1;
        up(timed.heapIndex);
    }

    /** Removes a member; does nothing if it is not in the heap. */
    void remove(Expirable timed) {
        int hole = timed.heapIndex;
        if (hole < 0) {
            return;
        }
        timed.heapIndex = -1;
        Expirable last = members.remove(members.size() - 1);
        if (last != timed) {
            put(last, hole);
            up(hole);
            down(last.heapIndex);
        }
    }

    /** Changes the deadline of a member. */
    void move(Expirable timed, long deadlineNanos) {
        timed.setDeadlineNanos(deadlineNanos);
        up(timed.heapIndex);
        down(timed.heapIndex);
    }

    private void up(int from) {
        Expirable moving = members.get(from);
        int at = from;
        while (at > 0) {
            int parent = (at - 1) >>> 1;
            if (!moving.comesBefore(members.get(parent))) {
                break;
            }
            put(members.get(parent), at);
            at = parent;
        }
        put(moving, at);
    }

    private void down(int from) {
        Expirable moving = members.get(from);
        int at = from;
        for (int child = 2 * at + 1; child < members.size(); child = 2 * at + 1) {
            if (child + 1 < members.size() && members.get(child + 1).comesBefore(members.get(child))) {
                child++;
            }
            if (!members.get(child).comesBefore(moving)) {
                break;
            }
            put(members.get(child), at);
            at = child;
        }
        put(moving, at);
    }

    private void put(Expirable timed, int at) {
        members.set(at, timed);
        timed.heapIndex = at;
    }
}
