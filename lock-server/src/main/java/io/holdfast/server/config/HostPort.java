package io.holdfast.server.config;

import io.holdfast.protocol.Passwords;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Optional;

/**
 * A network address with a port.
 *
 * @param host a host name or IP address; an IPv6 address without brackets
 * @param port 1 to 65535
 */
public record HostPort(String host, int port) {
    /** The allowed texts, in words. */
    public static final String LIMIT = "host:port, with a port of 1 to 65535";

    /**
     * Parses {@code host:port} or {@code [IPv6 address]:port}.
     *
     * @param text the text
     * @return the address; empty if the text is not one
     */
    public static Optional<HostPort> parse(String text) {
        int colon = text.lastIndexOf(':');
        if (colon < 1) {
            return Optional.empty();
        }
        String host = text.substring(0, colon);
        if (host.startsWith("[") && host.endsWith("]")) {
            host = host.substring(1, host.length() - 1);
        } else if (host.indexOf(':') >= 0) {
            return Optional.empty();
        }
        Optional<Integer> port = port(text.substring(colon + 1));
        boolean isHost = !host.isEmpty() && host.chars().noneMatch(c -> c <= ' ' || "/[]@?#".indexOf(c) >= 0);
        String found = host;
        return isHost ? port.map(number -> new HostPort(found, number)) : Optional.empty();
    }

    /** {@return what to correct in a text that is not an address, if that is known} */
    static Optional<String> hint(String text) {
        if (text.contains("://")) {
            return Optional.of("Leave out " + text.substring(0, text.indexOf("://") + 3));
        }
        int colon = text.lastIndexOf(':');
        Optional<Integer> onlyPort = colon <= 0 ? port(text.substring(colon + 1)) : Optional.empty();
        if (onlyPort.isPresent()) {
            return Optional.of("The host is missing, for example 127.0.0.1:" + onlyPort.get());
        }
        if (colon < 0) {
            return Optional.of("The port is missing, for example " + Passwords.hide(text) + ":7401");
        }
        return text.indexOf(':') != colon && !text.startsWith("[")
                ? Optional.of("An IPv6 address needs brackets, for example [::1]:7401")
                : Optional.empty();
    }

    private static Optional<Integer> port(String text) {
        boolean isNumber = !text.isEmpty() && text.length() <= 5 && text.chars().allMatch(c -> c >= '0' && c <= '9');
        int number = isNumber ? Integer.parseInt(text) : 0;
        return number >= 1 && number <= 65_535 ? Optional.of(number) : Optional.empty();
    }

    /** {@return whether only this machine can reach the address. Looks up a host name; false if it is unknown} */
    public boolean isLoopback() {
        try {
            return InetAddress.getByName(host).isLoopbackAddress();
        } catch (UnknownHostException e) {
            return false;
        }
    }

    @Override
    public String toString() {
        return (host.indexOf(':') >= 0 ? "[" + host + "]" : host) + ":" + port;
    }
}
