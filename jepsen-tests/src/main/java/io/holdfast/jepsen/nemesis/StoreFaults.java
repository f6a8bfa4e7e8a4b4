package io.holdfast.jepsen.nemesis;

import io.holdfast.jepsen.load.StoreFiller;
import io.holdfast.jepsen.load.StoreFiller.Content;
import io.holdfast.jepsen.process.NodeProcess;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** A store that clients fill to its memory limit. */
final class StoreFaults {
    private StoreFaults() {}

    /**
     * Fills the store, and restarts a node with all that data. The other clients renew meanwhile, which the rule
     * {@code kept-leases} checks. At the end the data is released.
     */
    static Nemesis fill() {
        return (targets, random) -> {
            targets.heal();
            Content content = random.nextInt(3) == 0 ? Content.REDIS_VALUES : Content.LARGEST_VALUES;
            StoreFiller filler = new StoreFiller(targets.cluster(), content);
            List<String> violations = new ArrayList<>();
            String what = content.name().toLowerCase(Locale.ROOT).replace('_', ' ');
            boolean isFull = filler.fill();
            if (!isFull) {
                violations.add("the store did not refuse " + filler.count() + " requests with " + what
                        + ", or stopped answering");
            }
            targets.running(random).stream().limit(1).forEach(NodeProcess::kill);
            return new Fault(
                    "filled the store with " + what + ", and killed a node",
                    () -> {
                        targets.heal();
                        if (!filler.empty()) {
                            violations.add("a store full of " + what + " did not accept releases");
                        }
                        return filler.count() + " requests were sent";
                    },
                    violations);
        };
    }
}
