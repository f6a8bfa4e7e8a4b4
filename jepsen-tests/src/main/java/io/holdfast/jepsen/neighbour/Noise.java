package io.holdfast.jepsen.neighbour;

import static io.holdfast.jepsen.neighbour.Factor.ANSWER_SIZE;
import static io.holdfast.jepsen.neighbour.Factor.CONNECTIONS;
import static io.holdfast.jepsen.neighbour.Factor.EVENTS;
import static io.holdfast.jepsen.neighbour.Factor.EXPIRIES;
import static io.holdfast.jepsen.neighbour.Factor.HOLDERS;
import static io.holdfast.jepsen.neighbour.Factor.IDLE_WATCHES;
import static io.holdfast.jepsen.neighbour.Factor.MISSING_RENEWALS;
import static io.holdfast.jepsen.neighbour.Factor.PIPELINE;
import static io.holdfast.jepsen.neighbour.Factor.SLOW_READERS;
import static io.holdfast.jepsen.neighbour.Factor.WAITERS;
import static io.holdfast.jepsen.neighbour.Factor.WATCHERS;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * What a neighbour does in one round.
 *
 * @param port where it connects
 * @param isAtLeader whether it uses the leader or a follower
 * @param raised the two factors that it raises
 * @param scale multiplies their amounts
 */
public record Noise(ClientPort port, boolean isAtLeader, Set<Factor> raised, double scale) {
    /** The pairs whose costs multiply by design. A short search must not miss them. */
    private static final Set<Set<Factor>> FIRST = Set.of(
            Set.of(WATCHERS, EVENTS),
            Set.of(IDLE_WATCHES, EVENTS),
            Set.of(PIPELINE, ANSWER_SIZE),
            Set.of(CONNECTIONS, PIPELINE),
            Set.of(HOLDERS, EXPIRIES),
            Set.of(SLOW_READERS, ANSWER_SIZE),
            Set.of(CONNECTIONS, WAITERS),
            Set.of(PIPELINE, MISSING_RENEWALS));

    /** Copies the set. */
    public Noise {
        raised = Collections.unmodifiableSet(EnumSet.copyOf(raised));
    }

    /** {@return each pair of factors at each port and place, in random order, but the most expensive pairs first} */
    public static List<Noise> all(Random random, double scale) {
        List<Noise> all = new ArrayList<>();
        for (ClientPort port : ClientPort.values()) {
            List<Factor> factors = port.factors();
            for (int i = 0; i < factors.size(); i++) {
                for (Factor second : factors.subList(i + 1, factors.size())) {
                    all.add(new Noise(port, true, Set.of(factors.get(i), second), scale));
                    all.add(new Noise(port, false, Set.of(factors.get(i), second), scale));
                }
            }
        }
        Collections.shuffle(all, random);
        all.sort(Comparator.comparing(noise -> !FIRST.contains(noise.raised())));
        return all;
    }

    /** {@return how much of a factor the neighbour uses} */
    int amount(Factor factor) {
        return raised.contains(factor) ? Math.max(factor.small(), (int) (port.raised(factor) * scale)) : factor.small();
    }

    /** {@return the factors with their amounts, and the place} */
    public String description() {
        return raised.stream().map(it -> amount(it) + " " + it.title()).collect(Collectors.joining(" x "))
                + (isAtLeader ? " at the leader" : " at a follower");
    }

    @Override
    public String toString() {
        return port.title() + ": " + description();
    }
}
