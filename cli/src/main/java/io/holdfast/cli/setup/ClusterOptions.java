package io.holdfast.cli.setup;

import java.util.List;
import java.util.Optional;

/**
 * The options of a new cluster. An empty one was not given.
 *
 * @param protocolPorts the ports for other protocols, by their key below {@code bind}
 */
record ClusterOptions(
        Optional<String> cluster,
        List<String> protocolPorts,
        boolean isDistant,
        Optional<Integer> clientPort,
        Optional<String> data,
        Optional<String> sharedName) {}
