package io.holdfast.cli.cluster;

import com.google.common.net.InetAddresses;
import io.holdfast.cli.options.OutputOptions;
import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.output.ExitCode;
import io.holdfast.cli.output.JsonObject;
import io.holdfast.cli.output.ShellWords;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code holdfast certs}. */
@Command(
        name = "certs",
        description = "Makes or renews TLS certificates for nodes and clients.",
        footer = {
            "",
            "Makes an authority (ca.pem, ca.key), a certificate for each node, and one for clients, and prints how to"
                    + " use them. Overwrites no file, except with --renew. If the folder contains an authority, it signs the new"
                    + " certificates, which last as long as it does. A client also gets NAME.p12 for browsers.",
            "",
            "Examples:",
            "  holdfast certs lock-1 lock-2 lock-3,10.0.0.3",
            "  holdfast certs --config /etc/holdfast/node.yaml",
            "  holdfast certs --client shop",
            "  holdfast certs --renew"
        })
public final class CertsCommand implements Callable<ExitCode> {
    private static final String FILE_NAME = "[A-Za-z0-9][A-Za-z0-9._-]*";

    @Parameters(
            arity = "0..*",
            paramLabel = "HOST",
            description = "The host in the 'client' and 'raft' address of a node. If it has several names or IP"
                    + " addresses, separate them with commas. The first one names the files; fd00::1 becomes"
                    + " ipv6-fd00--1.")
    private List<String> hosts = List.of();

    @Option(
            names = "--config",
            paramLabel = "FILE",
            description = "Make a certificate for each member in this configuration of a node.")
    private @Nullable Path config;

    @Option(
            names = "--client",
            paramLabel = "NAME",
            description = "Make a certificate for this client (default: 'client', together with a new authority).")
    private List<String> clients = List.of();

    @Option(names = "--dir", paramLabel = "DIR", defaultValue = "tls", description = "The folder (default: tls).")
    private Path folder = Path.of("tls");

    @Option(
            names = "--renew",
            description =
                    "Make the named certificates, or all in the folder, last as long as the authority. Their keys stay.")
    private boolean isRenewing;

    @Mixin
    private OutputOptions output = new OutputOptions();

    @Override
    public ExitCode call() {
        Map<String, List<String>> nodes = nodes();
        if (isRenewing) {
            return renew(nodes);
        }
        boolean isNew = Files.notExists(folder.resolve("ca.pem")) && Files.notExists(folder.resolve("ca.key"));
        List<String> names = new ArrayList<>(nodes.keySet());
        names.addAll(clients.isEmpty() && isNew ? List.of("client") : clients);
        if (names.isEmpty()) {
            throw CommandFailure.usage("hosts", "name the hosts of the nodes, or give --config FILE or --client NAME");
        }
        requireNewFiles(names);
        CertificateFiles.make(folder, names, nodes);
        return output.print(json(names, nodes), text(names, nodes));
    }

    private ExitCode renew(Map<String, List<String>> nodes) {
        if (hosts.stream().anyMatch(host -> host.contains(","))) {
            throw CommandFailure.usage(
                    "hosts", "--renew keeps the hosts of a certificate: give only the first one, which names its file");
        }
        List<String> names = new ArrayList<>(nodes.keySet());
        names.addAll(clients);
        List<JsonObject> json = new ArrayList<>();
        StringBuilder text = new StringBuilder();
        CertificateFiles.renew(folder, names, List.of()).forEach((file, expires) -> {
            json.add(new JsonObject().put("certificate", file.toString()).put("expires", expires.toString()));
            text.append("renewed ")
                    .append(file)
                    .append(" until ")
                    .append(expires)
                    .append('\n');
        });
        return output.print(
                new JsonObject()
                        .put("authority", folder.resolve("ca.pem").toString())
                        .put("certificates", json),
                text + "Copy each file to its host. Running nodes use it within two seconds; restart Java clients.");
    }

    /** {@return the names for the files of each node, with its hosts} */
    private Map<String, List<String>> nodes() {
        Map<String, List<String>> nodes = new LinkedHashMap<>();
        if (config != null) {
            nodes.putAll(CertificateFiles.members(config));
        }
        for (String host : hosts) {
            List<String> names = Stream.of(host.split(",", -1))
                    .map(name -> name.replaceFirst("^\\[(.*:.*)]$", "$1"))
                    .toList();
            nodes.put(fileName(names.getFirst()), names);
        }
        return nodes;
    }

    /** A file name has no colon, because {@code scp} would take its beginning for a host. */
    private static String fileName(String host) {
        return host.contains(":") && InetAddresses.isInetAddress(host) ? "ipv6-" + host.replace(':', '-') : host;
    }

    private void requireNewFiles(List<String> names) {
        for (String name : names) {
            if (!name.matches(FILE_NAME) || name.equals("ca") || names.indexOf(name) != names.lastIndexOf(name)) {
                throw CommandFailure.usage(
                        "hosts",
                        "'" + name
                                + "' cannot be the name of a certificate: use letters, digits, dots and hyphens, each"
                                + " name once, and not 'ca'");
            }
            for (Path file : List.of(file(name, ".pem"), file(name, ".key"))) {
                if (Files.exists(file)) {
                    throw CommandFailure.usage(
                            "dir",
                            file
                                    + " exists, so nothing was made: renew it with --renew, delete it, or choose another folder with --dir");
                }
            }
        }
    }

    private Path file(String name, String ending) {
        return folder.resolve(name + ending);
    }

    private JsonObject json(List<String> names, Map<String, List<String>> nodes) {
        return new JsonObject()
                .put("authority", folder.resolve("ca.pem").toString())
                .put(
                        "certificates",
                        names.stream()
                                .map(name -> new JsonObject()
                                        .put("name", name)
                                        .put("hosts", nodes.getOrDefault(name, List.of()))
                                        .put("certificate", file(name, ".pem").toString())
                                        .put("key", file(name, ".key").toString()))
                                .toList());
    }

    private String text(List<String> names, Map<String, List<String>> nodes) {
        StringBuilder text = new StringBuilder("Made certificates for ")
                .append(String.join(", ", names))
                .append(" in ")
                .append(folder);
        if (!nodes.keySet().containsAll(names)) {
            text.append(
                    "\nA browser can import the .p12 file of a client; its password is " + BrowserCertificate.PASSWORD);
        }
        if (!nodes.isEmpty()) {
            String node = nodes.keySet().iterator().next();
            text.append(String.format(Locale.ROOT, """


                Copy ca.pem and the two files of each node into the folder of its configuration. Keep ca.key elsewhere.
                Add to the configuration of %s, and the same with its own files to that of each other node:

                tls:
                  certificate: %s.pem
                  key: %s.key
                  ca: ca.pem
                  client-ca: ca.pem        # optional: clients must show a certificate
                  # principals: all-ports  # it also names their principal at the Redis, etcd and ZooKeeper ports
                  raft: required""", node, node, node));
        }
        names.stream()
                .filter(name -> !nodes.containsKey(name))
                .forEach(name -> text.append("\n\nOptions for ")
                        .append(name)
                        .append(":\n  --tls-ca ")
                        .append(ShellWords.quoted(folder.resolve("ca.pem").toString()))
                        .append(" --tls-certificate ")
                        .append(ShellWords.quoted(file(name, ".pem").toString()))
                        .append(" --tls-key ")
                        .append(ShellWords.quoted(file(name, ".key").toString())));
        return text.toString();
    }
}
