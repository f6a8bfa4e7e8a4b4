package io.holdfast.client.internal.connect;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Knows at which endpoint this client reaches each member. Thread safe.
 *
 * <p>Members announce the addresses that they use among themselves. A client in another network, or behind forwarded
 * ports, may reach them only at the endpoints that it was given.
 */
final class MemberAddresses {
    private final List<String> configured;
    private final Map<String, String> announcedById = new ConcurrentHashMap<>();

    // The node that answered last at each endpoint. Behind a load balancer it changes.
    private final Map<String, String> idByEndpoint = new ConcurrentHashMap<>();

    // Endpoints that have failed, and may stay useless while their member works: announced addresses at which no node
    // has ever answered, and configured ones that no member announces.
    private final Set<String> doubtful = ConcurrentHashMap.newKeySet();

    MemberAddresses(List<String> configured) {
        this.configured = configured;
    }

    /** Records the address that the cluster announces for a member. */
    void announced(String id, String endpoint) {
        announcedById.put(id, endpoint);
    }

    /** Records which node has answered at an endpoint. */
    void answered(String endpoint, String id) {
        idByEndpoint.put(endpoint, id);
        doubtful.remove(endpoint);
    }

    /** Records that a request to an endpoint has failed. */
    void failed(String endpoint) {
        boolean hasAnswered = idByEndpoint.containsKey(endpoint);
        if (configured.contains(endpoint) ? hasAnswered && !announcedById.containsValue(endpoint) : !hasAnswered) {
            doubtful.add(endpoint);
        }
    }

    /** {@return whether this client may be unable to reach an endpoint at all} */
    boolean isDoubtful(String endpoint) {
        return doubtful.contains(endpoint);
    }

    /** {@return whether any node has answered} */
    boolean hasAnswers() {
        return !idByEndpoint.isEmpty();
    }

    /** {@return the announced address of a member, unless the member has answered only at a configured endpoint} */
    Optional<String> endpointOf(String id) {
        String announced = announcedById.get(id);
        if (announced == null || id.equals(idByEndpoint.get(announced))) {
            return Optional.ofNullable(announced);
        }
        return configured.stream()
                .filter(endpoint -> id.equals(idByEndpoint.get(endpoint)) && !doubtful.contains(endpoint))
                .findFirst()
                .or(() -> Optional.of(announced));
    }

    /** {@return the id of the member at an endpoint, if it is known} */
    Optional<String> idOf(String endpoint) {
        return announcedById.entrySet().stream()
                .filter(entry -> entry.getValue().equals(endpoint))
                .map(Map.Entry::getKey)
                .findFirst()
                .or(() -> Optional.ofNullable(idByEndpoint.get(endpoint)).filter(announcedById::containsKey));
    }

    /** Forgets everything, for another cluster. */
    void clear() {
        announcedById.clear();
        idByEndpoint.clear();
        doubtful.clear();
    }
}
