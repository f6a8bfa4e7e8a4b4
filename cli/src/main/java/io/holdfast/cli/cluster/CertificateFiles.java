package io.holdfast.cli.cluster;

import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.output.Printer;
import io.holdfast.cli.process.SecretFiles;
import io.holdfast.protocol.Pem;
import io.holdfast.server.config.ConfigException;
import io.holdfast.server.config.ConfigFile;
import io.holdfast.server.config.HostPort;
import io.holdfast.server.config.MemberConfig;
import io.holdfast.server.tls.CertificateAuthority;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Makes the files of {@link CertsCommand}. It is a class of its own, because the help of all commands must work without
 * the jars of the server.
 */
public final class CertificateFiles {
    private CertificateFiles() {}

    /** {@return the ids of the members in a configuration, each with the hosts in its addresses} */
    static Map<String, List<String>> members(Path config) {
        try {
            Map<String, List<String>> members = new LinkedHashMap<>();
            for (MemberConfig member : ConfigFile.loadWithoutNode(config).members()) {
                members.put(
                        member.id(),
                        Stream.of(member.client(), member.raft())
                                .map(HostPort::host)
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
    public static void make(Path folder, List<String> names, Map<String, List<String>> hosts) {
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
            CertificateAuthority authority = Files.exists(key)
                    ? CertificateAuthority.open(certificate, key)
                    : CertificateAuthority.create(certificate, key);
            for (String name : names) {
                authority.issue(
                        name,
                        hosts.getOrDefault(name, List.of()),
                        folder.resolve(name + ".pem"),
                        folder.resolve(name + ".key"));
                if (!hosts.containsKey(name)) {
                    BrowserCertificate.make(folder, name);
                }
            }
        } catch (IOException e) {
            throw CommandFailure.usage("dir", "cannot make the certificates in " + folder + ": " + e.getMessage());
        }
    }

    /**
     * {@return only the certificates in a file} The file of an authority can also contain its key, which no application
     * may get.
     */
    public static String certificatesIn(Path file) throws IOException {
        return Pem.text(Pem.certificates(file));
    }

    /** Makes the files {@code .pem} and {@code .key} of a client, whose names begin with a path. */
    public static void issueForClient(Path authorityCertificate, Path authorityKey, String name, Path files)
            throws IOException {
        CertificateAuthority.open(authorityCertificate, authorityKey)
                .issue(name, List.of(), Path.of(files + ".pem"), Path.of(files + ".key"));
    }

    /**
     * Renews certificates with the authority in their folder. Changes no file unless all can be signed.
     *
     * @param names the names of the certificates; empty for all that the authority has signed
     * @param addedHosts DNS names that each certificate of a node gets in addition
     * @return the files that were replaced, and when each certificate expires now
     */
    public static Map<Path, Instant> renew(Path folder, List<String> names, List<String> addedHosts) {
        Path authority = folder.resolve("ca.pem");
        Path key = folder.resolve("ca.key");
        List<Path> named =
                names.stream().map(name -> folder.resolve(name + ".pem")).toList();
        for (Path file :
                Stream.concat(Stream.of(authority, key), named.stream()).toList()) {
            if (!Files.exists(file)) {
                throw CommandFailure.usage(
                        "dir",
                        file
                                + " does not exist, so nothing was renewed: name the folder with the authority and the certificates with --dir");
            }
        }
        try (Stream<Path> all = Files.list(folder)) {
            CertificateAuthority signer = CertificateAuthority.open(authority, key);
            List<Path> files = named.isEmpty()
                    ? all.filter(file -> file.toString().endsWith(".pem") && !file.equals(authority))
                            .sorted()
                            .toList()
                    : named;
            Map<Path, String> renewed = new LinkedHashMap<>();
            for (Path file : files) {
                signer.renew(file, signer.expires(), addedHosts).ifPresent(it -> renewed.put(file, it));
                if (!renewed.containsKey(file)) {
                    String problem = file + " is not a certificate that " + authority + " has signed";
                    if (!named.isEmpty()) {
                        throw CommandFailure.usage("hosts", problem + ", so nothing was renewed");
                    }
                    Printer.note("not renewed: " + problem);
                }
            }
            if (renewed.isEmpty()) {
                throw CommandFailure.usage(
                        "dir", folder + " contains no certificate that " + authority + " has signed");
            }
            Map<Path, Instant> expiries = new LinkedHashMap<>();
            for (Map.Entry<Path, String> entry : renewed.entrySet()) {
                SecretFiles.update(entry.getKey().toRealPath(), entry.getValue());
                expiries.put(entry.getKey(), signer.expires());
                String name = entry.getKey().getFileName().toString().replaceFirst("\\.pem$", "");
                Path forBrowsers = folder.resolve(name + BrowserCertificate.ENDING);
                if (Files.exists(forBrowsers) && !BrowserCertificate.renew(folder, name)) {
                    Printer.note("not renewed: " + forBrowsers + " was made by another program; make it again");
                }
            }
            if (signer.expires().isBefore(Instant.now().plus(Duration.ofDays(365)))) {
                Printer.note(
                        "the certificates expire with their authority, in less than a year; docs/operators/security.md#tls shows how to change it");
            }
            return expiries;
        } catch (IOException e) {
            throw CommandFailure.usage("dir", "cannot renew the certificates in " + folder + ": " + e.getMessage());
        }
    }
}
