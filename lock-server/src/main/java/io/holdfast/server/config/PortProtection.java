package io.holdfast.server.config;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Finds the ports that would serve other hosts without credentials, although the configuration does not open them.
 *
 * <p>Only the file counts. Permissions in the store do not exist before the first request, and a restore can remove
 * them.
 */
final class PortProtection {
    static final String BIND = "bind.";

    private static final String RAFT = "raft";
    private static final String METRICS = "metrics";

    private PortProtection() {}

    /** {@return the rest of a sentence about each key that leaves a port open, which names both ways out} */
    static Map<String, String> problems(ServerConfig config) {
        Map<String, HostPort> open = new LinkedHashMap<>();
        config.listening().forEach((key, address) -> {
            String port = key.substring(BIND.length());
            if (!isOpened(config, port) && !isProtected(config, port) && !address.isLoopback()) {
                open.put(port, address);
            }
        });
        Map<String, String> problems = new LinkedHashMap<>();
        HostPort raft = open.remove(RAFT);
        HostPort metrics = open.remove(METRICS);
        if (!open.isEmpty()) {
            List<String> ports = new ArrayList<>();
            open.forEach((port, address) -> ports.add(port + " (" + address + ")"));
            problems.put(
                    ConfigKeys.ACCESS_TOKENS.name(),
                    "is not set, so other hosts could use the " + (ports.size() == 1 ? "port " : "ports ")
                            + String.join(", ", ports) + " without credentials. To require credentials, set"
                            + " access.tokens or tls.client-ca; 'holdfast init' makes such a configuration."
                            + " To serve everybody, " + opening(open.keySet()));
        }
        if (raft != null) {
            problems.put(
                    ConfigKeys.TLS_RAFT.name(),
                    "is not required, so any program that reaches the Raft port " + raft + " can change the cluster."
                            + " To admit only members, set it to required; 'holdfast certs' makes the certificates."
                            + " If a firewall protects the port, " + opening(Set.of(RAFT)));
        }
        if (metrics != null) {
            problems.put(
                    ConfigKeys.BIND_METRICS.name(),
                    "is " + metrics + ", where other hosts could read the metrics without credentials. To require"
                            + " credentials, remove it or use a loopback address, and read /metrics at bind.http."
                            + " To serve everybody, " + opening(Set.of(METRICS)));
        }
        return problems;
    }

    private static String opening(Set<String> ports) {
        return "add " + ports + " to " + ConfigKeys.OPEN_PORTS;
    }

    private static boolean isOpened(ServerConfig config, String port) {
        Set<String> opened = config.get(ConfigKeys.OPEN_PORTS);
        return opened.contains(ConfigKeys.ALL_PORTS)
                || opened.contains(port)
                || (port.equals(RAFT) && config.get(ConfigKeys.TLS_RAFT) == RaftEncryption.INSECURE);
    }

    private static boolean isProtected(ServerConfig config, String port) {
        return switch (port) {
            case RAFT -> config.get(ConfigKeys.TLS_RAFT) == RaftEncryption.REQUIRED;
            case METRICS -> false;
            default ->
                config.get(ConfigKeys.ACCESS_TOKENS).isPresent()
                        || config.get(ConfigKeys.TLS_CLIENT_CA).isPresent()
                        || (config.values().get(port + ".password-file") instanceof Optional<?> password
                                && password.isPresent());
        };
    }
}
