package io.holdfast.cli.cluster;

import io.holdfast.cli.options.ClientCommand;
import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.output.ExitCode;
import io.holdfast.cli.output.JsonObject;
import io.holdfast.cli.output.Printer;
import io.holdfast.cli.output.TextTable;
import io.holdfast.client.AccessAdmin;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.Logins.Login;
import io.holdfast.client.PermissionInfo;
import io.holdfast.client.PrincipalInfo;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code holdfast auth login}. */
@Command(
        name = "login",
        description = "Lets tokens of Kubernetes or OpenID providers stand for principals.",
        subcommands = {LoginCommand.Add.class, LoginCommand.Remove.class, LoginCommand.ListLogins.class},
        footer = {"", "Examples:", "  holdfast auth login list"})
final class LoginCommand {
    private static JsonObject json(Login login) {
        return new JsonObject()
                .put("name", login.principal())
                .put("issuer", login.issuer())
                .put("audience", login.audience())
                .put("subject", login.subject())
                .putUnlessEmpty("keysUrl", login.keysUrl())
                .putUnlessEmpty("ca", login.authorities());
    }

    /** A command for one login. */
    private abstract static class OfLogin extends ClientCommand {
        @Parameters(index = "0", paramLabel = "NAME", description = "The name of the principal.")
        String name = "";

        @Option(names = "--issuer", paramLabel = "URL", required = true, description = "The claim iss of the tokens.")
        String issuer = "";

        @Option(
                names = "--audience",
                paramLabel = "TEXT",
                required = true,
                description = "A value of their claim aud. Use one that no other service accepts.")
        String audience = "";

        @Option(names = "--subject", paramLabel = "TEXT", required = true, description = "Their claim sub.")
        String subject = "";
    }

    /** {@code holdfast auth login add}. */
    @Command(
            name = "add",
            description = "Binds an issuer, an audience and a subject to a principal.",
            footer = {
                "",
                "Each node fetches the public keys of the issuer. Clients name the file of their token in"
                        + " HOLDFAST_ACCESS_TOKEN_FILE. Repeat the command to change --keys-url or --issuer-ca.",
                "With -o json: name, issuer, audience, subject, keysUrl, ca.",
                "",
                "Examples:",
                "  holdfast auth login add shop --allow acquire=orders/ --audience holdfast \\",
                "    --issuer https://id.example.com --subject system:serviceaccount:shop:web"
            })
    static final class Add extends OfLogin {
        @Option(
                names = "--allow",
                paramLabel = "PERMISSION=PREFIX",
                description =
                        "Create the principal with this permission, and without a token. Can be given several times.")
        private List<String> permissions = List.of();

        @Option(
                names = "--keys-url",
                paramLabel = "URL",
                description = "The issuer's keys (default: as in its discovery document).")
        private String keysUrl = "";

        @Option(
                names = "--issuer-ca",
                paramLabel = "FILE",
                description = "The authority of these URLs, as PEM (default: those that Java trusts).")
        private @Nullable Path authority;

        @Override
        protected ExitCode run(HoldfastClient client) throws InterruptedException {
            AccessAdmin access = client.admin().access();
            Login login = new Login(name, issuer, audience, subject, keysUrl, readAuthority());
            List<PermissionInfo> wanted =
                    permissions.stream().map(PermissionInfo::parse).toList();
            Optional<PrincipalInfo> present = access.principals().stream()
                    .filter(it -> it.name().equals(name))
                    .findFirst();
            if (present.isEmpty() && wanted.isEmpty()) {
                throw CommandFailure.usage("name", "there is no principal '" + name + "'; --allow creates it");
            }
            if (present.isEmpty()) {
                access.setPermissions(name, wanted);
            } else if (!wanted.isEmpty()
                    && !Set.copyOf(present.get().permissions()).equals(Set.copyOf(wanted))) {
                throw CommandFailure.usage(
                        "name",
                        "principal '" + name
                                + "' already exists with other permissions; 'holdfast auth allow' changes them");
            }
            try {
                access.logins().add(login);
            } catch (HoldfastException.InvalidArgument e) {
                if (present.isEmpty()) {
                    access.delete(name); // a refused command changes nothing
                }
                throw e;
            }
            return print(
                    json(login), "tokens of " + issuer + " for " + subject + " stand for the principal '" + name + "'");
        }

        private String readAuthority() {
            try {
                String pem = authority == null ? "" : Files.readString(authority);
                if (authority != null && (pem.isBlank() || pem.contains("PRIVATE KEY"))) {
                    throw CommandFailure.usage(
                            "issuer-ca", "--issuer-ca " + authority + " must contain certificates, and no key");
                }
                return pem;
            } catch (IOException e) {
                throw CommandFailure.usage(
                        "issuer-ca", "cannot read --issuer-ca " + authority + " as a PEM file: " + e);
            }
        }
    }

    /** {@code holdfast auth login remove}. */
    @Command(
            name = "remove",
            description = "Removes a login. Its tokens stop working within a second.",
            footer = {
                "",
                "Exit code: 0 the login was removed, 1 there is no such login.",
                "",
                "Examples:",
                "  holdfast auth login remove shop --audience holdfast \\",
                "    --issuer https://id.example.com --subject system:serviceaccount:shop:web"
            })
    static final class Remove extends OfLogin {
        @Override
        protected ExitCode run(HoldfastClient client) throws InterruptedException {
            AccessAdmin access = client.admin().access();
            Optional<Login> found = access.logins().list().stream()
                    .filter(it -> List.of(it.principal(), it.issuer(), it.audience(), it.subject())
                            .equals(List.of(name, issuer, audience, subject)))
                    .findFirst();
            if (found.isEmpty()) {
                Printer.note("principal '" + name + "' has no such login; 'holdfast auth login list' shows all");
                return ExitCode.NO;
            }
            access.logins().remove(found.get());
            return ExitCode.YES;
        }
    }

    /** {@code holdfast auth login list}. */
    @Command(
            name = "list",
            description = "Lists the logins of all principals.",
            footer = {
                "",
                "With -o json, one line for each: name, issuer, audience, subject, keysUrl, ca.",
                "",
                "Examples:",
                "  holdfast auth login list"
            })
    static final class ListLogins extends ClientCommand {
        @Override
        protected ExitCode run(HoldfastClient client) throws InterruptedException {
            List<Login> all = client.admin().access().logins().list();
            if (isJson()) {
                all.forEach(it -> Printer.result(json(it).toString()));
            } else {
                Printer.result(TextTable.of(
                        List.of("PRINCIPAL", "ISSUER", "AUDIENCE", "SUBJECT"),
                        all.stream()
                                .map(it -> List.of(it.principal(), it.issuer(), it.audience(), it.subject()))
                                .toList()));
            }
            return ExitCode.YES;
        }
    }
}
