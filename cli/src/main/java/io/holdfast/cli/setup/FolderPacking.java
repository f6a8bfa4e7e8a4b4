package io.holdfast.cli.setup;

import io.holdfast.cli.cluster.ApplicationEndpoints;
import io.holdfast.cli.cluster.VariablesFile;
import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.process.SecretFiles;
import io.holdfast.server.config.ConfigKeys;
import io.holdfast.server.config.ServerConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Writes the files that are derived from the operator's folder: the file for each host, the operator's variables, and
 * the script that fetches backups.
 */
record FolderPacking(Path folder, Path tls) {
    static Path hostFile(Path folder, ServerConfig config) {
        return folder.resolve(MemberCertificates.nameOf(config) + HostFile.ENDING);
    }

    static String endpointsOf(ServerConfig config) {
        return config.members().stream().map(it -> it.client().toString()).collect(Collectors.joining(","));
    }

    /**
     * {@return the file for a host}
     *
     * @param made what hosts get instead of the files with these names
     */
    Path pack(ServerConfig config, Map<String, byte[]> made) throws IOException {
        Map<String, byte[]> files = new TreeMap<>(Map.of(HostFile.CONFIGURATION, Files.readAllBytes(config.file())));
        for (String name : HostFile.namedBy(config)) {
            Path file = Files.exists(tls.resolve(name)) ? tls.resolve(name) : folder.resolve(name);
            if ((Files.notExists(file) && !made.containsKey(name)) || name.equals("ca.key")) {
                throw CommandFailure.usage(
                        "config",
                        config.file() + " names " + name
                                + "; it must be a file in this folder or in tls, and not the authority's key");
            }
            files.put(name, made.containsKey(name) ? made.get(name) : Files.readAllBytes(file));
        }
        Path file = hostFile(folder, config);
        SecretFiles.replace(file, new HostFile(files).toBytes());
        return file;
    }

    /** {@return the script that fetches a backup} The operator can adapt it, so it is written only if it is missing. */
    Path writeFetchJob() throws IOException {
        Path file = folder.toAbsolutePath().normalize().resolve("fetch-backup");
        if (Files.notExists(file)) {
            SecretFiles.replace(file, """
                    #!/bin/sh
                    # Fetches a backup into the folder "backups", and deletes its own backups after 30 days.
                    set -eu
                    umask 077
                    cd "$(dirname "$0")"
                    . ./ops.env
                    PATH=$PATH:/usr/local/bin:$HOME/.local/bin
                    mkdir -p backups
                    holdfast backup "backups/fetched-$(date -u +%Y%m%dT%H%M%SZ).zip" --force >/dev/null
                    find backups -name 'fetched-*.zip' -mtime +30 -exec rm {} +
                    """);
            Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwx------"));
        }
        return file;
    }

    Path writeVariables(ServerConfig first, Optional<String> sharedEndpoint, Path token) throws IOException {
        Path root = folder.toAbsolutePath().normalize();
        Map<String, String> variables = new LinkedHashMap<>();
        variables.put("HOSTS", String.join(" ", MemberConfigurations.hostsOf(first.members())));
        variables.put("HOLDFAST_ENDPOINTS", endpointsOf(first));
        sharedEndpoint.ifPresent(it -> variables.put(ApplicationEndpoints.VARIABLE, it));
        variables.put("HOLDFAST_TLS_CA", root.resolve("tls/ca.pem").toString());
        if (first.get(ConfigKeys.TLS_CLIENT_CA).isPresent()) {
            // The nodes accept each other's certificates at the ports for clients.
            variables.put(
                    "HOLDFAST_TLS_CERTIFICATE",
                    root.resolve("tls/" + MemberCertificates.nameOf(first) + ".pem")
                            .toString());
            variables.put(
                    "HOLDFAST_TLS_KEY",
                    root.resolve("tls/" + MemberCertificates.nameOf(first) + ".key")
                            .toString());
        }
        if (Files.exists(token) || first.get(ConfigKeys.ACCESS_TOKENS).isPresent()) {
            variables.put(
                    "HOLDFAST_ACCESS_TOKEN_FILE",
                    root.resolve(token.getFileName()).toString());
        }
        Path file = folder.resolve("ops.env");
        SecretFiles.replace(file, VariablesFile.text(variables));
        return file;
    }
}
