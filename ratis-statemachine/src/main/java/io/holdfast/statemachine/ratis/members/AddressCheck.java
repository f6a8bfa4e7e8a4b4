package io.holdfast.statemachine.ratis.members;

import io.holdfast.statemachine.ratis.config.RaftNodeConfig.Member;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Warns if the configuration has other addresses for a member than the data folder. Nodes use the stored ones, so a
 * cluster whose files alone were changed would have no leader and name no reason.
 */
public final class AddressCheck {
    private static final Logger LOG = LoggerFactory.getLogger(AddressCheck.class);

    private AddressCheck() {}

    /**
     * Logs the differences, if there are any.
     *
     * @param configured the members in the configuration
     * @param stored the newest members in the log of this node
     */
    public static void warn(List<Member> configured, List<Member> stored) {
        String differences = String.join("; ", differences(configured, stored));
        if (!differences.isEmpty()) {
            LOG.warn(
                    "The cluster uses the stored addresses of its members, not those in the configuration: {}. To change"
                            + " an address, see docs/operators/addresses.md",
                    differences);
        }
    }

    static List<String> differences(List<Member> configured, List<Member> stored) {
        List<String> differences = new ArrayList<>();
        for (Member known : stored) {
            configured.stream()
                    .filter(it -> it.nodeId().equals(known.nodeId()) && !it.equals(known))
                    .forEach(it -> differences.add(known.nodeId() + " is stored with " + known.addresses()
                            + ", but configured with " + it.addresses()));
        }
        return differences;
    }
}
