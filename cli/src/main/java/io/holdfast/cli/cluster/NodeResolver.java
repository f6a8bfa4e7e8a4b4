package io.holdfast.cli.cluster;

import io.holdfast.client.internal.shared.KnownAddresses;
import java.io.InterruptedIOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.net.spi.InetAddressResolver;
import java.net.spi.InetAddressResolverProvider;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * Gives the process of a node {@link KnownAddresses} for all its lookups, including those of Ratis and gRPC. The JVM
 * finds this class as a service, so it is in this module, which no other program embeds.
 */
public final class NodeResolver extends InetAddressResolverProvider {
    private static volatile boolean isNode;

    /** Makes later lookups of this process use the known addresses. */
    static void enable() {
        isNode = true;
    }

    @Override
    public String name() {
        return "Holdfast";
    }

    @Override
    public InetAddressResolver get(Configuration configuration) {
        InetAddressResolver system = configuration.builtinResolver();
        return new InetAddressResolver() {
            // The JVM has only one policy.
            private final Map<LookupPolicy, KnownAddresses> known = new ConcurrentHashMap<>();

            @Override
            public Stream<InetAddress> lookupByName(String host, LookupPolicy policy) throws UnknownHostException {
                if (!isNode) {
                    return system.lookupByName(host, policy);
                }
                KnownAddresses addresses = known.computeIfAbsent(
                        policy,
                        _ -> new KnownAddresses(
                                name -> system.lookupByName(name, policy).toList()));
                try {
                    return addresses.of(host).stream();
                } catch (InterruptedIOException e) {
                    throw new UnknownHostException(e.getMessage());
                }
            }

            @Override
            public String lookupByAddress(byte[] address) throws UnknownHostException {
                return system.lookupByAddress(address);
            }
        };
    }
}
