package io.holdfast.cli.cluster;

import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.output.JsonObject;
import io.holdfast.cli.output.ShellWords;
import io.holdfast.cli.process.SecretFiles;
import io.holdfast.cli.process.TemporaryFolder;
import io.holdfast.client.AccessAdmin;
import io.holdfast.client.ClientTls;
import io.holdfast.client.PermissionInfo;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * The certificates, principals and access tokens of a cluster that {@code up --secure} starts.
 *
 * @param root the folder of the cluster, as an absolute path
 */
record LocalCredentials(Path root) {
    private static final Account ADMIN = new Account("admin", List.of("admin"));
    private static final Account APP = new Account("app", List.of("acquire=app/", "watch=app/"));
    private static final List<Account> ACCOUNTS = List.of(ADMIN, APP);

    /** A principal with the permissions that it gets at first. */
    private record Account(String name, List<String> permissions) {}

    /** {@return the files and folders that contain the credentials} */
    List<Path> files() {
        return List.of(envFile(ADMIN), envFile(APP), folder());
    }

    private Path folder() {
        return root.resolve("tls");
    }

    private Path file(Account account, String ending) {
        return folder().resolve(account.name() + ending);
    }

    private Path envFile(Account account) {
        return root.resolve(account.name() + ".env");
    }

    /** {@return the lines for the configuration of a node, whose folder is in the folder of the cluster} */
    static String configuration(String node) {
        return "tls:\n  certificate: ../tls/" + node + ".pem\n  key: ../tls/" + node + ".key\n"
                + "  ca: ../tls/ca.pem\n  client-ca: ../tls/ca.pem\n  principals: all-ports\n  raft: required\n";
    }

    boolean hasCertificates() {
        return Files.exists(folder());
    }

    /** Makes the certificates of nodes and principals. Their folder gets its name only when it is complete. */
    void makeCertificates(List<String> nodes) {
        List<String> names = new ArrayList<>(nodes);
        ACCOUNTS.forEach(account -> names.add(account.name()));
        Path draft = root.resolve(".tls.new");
        try {
            TemporaryFolder.delete(draft);
            CertificateFiles.make(
                    draft,
                    names,
                    nodes.stream().collect(Collectors.toMap(node -> node, node -> List.of("127.0.0.1", "localhost"))));
            Files.move(draft, folder());
        } catch (IOException e) {
            throw unusable(e);
        }
    }

    /** {@return the settings with which a client is the administrator, without an access token} */
    ClientTls administrator() {
        return ClientTls.trusting(folder().resolve("ca.pem")).withCertificate(file(ADMIN, ".pem"), file(ADMIN, ".key"));
    }

    /**
     * Creates the principals and requires credentials, unless an earlier call has done so. The file of variables is
     * written last, so the next call completes one that was interrupted.
     */
    void createPrincipals(AccessAdmin access, String endpoints) throws InterruptedException {
        if (Files.exists(envFile(ADMIN))) {
            return;
        }
        try {
            for (Account account : ACCOUNTS) {
                access.setPermissions(
                        account.name(),
                        account.permissions().stream()
                                .map(PermissionInfo::parse)
                                .toList());
                SecretFiles.replace(file(account, ".token"), access.addToken(account.name()) + "\n");
            }
            access.require(true);
            for (Account account : ACCOUNTS.reversed()) {
                SecretFiles.replace(envFile(account), exports(account, endpoints) + "\n");
            }
        } catch (IOException e) {
            throw unusable(e);
        }
    }

    private CommandFailure unusable(IOException e) {
        return CommandFailure.usage("data", "cannot write the credentials to " + root + ": " + e.getMessage());
    }

    private Map<String, String> variables(Account account, String endpoints) {
        Map<String, String> variables = new LinkedHashMap<>();
        variables.put("HOLDFAST_ENDPOINTS", endpoints);
        variables.put("HOLDFAST_TLS_CA", folder().resolve("ca.pem").toString());
        variables.put("HOLDFAST_TLS_CERTIFICATE", file(account, ".pem").toString());
        variables.put("HOLDFAST_TLS_KEY", file(account, ".key").toString());
        variables.put("HOLDFAST_ACCESS_TOKEN_FILE", file(account, ".token").toString());
        return variables;
    }

    private String exports(Account account, String endpoints) {
        return variables(account, endpoints).entrySet().stream()
                .map(it -> "export " + it.getKey() + "=" + ShellWords.quoted(it.getValue()))
                .collect(Collectors.joining("\n"));
    }

    /** {@return the variables of the limited principal, and how to load those of each principal} */
    String text(String endpoints) {
        return "Variables for the principal app, which can use the locks that begin with app/:\n"
                + exports(APP, endpoints)
                + "\n\nas app     . " + ShellWords.quoted(envFile(APP).toString())
                + "\nas admin   . " + ShellWords.quoted(envFile(ADMIN).toString())
                + browserFile(ADMIN)
                        .map(it -> "\nbrowser    import " + it + " (password " + BrowserCertificate.PASSWORD
                                + "), and trust " + folder().resolve("ca.pem"))
                        .orElse("")
                + "\nsign in    with that certificate, or press \"Use a token\" and paste that of "
                + file(ADMIN, ".token");
    }

    /** {@return the file for browsers; empty if an earlier version made the cluster} */
    private Optional<Path> browserFile(Account account) {
        return Optional.of(file(account, BrowserCertificate.ENDING)).filter(Files::exists);
    }

    /** {@return each principal with its variables} */
    List<JsonObject> json(String endpoints) {
        List<JsonObject> all = new ArrayList<>();
        for (Account account : ACCOUNTS) {
            JsonObject variables = new JsonObject();
            variables(account, endpoints).forEach(variables::put);
            all.add(new JsonObject()
                    .put("name", account.name())
                    .put("permissions", account.permissions())
                    .put("envFile", envFile(account).toString())
                    .put("env", variables));
        }
        return all;
    }
}
