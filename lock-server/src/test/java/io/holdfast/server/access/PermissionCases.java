package io.holdfast.server.access;

import static io.holdfast.v1.AccessRule.Permission.BACKUP;
import static io.holdfast.v1.AccessRule.Permission.PERMISSION_UNSPECIFIED;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.model.FeatureLevel;
import io.holdfast.server.grpc.TestPort;
import io.holdfast.v1.AccessRule;
import io.holdfast.v1.AccessRule.Permission;
import io.holdfast.v1.ChangeAccessRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The table of methods and permissions in {@code docs/operators/security.md}, and principals and requests to try it
 * with.
 */
public final class PermissionCases {
    private static final Pattern ROW = Pattern.compile("\\| (`[A-Z].*`) \\| (.*) \\|");
    private static final Pattern WORD = Pattern.compile("`([A-Za-z]+)`");
    private static final Set<String> NAMES = Set.of("name", "prefix", "names");
    private static final Set<String> PARTS = Set.of("wants", "holds", "leases");

    private PermissionCases() {}

    /** What the manual says about a method. */
    public record Row(Permission permission, boolean isForAllLocks, boolean isForSession) {
        public Row(Permission permission, boolean isForAllLocks) {
            this(permission, isForAllLocks, false);
        }

        /** {@return the token of a principal that has just this permission} */
        public String token() {
            if (permission == BACKUP) {
                // These nodes have no certificates. WithdrawnAccessIT tries the permission.
                return tokenOf(Permission.ADMIN, "");
            }
            return isForAllLocks || permission == PERMISSION_UNSPECIFIED
                    ? tokenOf(permission, "")
                    : tokenOf(permission, "orders/");
        }

        /**
         * {@return the token of a principal with the same permission for other locks; empty if any caller can use the
         * method}
         */
        public Optional<String> otherToken() {
            if (isForSession) {
                // The request names no lock. OwnershipTest tries the permission for other locks.
                return Optional.of(tokenOf(Permission.WATCH, ""));
            }
            return permission == PERMISSION_UNSPECIFIED ? Optional.empty() : Optional.of(tokenOf(permission, "stock/"));
        }
    }

    /** {@return the rows of the manual by the simple names of the methods} */
    public static Map<String, Row> manual() throws IOException {
        Map<String, Row> rows = new LinkedHashMap<>();
        List<String> page = Files.readAllLines(Path.of("../docs/operators/security.md"));
        for (String line : page.subList(page.indexOf("### Which method needs what"), page.size())) {
            Matcher row = ROW.matcher(line);
            if (!row.matches()) {
                continue;
            }
            Matcher permission = WORD.matcher(row.group(2));
            Row found = new Row(
                    permission.find()
                            ? Permission.valueOf(permission.group(1).toUpperCase(Locale.ROOT))
                            : PERMISSION_UNSPECIFIED,
                    row.group(2).contains("all locks"),
                    row.group(2).contains("that the session holds"));
            WORD.matcher(row.group(1)).results().forEach(it -> rows.put(it.group(1), found));
        }
        return rows;
    }

    static String tokenOf(Permission permission, String prefix) {
        return "token-" + permission.getNumber() + "-" + (prefix.isEmpty() ? "all" : prefix.replace("/", ""))
                + "-0123456789";
    }

    /** Creates a principal for each permission and for several prefixes, and requires credentials from then on. */
    public static void create(TestPort port, AccessControl access) {
        var unused = port.store.submit(new Command.RaiseFeatureLevel(FeatureLevel.NEWEST));
        for (Permission permission : List.of(Permission.values()).subList(0, BACKUP.getNumber() + 1)) {
            for (String prefix : List.of("", "orders/", "stock/")) {
                String name = "p" + permission.getNumber() + "-" + prefix.replace("/", "");
                ChangeAccessRequest.SetPermissions.Builder rules =
                        ChangeAccessRequest.SetPermissions.newBuilder().setName(name);
                if (permission != PERMISSION_UNSPECIFIED) {
                    rules.addPermissions(
                            AccessRule.newBuilder().setPermission(permission).setPrefix(prefix));
                }
                change(
                        port,
                        access,
                        ChangeAccessRequest.newBuilder()
                                .setSetPermissions(rules)
                                .build());
                change(
                        port,
                        access,
                        ChangeAccessRequest.newBuilder()
                                .setAddToken(token(name, tokenOf(permission, prefix)))
                                .build());
            }
        }
        change(
                port,
                access,
                ChangeAccessRequest.newBuilder().setIsRequired(true).build());
    }

    static ChangeAccessRequest.TokenChange token(String principal, String token) {
        return ChangeAccessRequest.TokenChange.newBuilder()
                .setName(principal)
                .setSha256(ByteString.copyFrom(AccessTokens.digest(token)))
                .build();
    }

    /** Changes the permissions as a node does after a log entry. */
    static void change(TestPort port, AccessControl access, ChangeAccessRequest change) {
        Outcome outcome = port.store
                .submit(new Command.OnKeyspace(AccessKeyspace.TYPE.id(), AccessKeyspace.encode(change, 1, "5ec2e7")))
                .toCompletableFuture()
                .join()
                .value();
        if (!(outcome instanceof Outcome.KeyspaceReply reply) || reply.reply().length() > 0) {
            throw new AssertionError(outcome.toString());
        }
        var unused = port.store.readStale(table -> {
            access.update(table);
            return true;
        });
    }

    /** {@return a request for locks of the namespace orders} */
    public static Message request(Message empty) {
        Message.Builder request = empty.newBuilderForType();
        for (FieldDescriptor field : empty.getDescriptorForType().getFields()) {
            if (field.getJavaType() == FieldDescriptor.JavaType.STRING && NAMES.contains(field.getName())) {
                String name = field.getName().equals("prefix") ? "orders/" : "orders/1";
                request.setField(field, field.isRepeated() ? List.of(name) : name);
            } else if (field.getName().equals("namespace")) {
                request.setField(field, "orders");
            } else if (PARTS.contains(field.getName())) {
                Message part = request(request.newBuilderForField(field).build());
                request.setField(field, field.isRepeated() ? List.of(part) : part);
            }
        }
        return request.build();
    }
}
