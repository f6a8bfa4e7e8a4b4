package io.holdfast.cli.setup;

import io.holdfast.cli.cluster.CertificateFiles;
import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.output.Printer;
import io.holdfast.protocol.Pem;
import io.holdfast.server.config.ConfigKeys;
import io.holdfast.server.config.ServerConfig;
import io.holdfast.statemachine.ratis.identity.FormerMembers;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The authority and the certificates of the members, in the folder {@code tls} of the operator's folder. */
final class MemberCertificates {
    private final Path tls;

    MemberCertificates(Path tls) {
        this.tls = tls;
    }

    /** {@return the name of a node's certificate without its ending, which also names the file for its host} */
    static String nameOf(ServerConfig config) {
        return config.get(ConfigKeys.TLS_CERTIFICATE)
                .map(it -> it.getFileName().toString())
                .filter(it -> it.endsWith(".pem") && HostFile.namedBy(config).contains(it))
                .map(it -> it.substring(0, it.length() - ".pem".length()))
                .orElseThrow(() -> CommandFailure.usage(
                        "config",
                        config.file().getFileName()
                                + " needs a tls.certificate of the form HOST.pem, without a folder"));
    }

    private Path fileOf(ServerConfig config) {
        return tls.resolve(nameOf(config) + ".pem");
    }

    /** Requires the authority, and also its key if a certificate is missing or will be renewed. */
    void requireAuthority(List<ServerConfig> configs, Optional<SharedName> shared, boolean isRenewing)
            throws IOException {
        boolean signs = isRenewing;
        for (ServerConfig it : configs) {
            signs |= Files.notExists(fileOf(it))
                    || (shared.isPresent() && shared.get().isMissingIn(fileOf(it)));
        }
        for (String name : signs ? List.of("ca.pem", "ca.key") : List.of("ca.pem")) {
            if (Files.notExists(tls.resolve(name))) {
                throw CommandFailure.usage(
                        "dir",
                        tls.resolve(name)
                                + " is missing, so nothing was changed. Take it from your copy of the folder, or see"
                                + " 'A lost folder' in docs/operators/security.md");
            }
        }
    }

    void createMissingAuthority() {
        if (Files.notExists(tls.resolve("ca.pem"))) {
            CertificateFiles.make(tls, List.of(), Map.of());
        }
    }

    /** Makes the missing certificates, and adds the shared name to each. */
    void complete(List<ServerConfig> configs, Optional<SharedName> shared) throws IOException {
        Map<String, List<String>> missing = new LinkedHashMap<>();
        for (ServerConfig it : configs) {
            if (Files.notExists(fileOf(it))) {
                missing.put(
                        nameOf(it),
                        List.of(it.self().client().host(), it.self().raft().host()));
            }
        }
        if (!missing.isEmpty()) {
            CertificateFiles.make(tls, List.copyOf(missing.keySet()), missing);
        }
        for (ServerConfig it : configs) {
            if (shared.isPresent() && shared.get().isMissingIn(fileOf(it))) {
                CertificateFiles.renew(
                        tls, List.of(nameOf(it)), List.of(shared.get().name()));
            }
        }
    }

    void renew(List<ServerConfig> configs) {
        CertificateFiles.renew(
                        tls, configs.stream().map(MemberCertificates::nameOf).toList(), List.of())
                .forEach((file, end) -> Printer.note("renewed " + file + " until " + end));
    }

    /** A host that returns under its name gets a new key, so that its old disk stays useless. */
    void retireKeys(List<ServerConfig> removed, List<ServerConfig> present) throws IOException {
        for (ServerConfig config : removed) {
            String name = nameOf(config);
            if (Files.exists(fileOf(config))
                    && present.stream().noneMatch(it -> nameOf(it).equals(name))) {
                Files.deleteIfExists(tls.resolve(name + ".key"));
                Files.delete(fileOf(config));
            }
        }
    }

    String keyOf(ServerConfig config) throws IOException {
        Path file = fileOf(config);
        try {
            return FormerMembers.keyOf(
                    Pem.certificates(file.toString(), Files.readAllBytes(file)).getFirst());
        } catch (CertificateException e) {
            throw CommandFailure.usage("dir", e.getMessage() + "; delete it and its key, and repeat this command");
        }
    }
}
