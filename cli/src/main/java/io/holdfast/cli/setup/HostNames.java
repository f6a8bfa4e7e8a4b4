package io.holdfast.cli.setup;

import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.output.Printer;
import io.holdfast.protocol.InvisibleCharacters;
import io.holdfast.server.config.HostPort;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;

/** Checks the hosts that an operator has typed. */
final class HostNames {
    private static final int MAX_HOSTS = 9;
    private static final String LABEL = "[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?";

    /** The last part of a name is no number, so that a mistyped IP address does not count as a name. */
    private static final Pattern NAME = Pattern.compile("(?=.{1,200}$)(" + LABEL + "\\.)*(?![0-9]+$)" + LABEL);

    private HostNames() {}

    /** {@return the hosts in the form that configurations and certificates have} */
    static List<String> parse(String field, List<String> typed) {
        List<String> hosts = new ArrayList<>();
        for (String text : typed) {
            String host = InvisibleCharacters.strip(text)
                    .strip()
                    .toLowerCase(Locale.ROOT)
                    .replaceFirst("^\\[(.*:.*)]$", "$1")
                    .replaceFirst("\\.$", "");
            if ((!isAddress(host) && !NAME.matcher(host).matches()) || host.equals("ca")) {
                throw CommandFailure.usage(
                        field,
                        "'" + text
                                + "' is not a host: write its name or IP address without a user or port, and put spaces between hosts");
            }
            if (Set.of("0.0.0.0", "::").contains(host) || hosts.contains(host)) {
                throw CommandFailure.usage(
                        field, "'" + text + "' does not name a further host: each node needs a host of its own");
            }
            hosts.add(host);
        }
        return hosts;
    }

    private static boolean isAddress(String host) {
        return NetUtil.isValidIpV4Address(host) || (NetUtil.isValidIpV6Address(host) && host.matches("[0-9a-f:.]+"));
    }

    /** {@return whether the host is a loopback address on each machine, as in a trial} */
    static boolean isLoopback(String host) {
        return host.equals("localhost") || (isAddress(host) && new HostPort(host, 0).isLoopback());
    }

    /** {@return the start of the names of a host's files} It has no colon, which {@code scp} would misread. */
    static String fileName(String host) {
        return host.contains(":") ? "ipv6-" + host.replace(':', '-') : host;
    }

    /** Refuses a cluster that cannot work, and warns of one that is probably not meant. */
    static void checkCluster(List<String> hosts) {
        if (hosts.isEmpty() || hosts.size() > MAX_HOSTS) {
            throw CommandFailure.usage(
                    "hosts", "the cluster would have " + hosts.size() + " hosts; it must have 1 to " + MAX_HOSTS);
        }
        if (hosts.stream().anyMatch(HostNames::isLoopback) && !hosts.stream().allMatch(HostNames::isLoopback)) {
            throw CommandFailure.usage(
                    "hosts",
                    "the hosts are " + String.join(" ", hosts) + ", but other hosts cannot reach a loopback address");
        }
        if (hosts.size() <= 2) {
            Printer.note(
                    "warning: a cluster of " + hosts.size() + " stops if one host fails; three hosts survive that");
        } else if (hosts.size() % 2 == 0) {
            Printer.note("warning: a cluster of " + hosts.size() + " survives no more failures than one of "
                    + (hosts.size() - 1));
        }
        Map<InetAddress, String> seen = new HashMap<>();
        for (String host : hosts) {
            try {
                String other = seen.putIfAbsent(InetAddress.getByName(host), host);
                if (other != null) {
                    Printer.note("warning: " + other + " and " + host
                            + " have the same address; each node needs a host of its own");
                }
            } catch (UnknownHostException e) {
                Printer.note(
                        "warning: this machine cannot resolve " + host + "; all hosts and clients must be able to");
            }
        }
    }
}
