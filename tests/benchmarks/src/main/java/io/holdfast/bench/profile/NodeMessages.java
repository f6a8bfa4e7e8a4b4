package io.holdfast.bench.profile;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The messages that the nodes have sent to each other. A message is a TCP segment with data, as Linux counts it, so
 * requests that leave together count once. This costs the nodes nothing, and works with each version of them.
 *
 * @param sent the number of messages, by the two addresses of their connection
 */
record NodeMessages(Map<List<String>, Long> sent) {
    private static final Pattern SOCKET =
            Pattern.compile("^\\d+\\s+\\d+\\s+(\\S+)\\s+(\\S+)\\s+users:\\(\\(\".*?\",pid=(\\d+),.*$");
    private static final Pattern SEGMENTS = Pattern.compile("\\bdata_segs_out:(\\d+)");

    /** {@return the present counters; empty if the program {@code ss} of iproute2 cannot read them} */
    static Optional<NodeMessages> read(List<ProcessHandle> nodes) {
        try {
            Process ss = new ProcessBuilder("ss", "-tinpHO", "state", "established")
                    .redirectError(ProcessBuilder.Redirect.DISCARD)
                    .start();
            String sockets = new String(ss.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            NodeMessages found =
                    parse(sockets, nodes.stream().map(ProcessHandle::pid).collect(Collectors.toSet()));
            return Optional.of(found).filter(it -> it.sent.values().stream().anyMatch(count -> count > 0));
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    /** Reads the output of {@code ss}, and keeps the connections whose two ends belong to nodes. */
    static NodeMessages parse(String sockets, Set<Long> nodes) {
        Map<List<String>, Long> ofNodes = new HashMap<>();
        sockets.lines().map(SOCKET::matcher).filter(Matcher::matches).forEach(socket -> {
            if (nodes.contains(Long.parseLong(socket.group(3)))) {
                Matcher segments = SEGMENTS.matcher(socket.group());
                long count = segments.find() ? Long.parseLong(segments.group(1)) : 0;
                ofNodes.put(List.of(socket.group(1), socket.group(2)), count);
            }
        });
        return new NodeMessages(ofNodes.entrySet().stream()
                .filter(it -> ofNodes.containsKey(it.getKey().reversed()))
                .collect(Collectors.toUnmodifiableMap(Map.Entry::getKey, Map.Entry::getValue)));
    }

    /** {@return the number of messages after an earlier reading} */
    long since(NodeMessages earlier) {
        return sent.entrySet().stream()
                .mapToLong(it -> it.getValue() - earlier.sent.getOrDefault(it.getKey(), 0L))
                .sum();
    }
}
