package io.holdfast.cli.setup;

import java.util.List;
import java.util.Optional;

/**
 * The options of a new cluster. An empty one was not given.
 *
 * @param doors the ports for other protocols, by their key below {@code bind}
 */
record ClusterOptions(
        Optional<String> cluster,
        List<String> doors,
        boolean isDistant,
        Optional<Integer> clientPort,
        Optional<String> data,
        Optional<String> sharedName) {}
