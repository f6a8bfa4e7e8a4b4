package io.holdfast.cli.cluster;

import io.holdfast.cli.options.ClientCommand;
import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.output.ExitCode;
import io.holdfast.cli.output.JsonObject;
import io.holdfast.cli.output.LocalTimes;
import io.holdfast.cli.output.Printer;
import io.holdfast.cli.output.ShellWords;
import io.holdfast.cli.output.TextTable;
import io.holdfast.client.AccessAdmin;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.PermissionInfo;
import io.holdfast.client.PrincipalInfo;
import io.holdfast.protocol.InvisibleCharacters;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code holdfast auth}. */
@Command(
        name = "auth",
        description = "Manages who can do what: principals and their permissions.",
        subcommands = {
            AuthCommand.Create.class,
            AuthCommand.Allow.class,
            AuthCommand.AddToken.class,
            AuthCommand.RemoveToken.class,
            ApplicationEndpoints.class,
            LoginCommand.class,
            AuthCommand.Delete.class,
            AuthCommand.ListPrincipals.class,
            AuthCommand.WhoAmI.class,
            RecoveryCommands.Recover.class,
            RecoveryCommands.Resume.class,
            AuthCommand.Enable.class,
            AuthCommand.Disable.class,
            AuthCommand.Bind.class,
            AuthCommand.Unbind.class
        },
        footer = {
            "",
            "Examples:",
            "  holdfast auth create ops --allow admin",
            "  holdfast auth create shop --allow acquire=orders/ --dir shop",
            "  holdfast auth enable"
        })
public final class AuthCommand {
    private static final List<String> HEADS = List.of("PRINCIPAL", "PERMISSIONS", "TOKENS");

    private static final String PERMISSIONS =
            "read, watch, acquire, revoke or admin, for locks whose names begin with PREFIX; without PREFIX for all"
                    + " locks. backup allows only backups. Can be given several times.";

    private static List<PermissionInfo> parse(List<String> texts) {
        List<PermissionInfo> permissions = new ArrayList<>();
        texts.forEach(text -> permissions.add(PermissionInfo.parse(text)));
        for (PermissionInfo permission : permissions) {
            if (permission.prefix().contains(",")) {
                Printer.note("warning: '" + permission.prefix() + "' is one prefix that contains a comma; for several"
                        + " prefixes, repeat the permission for each");
            }
        }
        return permissions;
    }

    /** {@return what a principal can do, with the permissions for all locks spelled out} */
    private static String describe(String name, List<PermissionInfo> permissions) {
        return "principal '" + name + "' has these permissions: "
                + permissions.stream()
                        .map(it -> it.prefix().isEmpty() ? it.permission() + " (all locks)" : it.toString())
                        .collect(Collectors.joining(" "));
    }

    private static boolean exists(AccessAdmin access, String name) throws InterruptedException {
        return find(access, name).isPresent();
    }

    private static Optional<PrincipalInfo> find(AccessAdmin access, String name) throws InterruptedException {
        return access.principals().stream().filter(it -> it.name().equals(name)).findFirst();
    }

    /** A command for one principal. */
    private abstract static class OfPrincipal extends ClientCommand {
        @Parameters(index = "0", paramLabel = "NAME", description = "The name of the principal.")
        String name = "";
    }

    /** A command that prints a new access token. */
    private abstract static class WithNewToken extends OfPrincipal {
        @Mixin
        ExpiryOption expiry = new ExpiryOption();

        @Mixin
        AccessFolder folder = new AccessFolder();

        /** Prints a new token, or puts it into the folder. */
        ExitCode deliver(HoldfastClient client, AccessFolder.NewToken newToken) throws InterruptedException {
            JsonObject json = new JsonObject().put("name", name);
            String text;
            if (folder.isGiven()) {
                boolean isRenewing = folder.tokenId(name).isPresent();
                Path variables = folder.write(name, client, cluster(), newToken);
                json.put("envFile", variables.toString());
                text = isRenewing ? "renewed " + variables.getParent() : folder.advice(variables);
            } else {
                text = newToken.make();
                json.put("token", text);
            }
            expiry.end().ifPresent(end -> explain("the token expires on " + LocalTimes.text(end)));
            return print(ExpiryOption.put(json, expiry.end()), text);
        }
    }

    /** {@code holdfast auth create}. */
    @Command(
            name = "create",
            description = "Gives an application its access: a principal and a token.",
            footer = {
                "",
                "The token is not stored anywhere: keep it in a file that only its program can read, and name the file"
                        + " with --access-token-file. A client certificate whose common name is NAME works too.",
                "If you repeat the command, it changes nothing and prints no token.",
                "With -o json: name, expires, unchanged, and token or envFile.",
                "",
                "Examples:",
                "  holdfast auth create shop --allow acquire=orders/ --dir shop",
                "  holdfast auth create shop --allow acquire=orders/ > shop-token",
                "  holdfast auth create cron --allow acquire=jobs/ --allow watch=jobs/"
            })
    static final class Create extends WithNewToken {
        @Option(names = "--allow", paramLabel = "PERMISSION=PREFIX", required = true, description = PERMISSIONS)
        private List<String> permissions = List.of();

        @Override
        protected ExitCode run(HoldfastClient client) throws InterruptedException {
            AccessAdmin access = client.admin().access();
            List<PermissionInfo> parsed = parse(permissions);
            Optional<PrincipalInfo> present = find(access, name);
            if (present.isEmpty()) {
                return deliver(client, () -> create(access, parsed));
            }
            PrincipalInfo principal = present.get();
            if (!Set.copyOf(principal.permissions()).equals(Set.copyOf(parsed))) {
                throw exists("with the permissions " + text(principal.permissions())
                        + "; 'holdfast auth allow' changes them");
            }
            requireSameToken(principal);
            JsonObject json = new JsonObject().put("name", name).put("unchanged", true);
            if (isJson()) {
                Printer.result((folder.isGiven()
                                ? json.put("envFile", folder.variables(name).toString())
                                : json)
                        .toString());
            } else {
                Printer.note("unchanged: " + describe(name, parsed)
                        + (folder.isGiven() ? "" : ". No token was made; 'holdfast auth token' makes another one"));
            }
            return ExitCode.YES;
        }

        /** The cluster stores no token, so a repetition can only confirm one that the caller still has. */
        private void requireSameToken(PrincipalInfo principal) {
            Optional<String> id = folder.tokenId(name);
            List<PrincipalInfo.Token> valid = principal.tokens().stream()
                    .filter(it -> it.expires().map(Instant.now()::isBefore).orElse(true))
                    .filter(it -> !folder.isGiven() || id.equals(Optional.of(it.id())))
                    .toList();
            String remedy = "; 'holdfast auth token " + name + (folder.isGiven() ? " --dir DIR" : "") + "' makes one";
            if (valid.isEmpty()) {
                throw exists((folder.isGiven() ? "but the folder has no valid token of it" : "but has no valid token")
                        + remedy);
            }
            if (valid.stream().noneMatch(expiry::fits)) {
                throw exists("but has no token with this end date" + remedy);
            }
            if (!folder.isGiven() && !isJson() && Printer.isResultFileEmpty()) {
                throw exists("so there is no new token for the file of the output" + remedy);
            }
        }

        private CommandFailure exists(String problem) {
            return CommandFailure.usage("name", "principal '" + name + "' already exists, " + problem);
        }

        private String create(AccessAdmin access, List<PermissionInfo> parsed) throws InterruptedException {
            access.setPermissions(name, parsed);
            String token;
            try {
                token = expiry.addToken(access, name);
            } catch (HoldfastException.InvalidArgument e) {
                access.delete(name); // so that the command can be repeated
                throw e;
            }
            explain(describe(name, parsed));
            return token;
        }
    }

    /** {@code holdfast auth allow}. */
    @Command(
            name = "allow",
            description = "Replaces the permissions of a principal.",
            footer = {"", "Examples:", "  holdfast auth allow shop acquire=orders/ read=stock/"})
    static final class Allow extends OfPrincipal {
        @Parameters(index = "1..*", arity = "0..*", paramLabel = "PERMISSION=PREFIX", description = PERMISSIONS)
        private List<String> permissions = List.of();

        @Option(names = "--allow", paramLabel = "PERMISSION=PREFIX", description = "The same, as in 'auth create'.")
        private List<String> options = List.of();

        @Override
        protected ExitCode run(HoldfastClient client) throws InterruptedException {
            AccessAdmin access = client.admin().access();
            List<PermissionInfo> parsed =
                    parse(Stream.concat(permissions.stream(), options.stream()).toList());
            if (parsed.isEmpty()) {
                throw CommandFailure.usage(
                        "permission",
                        "no permission is given; name all that '" + name + "' needs, such as acquire=orders/");
            }
            requirePrincipal(access, name);
            access.setPermissions(name, parsed);
            explain(describe(name, parsed));
            return ExitCode.YES;
        }
    }

    private static void requirePrincipal(AccessAdmin access, String name) throws InterruptedException {
        if (!exists(access, name)) {
            throw CommandFailure.usage("name", "there is no principal '" + name + "'; 'holdfast auth list' shows all");
        }
    }

    /** {@code holdfast auth token}. */
    @Command(
            name = "token",
            description = "Prints another access token for a principal. The others stay valid.",
            footer = {
                "",
                "--dir renews an existing folder in place. To replace a token, give the new one to all clients, and remove the old one with 'auth revoke' when 'auth list' shows that it is no longer used.",
                "With -o json: name, expires, and token or envFile.",
                "",
                "Examples:",
                "  holdfast auth token shop --expires 90d > shop-token",
                "  holdfast auth token shop --dir shop --replace"
            })
    static final class AddToken extends WithNewToken {
        @Option(
                names = "--replace",
                description = "Then revoke the token that the folder had. Copies of it stop working.")
        private boolean isReplacing;

        @Override
        protected ExitCode run(HoldfastClient client) throws InterruptedException {
            AccessAdmin access = client.admin().access();
            Optional<String> before = folder.tokenId(name);
            if (isReplacing && before.isEmpty()) {
                throw CommandFailure.usage(
                        "replace", "--replace needs --dir with the existing folder of '" + name + "'");
            }
            ExitCode code = deliver(client, () -> expiry.addToken(access, name));
            if (before.isPresent() && !isReplacing) {
                explain("when all clients have the new token, run: " + ShellWords.program() + " auth revoke " + name
                        + " " + before.get());
            } else if (before.isPresent()) {
                explain("the earlier token " + before.get()
                        + (access.removeToken(name, before.get()) ? " was revoked" : " was not valid"));
            }
            return code;
        }
    }

    /** {@code holdfast auth revoke}. */
    @Command(
            name = "revoke",
            description = "Removes an access token. It stops working within a second.",
            footer = {
                "",
                "Exit code: 0 the token was removed, 1 there is no such token.",
                "",
                "Examples:",
                "  holdfast auth revoke shop 5e884898da28"
            })
    static final class RemoveToken extends OfPrincipal {
        @Parameters(index = "1", paramLabel = "TOKEN-ID", description = "The id that 'auth list' shows.")
        private String tokenId = "";

        @Override
        protected ExitCode run(HoldfastClient client) throws InterruptedException {
            boolean isRemoved = client.admin().access().removeToken(name, tokenId);
            if (!isRemoved) {
                Printer.note("principal '" + name + "' has no access token with the id " + tokenId);
            }
            return isRemoved ? ExitCode.YES : ExitCode.NO;
        }
    }

    /** {@code holdfast auth delete}. */
    @Command(
            name = "delete",
            description = "Deletes a principal with its access tokens.",
            footer = {
                "",
                "Its locks stay until they expire or you revoke them, and the command names them.",
                "With -o json: name, heldLocks[], heldLockCount.",
                "",
                "Examples:",
                "  holdfast auth delete shop"
            })
    static final class Delete extends OfPrincipal {
        @Override
        protected ExitCode run(HoldfastClient client) throws InterruptedException {
            AccessAdmin access = client.admin().access();
            requirePrincipal(access, name);
            AccessAdmin.HeldLocks held = access.deleteAndListLocks(name);
            if (isJson()) {
                Printer.result(new JsonObject()
                        .put("name", name)
                        .put("heldLocks", held.names())
                        .put("heldLockCount", held.count())
                        .toString());
            } else if (held.count() > 0) {
                int more = held.count() - held.names().size();
                Printer.result("principal '" + name + "' was deleted, but holds these locks until they expire."
                        + " 'holdfast revoke NAME' ends one sooner:"
                        + held.names().stream()
                                .map(it -> "\n  " + InvisibleCharacters.showName(it))
                                .collect(Collectors.joining())
                        + (more == 0 ? "" : "\n  and " + more + " more"));
            }
            return ExitCode.YES;
        }
    }

    /** {@code holdfast auth list}. */
    @Command(
            name = "list",
            description = "Lists the principals, their tokens, and when each was last used.",
            footer = {
                "",
                "The time of a token's last use covers all nodes. It advances every ten seconds while the token is in use.",
                "With -o json, a line for each principal: name, suspended, permissions[], tokens[] (id, added, lastUsed, expires). With --file-tokens, a line for each token that came from access.tokens: id, added, lastUsed, exposed.",
                "",
                "Examples:",
                "  holdfast auth list"
            })
    static final class ListPrincipals extends ClientCommand {
        @Option(
                names = "--file-tokens",
                description = "List only the valid tokens that came from the file access.tokens.")
        private boolean isOnlyFiles;

        @Override
        protected ExitCode run(HoldfastClient client) throws InterruptedException {
            AccessAdmin access = client.admin().access();
            List<PrincipalInfo> principals = isOnlyFiles ? List.of() : access.principals();
            List<String> suspended = isOnlyFiles ? List.of() : access.suspended();
            // A token from access.tokens belongs to no principal until the cluster has imported that file. Such tokens
            // are listed separately, without those that already appear under a principal.
            Set<String> listed = principals.stream()
                    .flatMap(it -> it.tokens().stream())
                    .map(PrincipalInfo.Token::id)
                    .collect(Collectors.toSet());
            List<AccessAdmin.FileToken> inFiles = isJson() && !isOnlyFiles
                    ? List.of()
                    : access.fileTokens().stream()
                            .filter(it -> !listed.contains(it.token().id()))
                            .toList();
            if (isJson()) {
                principals.forEach(it -> Printer.result(
                        json(it).put("suspended", suspended.contains(it.name())).toString()));
                inFiles.forEach(it -> Printer.result(
                        json(it.token()).put("exposed", it.isExposed()).toString()));
                return ExitCode.YES;
            }
            List<List<String>> rows = new ArrayList<>(
                    principals.stream().map(it -> row(it, suspended)).toList());
            if (!inFiles.isEmpty()) {
                rows.add(List.of(
                        "(access.tokens)",
                        "admin",
                        inFiles.stream()
                                .map(it -> describe(it.token())
                                        + (it.isExposed() ? " (a host has had it in clear text)" : ""))
                                .collect(Collectors.joining(" "))));
            }
            Printer.result(TextTable.of(HEADS, rows));
            return ExitCode.YES;
        }

        private static List<String> row(PrincipalInfo principal, List<String> suspended) {
            return List.of(
                    principal.name() + (suspended.contains(principal.name()) ? " (suspended)" : ""),
                    text(principal.permissions()),
                    principal.tokens().stream().map(ListPrincipals::describe).collect(Collectors.joining(" ")));
        }

        private static String describe(PrincipalInfo.Token token) {
            return token.id()
                    + token.expires()
                            .map(end -> (end.isAfter(Instant.now()) ? " (expires " : " (expired ")
                                    + LocalTimes.text(end) + ")")
                            .orElse("")
                    + token.lastUsed()
                            .map(it -> " (last used " + LocalTimes.text(it) + ")")
                            .orElse(" (no use recorded)");
        }

        private static JsonObject json(PrincipalInfo principal) {
            return new JsonObject()
                    .put("name", principal.name())
                    .put(
                            "permissions",
                            principal.permissions().stream()
                                    .map(PermissionInfo::toString)
                                    .toList())
                    .put(
                            "tokens",
                            principal.tokens().stream()
                                    .map(it -> ExpiryOption.put(json(it), it.expires()))
                                    .toList());
        }

        private static JsonObject json(PrincipalInfo.Token token) {
            return new JsonObject()
                    .put("id", token.id())
                    .put("added", token.added().toString())
                    .putIfPresent("lastUsed", token.lastUsed());
        }
    }

    private static String text(List<PermissionInfo> permissions) {
        return permissions.stream().map(PermissionInfo::toString).collect(Collectors.joining(" "));
    }

    /** {@code holdfast auth whoami}. */
    @Command(
            name = "whoami",
            description = "Shows the principal of this command, and its permissions.",
            footer = {"", "With -o json: name, permissions[], required.", "", "Examples:", "  holdfast auth whoami"})
    static final class WhoAmI extends ClientCommand {
        @Override
        protected ExitCode run(HoldfastClient client) throws InterruptedException {
            AccessAdmin.Caller caller = client.admin().access().caller();
            print(
                    new JsonObject()
                            .put("name", caller.name())
                            .put(
                                    "permissions",
                                    caller.permissions().stream()
                                            .map(PermissionInfo::toString)
                                            .toList())
                            .put("required", caller.isRequired()),
                    (caller.name().isEmpty() ? "no credentials" : caller.name()) + ": " + text(caller.permissions()));
            return ExitCode.YES;
        }
    }

    /** {@code holdfast auth enable}. */
    @Command(
            name = "enable",
            description = "Refuses requests without credentials from now on.",
            footer = {
                "",
                "First create a principal with the permission admin for all locks, and give access tokens to your"
                        + " clients.",
                "",
                "Examples:",
                "  holdfast auth enable"
            })
    static final class Enable extends ClientCommand {
        @Override
        protected ExitCode run(HoldfastClient client) throws InterruptedException {
            client.admin().access().require(true);
            explain("requests without credentials are refused from now on");
            return ExitCode.YES;
        }
    }

    /** {@code holdfast auth disable}. */
    @Command(
            name = "disable",
            description = "Allows everything to requests without credentials again.",
            footer = {"", "Examples:", "  holdfast auth disable"})
    static final class Disable extends ClientCommand {
        @Override
        protected ExitCode run(HoldfastClient client) throws InterruptedException {
            client.admin().access().require(false);
            explain("requests without credentials can do everything, except at nodes with access.tokens");
            return ExitCode.YES;
        }
    }

    /** {@code holdfast auth bind}. */
    @Command(
            name = "bind",
            description = "Lets principals use only their own owners and sessions.",
            footer = {
                "",
                "New clusters have this setting. After an upgrade, first make sure that no two principals share an owner"
                        + " or a session. Redis keys stay open to all principals that may acquire them.",
                "",
                "Examples:",
                "  holdfast auth bind"
            })
    static final class Bind extends ClientCommand {
        @Override
        protected ExitCode run(HoldfastClient client) throws InterruptedException {
            client.admin().access().bindIds(true);
            explain("principals cannot use the owners and sessions of other principals from now on");
            return ExitCode.YES;
        }
    }

    /** {@code holdfast auth unbind}. */
    @Command(
            name = "unbind",
            description = "Lets principals share owners and sessions, as permissions allow.",
            footer = {"", "Examples:", "  holdfast auth unbind"})
    static final class Unbind extends ClientCommand {
        @Override
        protected ExitCode run(HoldfastClient client) throws InterruptedException {
            client.admin().access().bindIds(false);
            explain(
                    "a principal that knows the id of an owner or session, and can acquire its locks, can release them");
            return ExitCode.YES;
        }
    }
}
