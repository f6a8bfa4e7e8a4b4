package io.holdfast.cli.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.cli.options.ClientOptions;
import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.output.Printer;
import io.holdfast.cli.process.SecretFiles;
import io.holdfast.cli.process.TemporaryFolder;
import io.holdfast.client.HoldfastClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that put an access token into a folder, together with all else that its application needs. */
final class AccessFolder {
    private static final String AUTHORITY = "ca.pem";
    private static final String TOKEN = "token";
    private static final String CERTIFICATE = "client";

    @Option(
            names = "--dir",
            paramLabel = "DIR",
            description = "Instead of printing the token, make a new folder with it, the authority's certificate, and"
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
        if (Files.exists(folder) || place().toString().chars().anyMatch(Character::isISOControl)) {
            throw CommandFailure.usage(
                    "dir",
                    "--dir is '" + folder
                            + "'; it must be a folder that does not exist yet, without control characters in its path");
        }
        return true;
    }

    private Path place() {
        return installPath != null
                ? installPath
                : Objects.requireNonNull(folder).toAbsolutePath().normalize();
    }

    /**
     * Makes the folder, which gets its name only when it is complete. The token is made last.
     *
     * @param operator the connection of this command, whose authority the application trusts too
     * @return the file of variables
     */
    Path write(String principal, HoldfastClient client, ClientOptions operator, NewToken token)
            throws InterruptedException {
        Path target = Objects.requireNonNull(folder);
        Map<String, String> variables = new LinkedHashMap<>();
        variables.put("HOLDFAST_ENDPOINTS", ApplicationEndpoints.of(client));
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
        return target.resolve(principal + ".env");
    }

    private void addTls(String principal, ClientOptions operator, Path files, Map<String, String> variables)
            throws IOException {
        Optional<Path> authority = operator.authorityFile();
        if (authority.isPresent()) {
            Files.writeString(files.resolve(AUTHORITY), certificatesIn(authority.get()));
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
        Optional<Path> key = authority.map(it -> it.resolveSibling("ca.key")).filter(Files::isReadable);
        if (key.isEmpty()) {
            Printer.note("warning: this command shows a client certificate, so the application probably needs one too."
                    + " Add it to the folder as client.pem and client.key");
            return;
        }
        // No principal can have this name, so only the token counts, and its removal ends the access.
        CertificateFiles.issueForClient(
                authority.orElseThrow(), key.get(), "client of " + principal, files.resolve(CERTIFICATE));
    }

    /** The file of an authority can also contain its key, which no application may get. */
    private static String certificatesIn(Path file) throws IOException {
        return Pattern.compile("(?s)-----BEGIN CERTIFICATE-----.*?-----END CERTIFICATE-----")
                .matcher(new String(Files.readAllBytes(file), UTF_8))
                .results()
                .map(it -> it.group() + "\n")
                .collect(Collectors.joining());
    }

    /** {@return what to do with the folder} */
    String advice(Path variables) {
        Path installed = place().resolve(variables.getFileName());
        return "made " + folder + ". Keep it secret, and let the user of the application own it"
                + (installPath == null ? "" : " at " + installPath) + ". Load its variables:"
                + "\n  shell, crontab   " + VariablesFile.loadCommand(installed)
                + "\n  systemd unit     EnvironmentFile=" + installed;
    }
}
