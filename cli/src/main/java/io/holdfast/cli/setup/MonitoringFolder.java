package io.holdfast.cli.setup;

import io.holdfast.cli.cluster.CertificateFiles;
import io.holdfast.cli.output.Printer;
import io.holdfast.cli.process.SecretFiles;
import io.holdfast.server.config.ConfigKeys;
import io.holdfast.server.config.ConfigText;
import io.holdfast.server.config.HostPort;
import io.holdfast.server.config.ServerConfig;
import io.holdfast.statemachine.disk.Folders;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;

/** The folder in which {@code init} puts all that Prometheus and Grafana need for one cluster. */
final class MonitoringFolder {
    static final String NAME = "monitoring";

    /** The operator can adapt these, so they are written only if they are missing. */
    private static final List<String> EDITABLE = List.of("alerts.yaml", "grafana-dashboard.json");

    private final Path folder;
    private final Path tls;

    MonitoringFolder(Path folder, Path tls) {
        this.folder = folder;
        this.tls = tls;
    }

    /**
     * Updates the files for Prometheus, and returns the path for its access token. If no node has an HTTP port, writes
     * nothing and returns empty.
     */
    Optional<Path> update(List<ServerConfig> configs) throws IOException {
        List<String> targets = configs.stream()
                .flatMap(node -> node.get(ConfigKeys.BIND_HTTP).stream()
                        .map(http -> new HostPort(node.self().client().host(), http.port())))
                .map(ConfigText::scalar)
                .toList();
        if (targets.isEmpty()) {
            return Optional.empty();
        }
        if (Files.notExists(folder)) {
            Files.createDirectory(folder);
            Folders.makePrivate(folder);
        }
        for (String name : EDITABLE) {
            if (Files.notExists(folder.resolve(name))) {
                try (InputStream in = Objects.requireNonNull(MonitoringFolder.class.getResourceAsStream(name))) {
                    SecretFiles.replace(folder.resolve(name), in.readAllBytes());
                }
            }
        }
        SecretFiles.replace(folder.resolve("holdfast-ca.pem"), CertificateFiles.certificatesIn(tls.resolve("ca.pem")));
        SecretFiles.replace(
                folder.resolve("prometheus.yaml"),
                String.format(
                        Locale.ROOT,
                        """
                # 'holdfast init' writes this file again when the hosts change. Its paths are relative to its folder.
                global: { scrape_interval: 15s, evaluation_interval: 15s }
                rule_files: [alerts.yaml]
                scrape_configs:
                  - job_name: holdfast
                    scheme: https
                    tls_config: { ca_file: holdfast-ca.pem%s }
                    authorization: { credentials_file: holdfast-token }
                    static_configs:
                      - targets: [%s]
                        labels: { cluster: %s }
                """,
                        clientCertificate(configs),
                        String.join(", ", targets),
                        ConfigText.scalar(configs.getFirst().cluster())));
        return Optional.of(folder.resolve("holdfast-token"));
    }

    /** {@return further keys of {@code tls_config}, if the nodes require a client certificate} */
    private String clientCertificate(List<ServerConfig> configs) throws IOException {
        List<String> authorities = configs.stream()
                .flatMap(it -> it.get(ConfigKeys.TLS_CLIENT_CA).stream())
                .map(it -> it.getFileName().toString())
                .distinct()
                .toList();
        if (authorities.isEmpty()) {
            return "";
        }
        if (Files.notExists(folder.resolve("holdfast-client.pem"))) {
            if (authorities.equals(List.of("ca.pem")) && Files.exists(tls.resolve("ca.key"))) {
                // No principal can have this name, so only the token counts.
                CertificateFiles.issueForClient(
                        tls.resolve("ca.pem"),
                        tls.resolve("ca.key"),
                        "client of Prometheus",
                        folder.resolve("holdfast-client"));
            } else {
                Printer.note("warning: the nodes require a client certificate. Add one to " + folder
                        + " as holdfast-client.pem and holdfast-client.key");
            }
        }
        return ", cert_file: holdfast-client.pem, key_file: holdfast-client.key";
    }
}
