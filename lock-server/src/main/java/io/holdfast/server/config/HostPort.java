package io.holdfast.server.config;

import com.google.common.net.HostAndPort;
import io.holdfast.server.text.Passwords;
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
        try {
            HostAndPort parts = HostAndPort.fromString(text);
            return parts.getHost().matches("[^\\x00-\\x20/\\[\\]@?#]+") && parts.getPortOrDefault(0) > 0
                    ? Optional.of(new HostPort(parts.getHost(), parts.getPort()))
                    : Optional.empty();
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    /** {@return what to correct in a text that is not an address, if that is known} */
    static Optional<String> hint(String text) {
        if (text.contains("://")) {
            return Optional.of("Leave out " + text.substring(0, text.indexOf("://") + 3));
        }
        if (text.matches(":?\\d{1,5}")) {
            return Optional.of("The host is missing, for example 127.0.0.1:" + text.replace(":", ""));
        }
        if (!text.contains(":")) {
            return Optional.of("The port is missing, for example " + Passwords.hide(text) + ":7401");
        }
        return text.matches("(?!\\[).*:.*:.*")
                ? Optional.of("An IPv6 address needs brackets, for example [::1]:7401")
                : Optional.empty();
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
