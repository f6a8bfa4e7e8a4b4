package io.holdfast.acceptance.ports;

import java.time.Duration;
import java.util.List;
import java.util.Map;

/** Connects the contract to one port. A new door needs an adapter in {@link #ALL}. */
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
     */
    record Login(String address, boolean isRelayed, String principal, String token, Duration ttl) {
        String host() {
            return address.substring(0, address.lastIndexOf(':'));
        }

        int port() {
            return Integer.parseInt(address.substring(address.lastIndexOf(':') + 1));
        }

        Login through(Relay relay) {
            return new Login(relay.address(), true, principal, token, ttl);
        }

        Login withoutCredentials() {
            return new Login(address, isRelayed, "", "", ttl);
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

    PortProgram connect(Login login) throws Exception;
}
