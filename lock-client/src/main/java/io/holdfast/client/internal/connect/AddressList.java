package io.holdfast.client.internal.connect;

import io.holdfast.client.spi.Endpoints;
import io.holdfast.v1.GetNodeStatusResponse;
import io.holdfast.v1.Member;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The addresses at which a client can reach its cluster, beginning with the one that answered last. Thread safe.
 *
 * <p>They come from the configured endpoints, which always stay, and from those that the members announce. A host name
 * with several IP addresses has an address for each: {@code host:port}, {@code host:port#1} and so on.
 */
public final class AddressList {
    private final List<String> configured;
    private final Endpoints connections;

    // These two fields are read without the monitor, so that the thread that renews leases never waits behind many
    // callers. The monitor guards changes to them, and all other fields that are not thread safe.
    private volatile String first;
    private volatile List<String> announced = List.of();

    private final List<String> order = new ArrayList<>();
    private final Map<String, String> announcedById = new LinkedHashMap<>();

    // The node that answered last at each address, and the addresses that have failed since then.
    private final Map<String, String> idByAddress = new HashMap<>();
    private final Set<String> failed = ConcurrentHashMap.newKeySet();

    AddressList(List<String> configured, Endpoints connections) {
        this.configured = configured;
        this.connections = connections;
        this.first = configured.getFirst();
    }

    /** {@return the host and port of an address} */
    public static String endpointOf(String address) {
        int mark = address.indexOf('#');
        return mark < 0 ? address : address.substring(0, mark);
    }

    /** {@return the position of an address among those of its host name} */
    static int slotOf(String address) {
        int mark = address.indexOf('#');
        return mark < 0 ? 0 : Integer.parseInt(address.substring(mark + 1));
    }

    /** {@return the address for the next call} */
    public String first() {
        return first;
    }

    /** {@return all addresses, in an order that does not depend on their answers} */
    public List<String> all() {
        return Stream.concat(configured.stream(), announced.stream().filter(connections::mayUse))
                .distinct()
                .flatMap(endpoint -> IntStream.range(0, Math.max(1, connections.addressCount(endpoint)))
                        .mapToObj(slot -> slot == 0 ? endpoint : endpoint + "#" + slot))
                .toList();
    }

    /** {@return all addresses, in the order in which a {@link Race} asks them} */
    synchronized List<String> inOrder() {
        List<String> all = all();
        order.retainAll(all);
        all.stream().filter(it -> !order.contains(it)).forEachOrdered(order::add);
        first = order.getFirst();
        return List.copyOf(order);
    }

    /** Lets the next calls use an address that has won a race. */
    void moveToFront(String address) {
        if (!address.equals(first)) {
            move(address, true);
        }
    }

    /** Lets the next race ask the other addresses first, because a call has failed at this one. */
    public void moveToBack(String address) {
        failed.add(address);
        if (address.equals(first)) {
            move(address, false);
        }
    }

    private synchronized void move(String address, boolean isToFront) {
        if (inOrder().contains(address)) {
            order.remove(address);
            order.add(isToFront ? 0 : order.size(), address);
            first = order.getFirst();
        }
    }

    /** Records which node has answered at an address, and updates the addresses of the members from its status. */
    synchronized void learn(String address, GetNodeStatusResponse status) {
        idByAddress.put(address, status.getNodeId());
        failed.remove(address);
        // If the node knows no leader, its list of members can only add addresses, not remove any. Such a node may have
        // been removed from the cluster, so its list can be out of date.
        if (!status.getLeaderId().isEmpty()) {
            announcedById.clear();
        }
        for (Member member : status.getMembersList()) {
            announcedById.put(member.getNodeId(), member.getEndpoint());
            connections.prepare(member.getEndpoint());
        }
        announced = List.copyOf(announcedById.values());
        var _ = inOrder();
    }

    /** {@return whether any node has answered} */
    synchronized boolean hasAnswers() {
        return !idByAddress.isEmpty();
    }

    /** {@return whether a new connection to an address can lead to another node, as at a load balancer} */
    synchronized boolean isShared(String address) {
        return hasAnswers() && !announcedById.containsValue(endpointOf(address));
    }

    /** {@return whether the client was given an address, and has not only learned it from the cluster} */
    public boolean isConfigured(String address) {
        return configured.contains(endpointOf(address));
    }

    /** {@return the address at which a member has answered, or else the one that it announces} */
    synchronized Optional<String> addressOf(String nodeId) {
        return inOrder().stream()
                .filter(it -> nodeId.equals(idByAddress.get(it)) && !failed.contains(it))
                .findFirst()
                .or(() -> Optional.ofNullable(announcedById.get(nodeId)));
    }

    /** {@return the configured endpoints, and an endpoint of each member that has answered at none of them} */
    public synchronized List<String> endpoints() {
        Set<String> endpoints = new LinkedHashSet<>(configured);
        announcedById.forEach((id, endpoint) -> {
            if (id.equals(idByAddress.get(endpoint))
                    || configured.stream().noneMatch(it -> id.equals(idByAddress.get(it)) && !failed.contains(it))) {
                endpoints.add(endpoint);
            }
        });
        return List.copyOf(endpoints);
    }

    /** {@return the id of the member at an endpoint, if it is known} */
    public synchronized Optional<String> idOf(String endpoint) {
        return announcedById.entrySet().stream()
                .filter(entry -> entry.getValue().equals(endpoint))
                .map(Map.Entry::getKey)
                .findFirst()
                .or(() -> Optional.ofNullable(idByAddress.get(endpoint)).filter(announcedById::containsKey));
    }
}
