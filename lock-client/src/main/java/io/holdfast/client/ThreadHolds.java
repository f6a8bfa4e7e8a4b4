package io.holdfast.client;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * The {@link HoldfastLock}s that each thread has entered. A thread sees only its own.
 *
 * <p>After a loss, a thread may or may not unlock. So a hold whose loss the thread knows stays here for its
 * {@code unlock}, but is not in the way of the next {@code lock}, whose hold hides it until it is left.
 */
final class ThreadHolds {
    // For each name, the holds with the newest first. A thread without holds has no map.
    @SuppressWarnings("ThreadLocalUsage") // each client has its own locks
    private final ThreadLocal<Map<String, List<Hold>>> byName = new ThreadLocal<>();

    /** A lock that one thread holds, and how often the thread has entered it. */
    static final class Hold {
        final HeldLock lock;
        final List<String> names;
        final boolean isShared;
        int exclusive;
        int shared;
        private boolean isKnownLost;
        private boolean isReleased;

        private Hold(HeldLock lock, List<String> names, boolean isShared) {
            this.lock = lock;
            this.names = names;
            this.isShared = isShared;
        }

        /** {@return whether the thread has locked again after the loss, so that it need not leave this hold} */
        boolean isReplaced() {
            return isReleased;
        }

        int count(boolean ofShared) {
            return ofShared ? shared : exclusive;
        }

        void add(boolean toShared, int change) {
            if (toShared) {
                shared += change;
            } else {
                exclusive += change;
            }
        }

        /** The caller tells the thread the result, so "not held" must be final, also after a suspension. */
        boolean isHeld() {
            if (!isKnownLost && !lock.isHeld()) {
                isKnownLost = true;
                lock.lock.keepAlive.giveUp();
            }
            return !isKnownLost;
        }

        void check() {
            if (!isHeld()) {
                throw lock.lock.loss();
            }
        }

        void close() {
            if (isReleased) {
                throw lock.lock.loss();
            }
            lock.close();
        }

        /** The cluster can still have a lost lock, for example after its longest hold time. */
        private void releaseLost() {
            isReleased = true;
            try {
                lock.close();
            } catch (HoldfastException.LeaseLost e) {
                // The thread knows that.
            }
        }
    }

    private List<Hold> holdsOf(String name) {
        Map<String, List<Hold>> mine = byName.get();
        return mine == null ? List.of() : mine.getOrDefault(name, List.of());
    }

    /** Records that the current thread has entered a lock for the first time. */
    void add(HeldLock lock, List<String> names, boolean isShared) {
        Hold hold = new Hold(lock, names, isShared);
        hold.add(isShared, 1);
        Map<String, List<Hold>> mine = Objects.requireNonNullElseGet(byName.get(), HashMap::new);
        byName.set(mine);
        names.forEach(
                name -> mine.computeIfAbsent(name, it -> new ArrayList<>(1)).add(0, hold));
    }

    void remove(Hold hold) {
        Map<String, List<Hold>> mine = Objects.requireNonNull(byName.get());
        for (String name : hold.names) {
            mine.computeIfPresent(name, (key, all) -> all.remove(hold) && all.isEmpty() ? null : all);
        }
        if (mine.isEmpty()) {
            byName.remove();
        }
    }

    /** {@return the newest hold of the current thread with exactly these names} */
    Optional<Hold> find(List<String> names) {
        return holdsOf(names.get(0)).stream()
                .filter(it -> it.names.equals(names))
                .findFirst();
    }

    /** {@return the holds of the current thread with any of these names}. Releases those whose loss it knows. */
    List<Hold> inTheWay(List<String> names) {
        List<Hold> found = names.stream()
                .flatMap(name -> holdsOf(name).stream().limit(1))
                .distinct()
                .toList();
        found.stream().filter(it -> it.isKnownLost).forEach(Hold::releaseLost);
        return found.stream().filter(it -> !it.isKnownLost).toList();
    }

    /**
     * {@return the lock that the current thread has entered; empty if it has none of these}
     *
     * @throws HoldfastException.NotAcquired if that lock does not cover the request
     */
    Optional<HeldLock> covering(List<LockSetRequest.Want> wants) {
        return inTheWay(wants.stream().map(LockSetRequest.Want::name).toList()).stream()
                .findFirst()
                .map(hold -> {
                    hold.check();
                    if (!TransactionLocks.covers(hold.lock.lock, wants)) {
                        throw TransactionLocks.waitsForItself(wants);
                    }
                    return hold.lock;
                });
    }
}
