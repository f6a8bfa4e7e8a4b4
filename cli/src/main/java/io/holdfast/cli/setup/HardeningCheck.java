package io.holdfast.cli.setup;

import io.holdfast.cli.output.CommandFailure;
import io.holdfast.client.HoldfastException;
import io.holdfast.core.model.FeatureLevel;
import io.holdfast.server.config.ConfigKeys;
import io.holdfast.server.config.ServerConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/** Asks the running cluster whether {@code holdfast init --harden} is safe. */
final class HardeningCheck {
    private HardeningCheck() {}

    /** Refuses the command unless the cluster is upgraded, and has the members of the folder. */
    static void require(Path tls, List<ServerConfig> present, List<ServerConfig> gone)
            throws IOException, InterruptedException {
        RunningMembers running = runningMembers(tls, present.getFirst());
        requireUpgraded(running);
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

    /** Below this level, an old node would keep accepting the withdrawn tokens, and could install no later file. */
    private static void requireUpgraded(RunningMembers running) throws IOException, InterruptedException {
        Optional<String> problem = running.whyLevelIsUnconfirmed(FeatureLevel.ACCESS_REPORTS);
        if (problem.isPresent()) {
            throw CommandFailure.usage(
                    "harden",
                    "nothing was changed, because --harden needs feature level " + FeatureLevel.ACCESS_REPORTS
                            + ", and " + problem.get());
        }
    }

    /**
     * A hardened file lets each host of the folder add itself, unless the cluster has recorded its removal. Below
     * {@link FeatureLevel#ACCESS_REPORTS}, it has recorded none.
     */
    private static void requireSameMembers(RunningMembers running, List<ServerConfig> present, List<ServerConfig> gone)
            throws IOException, InterruptedException {
        String refusal = "nothing was changed, because ";
        List<String> members;
        try {
            members = running.idsInCluster();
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
