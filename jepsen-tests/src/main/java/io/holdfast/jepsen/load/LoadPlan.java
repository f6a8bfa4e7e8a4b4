package io.holdfast.jepsen.load;

import io.holdfast.jepsen.history.RecordedMode;
import java.time.Duration;
import java.util.List;
import java.util.Random;

/**
 * What the clients of a load do.
 *
 * @param seed decides what each client does next; when it does so depends on the machine
 * @param clients how many clients there are
 * @param locks the names of the locks
 * @param modes the modes in which the locks are acquired
 * @param ttl of each lease
 * @param publishes whether each holder publishes its name
 * @param era after this time all clients use new locks, because the search of a checker takes longer the longer the
 *     history of a lock is; zero to keep the locks
 * @param thinkTime the mean pause of a client before each lock that it uses
 */
public record LoadPlan(
        long seed,
        int clients,
        List<String> locks,
        List<RecordedMode> modes,
        Duration ttl,
        boolean publishes,
        Duration era,
        Duration thinkTime) {
    /** Copies the lists. */
    public LoadPlan {
        locks = List.copyOf(locks);
        modes = List.copyOf(modes);
    }

    LoadPlan withThinkTime(Duration time) {
        return new LoadPlan(seed, clients, locks, modes, ttl, publishes, era, time);
    }

    /** {@return one of the locks that are used at a time of the history} */
    String anyLock(Random random, long nanos) {
        String lock = locks.get(random.nextInt(locks.size()));
        return era.isZero() ? lock : lock + "/" + nanos / era.toNanos();
    }

    /** {@return one of the modes} */
    RecordedMode anyMode(Random random) {
        return modes.get(random.nextInt(modes.size()));
    }
}
