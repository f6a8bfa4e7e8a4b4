package io.holdfast.cli.cluster;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.holdfast.cli.options.ClientOptions;
import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.output.Printer;
import io.holdfast.cli.output.ShellWords;
import io.holdfast.cli.process.SecretFiles;
import io.holdfast.cli.process.TemporaryFolder;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.internal.shared.ClientVariables;
import io.holdfast.protocol.Pem;
import io.holdfast.server.access.AccessTokens;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that put an access token into a folder, together with all else that its application needs. */
final class AccessFolder {
    private static final String AUTHORITY = "ca.pem";
    private static final String TOKEN = "token";
    private static final String CERTIFICATE = "client";

    /** The id of a token is the beginning of its hash. */
    private static final int ID_DIGITS = 12;

    @Option(
            names = "--dir",
            paramLabel = "DIR",
            description = "Instead of printing the token, put it into a folder, with the authority's certificate, and"
                    + " the variables in NAME.env.")
    private @Nullable Path folder;

    @Option(
            names = "--install-path",
            paramLabel = "DIR",
            description = "Where that folder will be on the host of the application (default: where it is made).")
    private @Nullable Path installPath;

    /** Makes an access token. */
    interface NewToken {
        String make() throws InterruptedException;
    }

    /** {@return whether the token goes to a folder} Refuses wrong options, before a token is made. */
    boolean isGiven() {
        if (installPath != null && (folder == null || !installPath.isAbsolute())) {
            throw CommandFailure.usage(
                    "install-path", "--install-path is '" + installPath + "'; it must begin with /, and needs --dir");
        }
        if (folder == null) {
            return false;
        }
        if (place().toString().chars().anyMatch(Character::isISOControl)) {
            throw CommandFailure.usage("dir", "--dir is '" + folder + "'; its path must have no control characters");
        }
        return true;
    }

    /** {@return the file of variables in the folder} */
    Path variables(String principal) {
        return Objects.requireNonNull(folder).resolve(principal + ".env");
    }

    /** {@return the id of the token in the folder, if that exists} Refuses a folder that is not the principal's. */
    Optional<String> tokenId(String principal) {
        if (folder == null || Files.notExists(folder)) {
            return Optional.empty();
        }
        try {
            if (!Files.isRegularFile(variables(principal)) || !Files.isRegularFile(folder.resolve(TOKEN))) {
                throw CommandFailure.usage(
                        "dir",
                        "--dir is '" + folder + "'; it must not exist yet, or be the folder of '" + principal
                                + "', with the files " + TOKEN + " and " + principal + ".env");
            }
            if (installPath != null
                    && !Files.readString(variables(principal))
                            .contains("="
                                    + ShellWords.quoted(
                                            installPath.resolve(TOKEN).toString()))) {
                throw CommandFailure.usage(
                        "install-path",
                        "--install-path is '" + installPath + "', but " + variables(principal)
                                + " names another place; edit that file, or make a new folder");
            }
            String token = Files.readString(folder.resolve(TOKEN)).strip();
            return Optional.of(AccessTokens.hash(token).substring(0, ID_DIGITS));
        } catch (IOException e) {
            throw CommandFailure.usage("dir", "cannot read the folder " + folder + ": " + e);
        }
    }

    /**
     * Gives an existing folder the present authority and endpoints, and new credentials. Its files keep their owners.
     */
    private void renew(String principal, HoldfastClient client, ClientOptions operator, NewToken token)
            throws InterruptedException {
        Path target = Objects.requireNonNull(folder);
        try {
            Optional<Path> authority = operator.authorityFile();
            if (authority.isPresent() && Files.exists(target.resolve(AUTHORITY))) {
                SecretFiles.update(target.resolve(AUTHORITY), CertificateFiles.certificatesIn(authority.get()));
            }
            SecretFiles.update(
                    variables(principal),
                    ApplicationEndpoints.renewed(Files.readString(variables(principal), ISO_8859_1), client));
            if (isIssuedFor(principal, target.resolve(CERTIFICATE + ".pem"))) {
                renewCertificate(principal, authority, target);
            }
            SecretFiles.update(target.resolve(TOKEN), token.make() + "\n");
        } catch (IOException e) {
            throw CommandFailure.usage("dir", "cannot renew the folder " + target + ": " + e);
        }
    }

    /** {@return whether this command has made a certificate} The user can have added another one. */
    private static boolean isIssuedFor(String principal, Path certificate) throws IOException {
        try {
            X509Certificate own =
                    Pem.certificates(principal, Files.readAllBytes(certificate)).getFirst();
            return own.getSubjectX500Principal().getName().equals("CN=client of " + principal);
        } catch (NoSuchFileException | CertificateException e) {
            return false;
        }
    }

    private static void renewCertificate(String principal, Optional<Path> authority, Path target) throws IOException {
        Optional<Path> key = keyOf(authority);
        if (key.isEmpty()) {
            Printer.note("warning: " + target.resolve(CERTIFICATE + ".pem")
                    + " was not renewed, because the key of the authority is not here");
            return;
        }
        try (TemporaryFolder work = TemporaryFolder.create("renew")) {
            Path issued = work.path().resolve(CERTIFICATE);
            CertificateFiles.issueForClient(authority.orElseThrow(), key.get(), "client of " + principal, issued);
            for (String ending : List.of(".key", ".pem")) {
                SecretFiles.update(target.resolve(CERTIFICATE + ending), Files.readString(Path.of(issued + ending)));
            }
        }
    }

    private static Optional<Path> keyOf(Optional<Path> authority) {
        return authority.map(it -> it.resolveSibling("ca.key")).filter(Files::isReadable);
    }

    private Path place() {
        return installPath != null
                ? installPath
                : Objects.requireNonNull(folder).toAbsolutePath().normalize();
    }

    /**
     * Renews the folder, or makes it. A new one gets its name only when it is complete. The token is made last.
     *
     * @param operator the connection of this command, whose authority the application trusts too
     * @return the file of variables
     */
    Path write(String principal, HoldfastClient client, ClientOptions operator, NewToken token)
            throws InterruptedException {
        Path target = Objects.requireNonNull(folder);
        if (tokenId(principal).isPresent()) {
            renew(principal, client, operator, token);
            return variables(principal);
        }
        Map<String, String> variables = new LinkedHashMap<>();
        variables.put("HOLDFAST_ENDPOINTS", ApplicationEndpoints.of(client));
        ApplicationEndpoints.identityOf(client).ifPresent(it -> variables.put(ClientVariables.CLUSTER_IDENTITY, it));
        Optional.ofNullable(System.getenv("HOLDFAST_HTTP_ENDPOINTS"))
                .ifPresent(it -> variables.put("HOLDFAST_HTTP_ENDPOINTS", it));
        try {
            Path parent =
                    Files.createDirectories(target.toAbsolutePath().normalize().resolveSibling(""));
            try (TemporaryFolder draft = new TemporaryFolder(Files.createTempDirectory(parent, ".holdfast-"))) {
                Path files = Files.createDirectory(draft.path().resolve("files"));
                Files.setPosixFilePermissions(files, PosixFilePermissions.fromString("rwx------"));
                addTls(principal, operator, files, variables);
                variables.put(
                        "HOLDFAST_ACCESS_TOKEN_FILE", place().resolve(TOKEN).toString());
                SecretFiles.replace(files.resolve(TOKEN), token.make() + "\n");
                // The cluster has accepted the name of the principal by now, so it is fit for a file.
                Files.writeString(files.resolve(principal + ".env"), VariablesFile.text(variables));
                Files.move(files, target);
            }
        } catch (IOException e) {
            throw CommandFailure.usage("dir", "cannot make the folder " + target + ": " + e);
        }
        return variables(principal);
    }

    private void addTls(String principal, ClientOptions operator, Path files, Map<String, String> variables)
            throws IOException {
        Optional<Path> authority = operator.authorityFile();
        if (authority.isPresent()) {
            Files.writeString(files.resolve(AUTHORITY), CertificateFiles.certificatesIn(authority.get()));
            variables.put("HOLDFAST_TLS_CA", place().resolve(AUTHORITY).toString());
        } else if (operator.usesTls()) {
            variables.put("HOLDFAST_TLS_CA", "system");
        }
        if (operator.certificateExpires().isEmpty()) {
            return;
        }
        variables.put(
                "HOLDFAST_TLS_CERTIFICATE",
                place().resolve(CERTIFICATE + ".pem").toString());
        variables.put("HOLDFAST_TLS_KEY", place().resolve(CERTIFICATE + ".key").toString());
        Optional<Path> key = keyOf(authority);
        if (key.isEmpty()) {
            Printer.note("warning: this command shows a client certificate, so the application probably needs one too."
                    + " Add it to the folder as client.pem and client.key");
            return;
        }
        // No principal can have this name, so only the token counts, and its removal ends the access.
        CertificateFiles.issueForClient(
                authority.orElseThrow(), key.get(), "client of " + principal, files.resolve(CERTIFICATE));
    }

    /** {@return what to do with the folder} */
    String advice(Path variables) {
        Path installed = place().resolve(variables.getFileName());
        return "made " + folder + ". Keep it secret, and let the user of the application own it"
                + (installPath == null ? "" : " at " + installPath) + ". Load its variables:"
                + "\n  shell, crontab   " + VariablesFile.loadCommand(installed)
                + "\n  systemd unit     EnvironmentFile=" + installed
                + "\n  docker, node     --env-file " + ShellWords.quoted(installed.toString());
    }
}
