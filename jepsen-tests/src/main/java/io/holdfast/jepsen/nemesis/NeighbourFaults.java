package io.holdfast.jepsen.nemesis;

import io.holdfast.jepsen.neighbour.NeighbourRound;
import io.holdfast.jepsen.neighbour.Noise;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** A client that uses two limits at a time. */
final class NeighbourFaults {
    /** The workloads of a run need processor time too, and its nodes have only the first compiler. */
    private static final double SCALE = 0.25;

    private static final Duration QUIET_TTL = Duration.ofSeconds(10);

    private NeighbourFaults() {}

    /** Runs one round with a random port, place and pair of factors. */
    static Nemesis noise() {
        return (targets, random) -> {
            targets.requireCaughtUp();
            List<Noise> all = Noise.all(random, SCALE);
            Noise noise = all.get(random.nextInt(all.size()));
            NeighbourRound round = new NeighbourRound(targets.cluster(), noise, QUIET_TTL, random);
            round.run(Duration.ZERO);
            List<String> violations = new ArrayList<>();
            return new Fault(
                    "a neighbour at the port " + noise,
                    () -> {
                        NeighbourRound.Result result = round.finish();
                        result.violations().forEach(violation -> violations.add(noise + ": " + violation));
                        return result.effect();
                    },
                    violations);
        };
    }
}
