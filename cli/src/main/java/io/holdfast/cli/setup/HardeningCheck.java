package io.holdfast.cli.setup;

import io.holdfast.cli.output.CommandFailure;
import io.holdfast.client.HoldfastException;
import io.holdfast.server.config.ConfigKeys;
import io.holdfast.server.config.ServerConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** Asks the running cluster whether {@code holdfast init --harden} is safe. */
final class HardeningCheck {
    private HardeningCheck() {}

    /** Refuses the command unless the cluster has the members of the folder. */
    static void require(Path tls, List<ServerConfig> present, List<ServerConfig> gone)
            throws IOException, InterruptedException {
        RunningMembers running = runningMembers(tls, present.getFirst());
        requireSameMembers(running, present, gone);
    }

    private static RunningMembers runningMembers(Path tls, ServerConfig config) {
        Map<String, Object> values = new HashMap<>(config.values());
        for (var key : List.of(ConfigKeys.TLS_CA, ConfigKeys.TLS_CERTIFICATE, ConfigKeys.TLS_KEY)) {
            values.put(key.name(), config.get(key).map(it -> Files.exists(it) ? it : tls.resolve(it.getFileName())));
        }
        return new RunningMembers(
                new ServerConfig(config.file(), config.members(), config.protocolPorts(), values, config.warnings()));
    }

    /**
     * A hardened file lets each host of the folder add itself, unless the cluster has recorded its removal. Data from
     * before feature level 13 has no such records.
     */
    private static void requireSameMembers(RunningMembers running, List<ServerConfig> present, List<ServerConfig> gone)
            throws IOException, InterruptedException {
        String refusal = "nothing was changed, because ";
        if (running.areAllStopped()) {
            throw CommandFailure.usage(
                    "harden", refusal + "no node accepts connections from this machine. Start the nodes");
        }
        List<String> members;
        try {
            members = running.idsInCluster();
        } catch (HoldfastException.Denied e) {
            throw CommandFailure.usage(
                    "harden",
                    refusal + "the nodes do not accept the first token in access-tokens. If you have changed that file"
                            + " or hardened its folder, first run 'holdfast init', and 'holdfast setup' on the hosts");
        } catch (HoldfastException e) {
            throw CommandFailure.usage("harden", refusal + "the cluster has not named its members: " + e.getMessage());
        }
        List<String> goneIds = gone.stream().map(ServerConfig::node).toList();
        for (String id : goneIds) {
            if (members.contains(id)) {
                throw CommandFailure.usage(
                        "remove", refusal + id + " is still a member. First run 'holdfast cluster remove " + id + "'");
            }
        }
        String others = present.stream()
                .map(ServerConfig::node)
                .filter(it -> !members.contains(it) && !goneIds.contains(it))
                .collect(Collectors.joining(" "));
        if (!others.isEmpty()) {
            throw CommandFailure.usage(
                    "harden",
                    refusal + "this folder has hosts that are no members, and their disks could join the cluster. Add"
                            + " '--remove " + others + "' to this command, or first add them with 'holdfast setup'");
        }
    }
}
