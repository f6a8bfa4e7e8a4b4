package io.holdfast.cli.cluster;

import io.holdfast.cli.output.CommandFailure;
import io.holdfast.server.config.ConfigException;
import io.holdfast.server.config.ConfigFile;
import io.holdfast.server.config.MemberConfig;
import io.holdfast.server.tls.CertificateAuthority;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Makes the files of {@link CertsCommand}. It is a class of its own, because the help of all commands must work without
 * the jars of the server.
 */
final class CertificateFiles {
    private CertificateFiles() {}

    /** {@return the ids of the members in a configuration, each with the hosts in its addresses} */
    static Map<String, List<String>> members(Path config) {
        try {
            Map<String, List<String>> members = new LinkedHashMap<>();
            for (MemberConfig member : ConfigFile.loadWithoutNode(config).members()) {
                members.put(
                        member.id(),
                        Stream.of(member.client(), member.raft())
                                .map(address -> address.host().replaceAll("[\\[\\]]", "")) // IPv6
                                .distinct()
                                .toList());
            }
            return members;
        } catch (ConfigException e) {
            throw CommandFailure.usage("config", String.valueOf(e.getMessage()));
        }
    }

    /**
     * Makes certificates, and first an authority if the folder contains none.
     *
     * @param folder where the files will be
     * @param names the names of the certificates and their files
     * @param hosts the hosts of the certificates that belong to nodes
     */
    static void make(Path folder, List<String> names, Map<String, List<String>> hosts) {
        Path certificate = folder.resolve("ca.pem");
        Path key = folder.resolve("ca.key");
        if (Files.exists(certificate) != Files.exists(key)) {
            throw CommandFailure.usage(
                    "dir",
                    folder + " contains only one of the files of an authority: add "
                            + (Files.exists(key) ? "ca.pem" : "ca.key") + ", or choose another folder with --dir");
        }
        try {
            Files.createDirectories(folder);
            try (CertificateAuthority authority = Files.notExists(certificate) && Files.notExists(key)
                    ? CertificateAuthority.create(certificate, key)
                    : CertificateAuthority.open(certificate, key)) {
                for (String name : names) {
                    authority.issue(
                            name,
                            hosts.getOrDefault(name, List.of()),
                            folder.resolve(name + ".pem"),
                            folder.resolve(name + ".key"));
                }
            }
        } catch (IOException e) {
            throw CommandFailure.usage("dir", "cannot make the certificates in " + folder + ": " + e.getMessage());
        }
    }
}
