package io.holdfast.acceptance.ports;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import javax.net.ssl.SSLContext;

/** Connects the contract to one port. A new port needs an adapter in {@link #ALL}. */
@SuppressWarnings("ClassInitializationDeadlock") // adapters are only reached through ALL
interface PortAdapter {
    List<PortAdapter> ALL = List.of(
            new GrpcAdapter(), new HttpAdapter(), new RedisAdapter(), new EtcdAdapter(), new ZooKeeperAdapter());

    /**
     * What a program is configured with.
     *
     * @param address host and port of one node
     * @param isRelayed whether the address is a {@link Relay}, which the program must not bypass
     * @param principal empty for a program without credentials
     * @param token the access token of the principal
     * @param ttl of its leases or its session
     * @param certificate if present, a {@link Relay} must show it to the node, and the program sends no token
     */
    record Login(
            String address,
            boolean isRelayed,
            String principal,
            String token,
            Duration ttl,
            Optional<SSLContext> certificate) {
        String host() {
            return address.substring(0, address.lastIndexOf(':'));
        }

        int port() {
            return Integer.parseInt(address.substring(address.lastIndexOf(':') + 1));
        }

        Login through(Relay relay) {
            Login relayed = new Login(relay.address(), true, principal, token, ttl, Optional.empty());
            return certificate.isPresent() ? relayed.withoutPrincipal(Optional.empty()) : relayed;
        }

        Login withToken(String other) {
            return new Login(address, isRelayed, principal, other, ttl, certificate);
        }

        Login withoutPrincipal(Optional<SSLContext> ofNoPrincipal) {
            return new Login(address, isRelayed, "", "", ttl, ofNoPrincipal);
        }
    }

    /** {@return the key of the port in the section {@code bind} of the configuration} */
    String bindKey();

    /** {@return the name of the protocol in the manual} */
    String title();

    /** {@return the rules that the protocol cannot keep, with the reason; never a fault of Holdfast} */
    default Map<PortRule, String> exceptions() {
        return Map.of();
    }

    /** {@return whether a waiting client is in the queue of the lock, and does not poll} */
    default boolean hasQueue() {
        return true;
    }

    /** {@return whether its client asks for HTTP/2 in a TLS handshake} */
    default boolean usesHttp2() {
        return false;
    }

    PortProgram connect(Login login) throws Exception;
}
