package io.holdfast.cli.doctor;

import com.google.common.net.HostAndPort;
import io.holdfast.client.ClusterStatus;
import io.holdfast.client.internal.shared.EndpointList;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Checks that the shared host name of the cluster resolves only to addresses of members. A removed host still has a
 * certificate for that name, so clients would trust that host if the name still resolved to it.
 */
final class SharedNameCheck {
    private SharedNameCheck() {}

    /**
     * {@return the result; empty if there is no shared name, or the members are not known}
     *
     * @param endpoints the endpoints that applications get, with commas between them; can be empty
     */
    static Optional<Finding> check(String endpoints, ClusterStatus status) {
        if (endpoints.isBlank() || status.leader().isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(check(
                EndpointList.split(endpoints),
                ClusterProblems.members(status).stream()
                        .map(ClusterStatus.Node::endpoint)
                        .toList(),
                SharedNameCheck::resolve));
    }

    static Finding check(List<String> shared, List<String> members, Function<String, List<String>> addressesOf) {
        Set<String> ofMembers = members.stream()
                .flatMap(it -> addressesOf.apply(hostOf(it)).stream())
                .collect(Collectors.toSet());
        List<String> problems = new ArrayList<>();
        for (String name : shared.stream().map(SharedNameCheck::hostOf).toList()) {
            List<String> addresses = addressesOf.apply(name);
            if (addresses.isEmpty()) {
                problems.add(name + " has no address on this machine");
            }
            addresses.stream()
                    .filter(it -> !ofMembers.contains(it))
                    .forEach(it -> problems.add(name + " leads to " + it + ", which is the address of no member"));
        }
        return Finding.of(
                "shared-name",
                problems,
                List.of("let the name have the addresses of the members, and no others"),
                "it leads only to members");
    }

    private static String hostOf(String endpoint) {
        return HostAndPort.fromString(endpoint).getHost();
    }

    private static List<String> resolve(String host) {
        try {
            return Stream.of(InetAddress.getAllByName(host))
                    .map(InetAddress::getHostAddress)
                    .toList();
        } catch (UnknownHostException _) {
            return List.of();
        }
    }
}
