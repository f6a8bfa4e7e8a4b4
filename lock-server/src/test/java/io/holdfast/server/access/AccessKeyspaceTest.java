package io.holdfast.server.access;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.holdfast.core.LockTable;
import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.image.Changes;
import io.holdfast.core.model.Bytes;
import io.holdfast.core.model.FeatureLevel;
import io.holdfast.core.model.Limits;
import io.holdfast.core.model.Position;
import io.holdfast.core.model.ReplayLevels;
import io.holdfast.internal.v1.AccessReport;
import io.holdfast.internal.v1.ClusterNote;
import io.holdfast.internal.v1.MemberRecord;
import io.holdfast.internal.v1.TimedName;
import io.holdfast.server.ports.NodeKeyspaces;
import io.holdfast.v1.AccessRule;
import io.holdfast.v1.AccessRule.Permission;
import io.holdfast.v1.ChangeAccessRequest;
import io.holdfast.v1.ChangeAccessRequest.SetPermissions;
import io.holdfast.v1.ChangeAccessRequest.TokenChange;
import io.holdfast.v1.ErrorReason;
import io.holdfast.v1.Principal;
import io.holdfast.v1.PrincipalLogin;
import io.holdfast.v1.PrincipalToken;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class AccessKeyspaceTest {
    private static final ByteString HASH = ByteString.copyFrom(new byte[] {(byte) 0xff, 0, 10, 13, 1});

    private final LockTable table = new LockTable(Limits.DEFAULT, NodeKeyspaces.ALL);

    @BeforeEach
    void raiseFeatureLevel() {
        var unused = table.apply(new Position(1, 0, 0), List.of(new Command.RaiseFeatureLevel(FeatureLevel.NEWEST)));
    }

    /** {@return the reason of the refusal; null if the change was made} */
    private @Nullable ErrorReason change(ChangeAccessRequest.Builder change, String secret) {
        Command command =
                new Command.OnKeyspace(AccessKeyspace.TYPE.id(), AccessKeyspace.encode(change.build(), 1_000, secret));
        Outcome outcome = table.apply(new Position(table.appliedIndex() + 1, 0, 0), List.of(command))
                .outcomes()
                .get(0);
        return AccessKeyspace.refusal((Outcome.KeyspaceReply) outcome)
                .map(Map.Entry::getKey)
                .orElse(null);
    }

    /** The log and snapshots contain messages of the public API, so these bytes must keep their meaning. */
    @Test
    void the_stored_form_of_changes_and_principals_stays() {
        List<String> changes = List.of(
                "0a0f 0a036f7073 12020805 120408031200", // permissions of ops: admin, acquire
                "1a0c 0a036f7073 1205ff000a0d01", // add a token
                "1a08 0a036f7073 120101", // add another one
                "2208 0a036f7073 120101", // and remove it
                "0a0b 0a0178 1206080112026f2f", // permissions of x: read o/
                "0a03 0a0179", // permissions of y
                "120179", // delete y
                "2801"); // require credentials
        for (String change : changes) {
            Bytes command = new Bytes("1000 5ec2e7 " + bytes(change));
            var unused = table.apply(
                    new Position(table.appliedIndex() + 1, 0, 0), List.of(new Command.OnKeyspace("access", command)));
        }

        assertThat(AccessKeyspace.of(table).records())
                .containsExactly(
                        Map.entry("principal:ops", bytes("0a036f7073 12020805 12020803 1a0a0a05ff000a0d0110e807")),
                        Map.entry("principal:x", bytes("0a0178 1206080112026f2f")),
                        Map.entry("settings", "8 5ec2e7 true bound"));
    }

    @Test
    void ids_are_not_bound_if_the_principals_are_older_than_the_setting() {
        LockTable upgraded = new LockTable(Limits.DEFAULT, NodeKeyspaces.ALL);
        Command first = new Command.OnKeyspace(
                "access", AccessKeyspace.encode(rules("a", Permission.READ, "").build(), 1, "5ec2e7"));
        Command bind = new Command.OnKeyspace(
                "access",
                AccessKeyspace.encode(
                        ChangeAccessRequest.newBuilder().setAreIdsBound(true).build(), 1, "00"));
        var unused = upgraded.apply(
                new Position(1, 0, 0),
                List.of(
                        new Command.RaiseFeatureLevel(ReplayLevels.ZOOKEEPER),
                        first,
                        bind,
                        new Command.RaiseFeatureLevel(FeatureLevel.NEWEST),
                        first));

        assertThat(AccessKeyspace.of(upgraded).records()).contains(Map.entry("settings", "2 5ec2e7 false"));

        unused = upgraded.apply(new Position(2, 0, 0), List.of(bind));
        Changes changes = upgraded.takeChanges();
        LockTable restored = LockTable.restore(Limits.DEFAULT, changes.store(), changes.present(), NodeKeyspaces.ALL);

        assertThat(AccessKeyspace.of(restored).policy().areIdsBound()).isTrue();
    }

    @Test
    void a_token_of_the_file_stays_exposed_until_it_is_withdrawn_and_changes_no_permissions() {
        String hash = "ab".repeat(32);
        AccessReport.Builder inFile = AccessReport.newBuilder().addFileTokens(hash);
        report(inFile.clone().addExposedTokens(hash), 1);
        report(inFile.clone().addUses(TimedName.newBuilder().setName(hash).setWallTimeMs(7)), 2);
        Changes changes = table.takeChanges();
        LockTable loaded = LockTable.restore(Limits.DEFAULT, changes.store(), changes.present(), NodeKeyspaces.ALL);

        assertThat(AccessKeyspace.of(loaded).records())
                .containsExactly(
                        Map.entry("exposed:" + hash, "1"),
                        Map.entry("file-token:" + hash, "1"),
                        Map.entry("used:" + hash, "7"));

        report(AccessReport.newBuilder().addWithdrawn(hash), 3);
        report(inFile, 4); // from a node with an old file

        assertThat(AccessKeyspace.of(table).records())
                .extracting(Map.Entry::getKey)
                .containsExactly("settings", "withdrawn:" + hash);
    }

    private static ByteString imported(String name, String digit) {
        return Principal.newBuilder()
                .setName(name)
                .addPermissions(AccessRule.newBuilder().setPermission(Permission.ADMIN))
                .addTokens(PrincipalToken.newBuilder().setSha256(ByteString.fromHex(digit.repeat(64))))
                .build()
                .toByteString();
    }

    @Test
    void tokens_are_imported_once_without_withdrawn_ones_and_take_over_no_name() {
        change(rules("operator", Permission.READ, ""), "ab");
        report(AccessReport.newBuilder().addWithdrawn("b".repeat(64)), 1);
        report(
                AccessReport.newBuilder()
                        .addImportedPrincipals(imported("operator", "a"))
                        .addImportedPrincipals(imported("old", "b")),
                2);
        report(AccessReport.newBuilder().addImportedPrincipals(imported("later", "c")), 3);

        assertThat(AccessKeyspace.of(table).principals())
                .map(Principal::getName)
                .containsExactly("imported-aaaaaaaaaaaa", "operator");
        assertThat(policy().byName("operator").orElseThrow().isAdministrator()).isFalse();
        assertThat(policy().isRequired()).isTrue();
    }

    @Test
    void suspended_principals_are_refused_and_open_no_cluster_until_they_are_resumed_or_recovered() {
        report(
                AccessReport.newBuilder()
                        .addImportedPrincipals(imported("one", "a"))
                        .addImportedPrincipals(imported("two", "b"))
                        .setSuspends(true),
                1);
        ByteString ofOne = ByteString.fromHex("a".repeat(64));
        ByteString ofTwo = ByteString.fromHex("b".repeat(64));
        assertThat(policy().byTokenHash(ofOne)).isEmpty();
        assertThat(policy().byName("one")).isEmpty();
        assertThat(policy().isEmpty()).isFalse();

        assertThat(change(ChangeAccessRequest.newBuilder().setRecoverAdministrator(token("one", ofTwo)), "ab"))
                .isEqualTo(ErrorReason.INVALID_FIELD);
        assertThat(change(ChangeAccessRequest.newBuilder().setRecoverAdministrator(token("one", HASH)), "ab"))
                .isNull();
        assertThat(policy().byTokenHash(HASH)).isPresent();
        assertThat(policy().suspended()).containsExactly("two");

        assertThat(change(ChangeAccessRequest.newBuilder().setResume(true), "ab"))
                .isNull();
        assertThat(policy().byTokenHash(ofTwo)).isPresent();
        assertThat(policy().byTokenHash(ofOne)).isEmpty();
    }

    @Test
    void a_member_that_is_being_removed_cannot_report_itself_and_notes_change_no_permissions() {
        MemberRecord member = MemberRecord.newBuilder()
                .setId("n3")
                .addHosts("lock-3")
                .addKeys("a".repeat(64))
                .build();
        report(AccessReport.newBuilder().setNote(ClusterNote.newBuilder().setShown(member)), 1);
        assertThat(policy().revision()).isZero();
        assertThat(LockTable.restore(Limits.DEFAULT, table.takeChanges().store(), table.images(), NodeKeyspaces.ALL)
                        .digest())
                .isEqualTo(table.digest());

        report(
                AccessReport.newBuilder()
                        .addWithdrawn(AccessKeyspace.markOfMember("n3"))
                        .addRemovedHosts("lock-3"),
                2);
        report(AccessReport.newBuilder().setNote(ClusterNote.newBuilder().addForgotten("n3")), 3);
        report(AccessReport.newBuilder().setNote(ClusterNote.newBuilder().setShown(member)), 4);
        assertThat(policy().cluster().members()).isEmpty();
        assertThat(policy().cluster().removedHosts()).containsExactly("lock-3");

        report(AccessReport.newBuilder().setNote(ClusterNote.newBuilder().addAdmitted(member)), 5);
        assertThat(policy().cluster().members()).containsOnlyKeys("n3");
        assertThat(policy().cluster().removedHosts()).isEmpty();
    }

    private void report(AccessReport.Builder report, long wallTimeMillis) {
        var unused = table.apply(
                new Position(table.appliedIndex() + 1, 0, 0),
                List.of(AccessKeyspace.report(report.build(), wallTimeMillis, "5ec2e7")));
    }

    private static String bytes(String hex) {
        return Bytes.of(HexFormat.of().parseHex(hex.replace(" ", ""))).latin1();
    }

    private static ChangeAccessRequest.Builder rules(String name, Permission permission, String prefix) {
        return ChangeAccessRequest.newBuilder()
                .setSetPermissions(SetPermissions.newBuilder()
                        .setName(name)
                        .addPermissions(AccessRule.newBuilder()
                                .setPermission(permission)
                                .setPrefix(prefix)));
    }

    private static TokenChange token(String name, ByteString hash) {
        return TokenChange.newBuilder().setName(name).setSha256(hash).build();
    }

    private AccessPolicy policy() {
        return AccessKeyspace.of(table).policy();
    }

    @Test
    void a_snapshot_restores_principals_tokens_and_the_secret_of_the_nodes() {
        assertThat(change(rules("käse", Permission.ACQUIRE, "naïve/"), "5ec2e7"))
                .isNull();
        assertThat(change(ChangeAccessRequest.newBuilder().setAddToken(token("käse", HASH)), "0f0f0f"))
                .isNull();
        Changes changes = table.takeChanges();

        LockTable restored = LockTable.restore(Limits.DEFAULT, changes.store(), changes.present(), NodeKeyspaces.ALL);

        assertThat(restored.digest()).isEqualTo(table.digest());
        AccessPolicy policy = AccessKeyspace.of(restored).policy();
        assertThat(policy.nodeSecret()).isEqualTo("5ec2e7");
        assertThat(policy.byTokenHash(HASH)).hasValueSatisfying(it -> {
            assertThat(it.name()).isEqualTo("käse");
            assertThat(it.can(Permission.ACQUIRE, "naïve/1")).isTrue();
            assertThat(it.can(Permission.READ, "naïve/1")).isTrue();
            assertThat(it.can(Permission.ACQUIRE, "other/1")).isFalse();
            assertThat(it.can(Permission.REVOKE, "naïve/1")).isFalse();
        });
    }

    @Test
    void the_last_administrator_cannot_be_lost() {
        ChangeAccessRequest.Builder enable = ChangeAccessRequest.newBuilder().setIsRequired(true);
        assertThat(change(enable, "5ec2e7")).isEqualTo(ErrorReason.NO_ADMINISTRATOR);
        assertThat(change(rules("ops", Permission.ADMIN, ""), "5ec2e7")).isNull();
        assertThat(change(enable, "5ec2e7")).isEqualTo(ErrorReason.NO_ADMINISTRATOR); // ops has no token
        assertThat(change(ChangeAccessRequest.newBuilder().setAddToken(token("ops", HASH)), "5ec2e7"))
                .isNull();
        assertThat(change(enable, "5ec2e7")).isNull();

        assertThat(change(ChangeAccessRequest.newBuilder().setRemoveToken(token("ops", HASH)), "5ec2e7"))
                .isEqualTo(ErrorReason.NO_ADMINISTRATOR);
        assertThat(change(ChangeAccessRequest.newBuilder().setDeletePrincipal("ops"), "5ec2e7"))
                .isEqualTo(ErrorReason.NO_ADMINISTRATOR);
        assertThat(change(rules("ops", Permission.ADMIN, "orders/"), "5ec2e7")).isEqualTo(ErrorReason.NO_ADMINISTRATOR);
        assertThat(policy().byTokenHash(HASH))
                .hasValueSatisfying(it -> assertThat(it.isAdministrator()).isTrue());
        assertThat(policy().isRequired()).isTrue();

        assertThat(change(ChangeAccessRequest.newBuilder().setIsRequired(false), "5ec2e7"))
                .isNull();
        assertThat(change(ChangeAccessRequest.newBuilder().setDeletePrincipal("ops"), "5ec2e7"))
                .isNull();
        assertThat(policy().isEmpty()).isTrue();
    }

    @Test
    void a_token_belongs_to_one_principal() {
        assertThat(change(rules("a", Permission.READ, ""), "5ec2e7")).isNull();
        assertThat(change(rules("b", Permission.READ, ""), "5ec2e7")).isNull();
        assertThat(change(ChangeAccessRequest.newBuilder().setAddToken(token("a", HASH)), "5ec2e7"))
                .isNull();

        assertThat(change(ChangeAccessRequest.newBuilder().setAddToken(token("b", HASH)), "5ec2e7"))
                .isEqualTo(ErrorReason.INVALID_FIELD);
        assertThat(change(ChangeAccessRequest.newBuilder().setAddToken(token("c", HASH)), "5ec2e7"))
                .isEqualTo(ErrorReason.NO_SUCH_PRINCIPAL);
    }

    private static ChangeAccessRequest.Builder expiring(String principal, ByteString hash, long endMillis) {
        return ChangeAccessRequest.newBuilder()
                .setAddExpiringToken(ChangeAccessRequest.ExpiringToken.newBuilder()
                        .setName(principal)
                        .setSha256(hash)
                        .setExpiresWallTimeMs(endMillis));
    }

    private static ChangeAccessRequest.Builder login(String principal, String issuer, String subject) {
        return ChangeAccessRequest.newBuilder()
                .setAddLogin(ChangeAccessRequest.LoginChange.newBuilder()
                        .setName(principal)
                        .setLogin(PrincipalLogin.newBuilder()
                                .setIssuer(issuer)
                                .setAudience("a")
                                .setSubject(subject)));
    }

    @Test
    void logins_have_limits_and_stay_through_other_changes_and_a_snapshot() {
        assertThat(change(login("a", "i0", "s"), "5ec2e7")).isEqualTo(ErrorReason.NO_SUCH_PRINCIPAL);
        assertThat(change(rules("a", Permission.READ, ""), "5ec2e7")).isNull();
        for (int i = 0; i < PrincipalLogins.MAX_PER_PRINCIPAL; i++) {
            assertThat(change(login("a", "i" + i % PrincipalLogins.MAX_ISSUERS, "s" + i), "5ec2e7"))
                    .isNull();
        }
        assertThat(change(login("a", "i0", "s0"), "5ec2e7")).as("a retry").isNull();
        assertThat(change(login("a", "i0", "one more"), "5ec2e7")).isEqualTo(ErrorReason.LIMIT_REACHED);
        assertThat(change(rules("b", Permission.READ, ""), "5ec2e7")).isNull();
        assertThat(change(login("b", "one more", "s"), "5ec2e7")).isEqualTo(ErrorReason.LIMIT_REACHED);
        assertThat(change(login("b", "i0", "s0"), "5ec2e7")).isEqualTo(ErrorReason.INVALID_FIELD);
        assertThat(change(rules("a", Permission.ACQUIRE, ""), "5ec2e7")).isNull();
        Changes changes = table.takeChanges();

        LockTable restored = LockTable.restore(Limits.DEFAULT, changes.store(), changes.present(), NodeKeyspaces.ALL);

        assertThat(AccessKeyspace.of(restored).principals())
                .map(it -> it.getLoginsCount())
                .containsExactly(PrincipalLogins.MAX_PER_PRINCIPAL, 0);
    }

    @Test
    void a_login_is_an_unknown_change_as_long_as_an_older_node_can_be_a_member() {
        LockTable older = new LockTable(Limits.DEFAULT, NodeKeyspaces.ALL);
        List<Command> commands = List.of(
                new Command.RaiseFeatureLevel(FeatureLevel.PROVIDER_LOGINS - 1),
                new Command.OnKeyspace(
                        "access",
                        AccessKeyspace.encode(rules("a", Permission.READ, "").build(), 1, "5e")),
                new Command.OnKeyspace(
                        "access", AccessKeyspace.encode(login("a", "i", "s").build(), 1, "5e")));

        commands.forEach(it -> {
            var unused = older.apply(new Position(older.appliedIndex() + 1, 0, 0), List.of(it));
        });

        assertThat(AccessKeyspace.of(older).principals())
                .map(it -> it.getLoginsCount())
                .containsExactly(0);
    }

    @Test
    void a_token_is_refused_from_its_end_on_also_after_a_snapshot() {
        assertThat(change(rules("a", Permission.READ, ""), "5ec2e7")).isNull();
        assertThat(change(expiring("a", HASH, 5_000), "5ec2e7")).isNull();
        assertThat(change(expiring("a", HASH, 5_000), "5ec2e7")).as("a retry").isNull();
        assertThat(change(expiring("a", HASH, 6_000), "5ec2e7")).isEqualTo(ErrorReason.INVALID_FIELD);
        Changes changes = table.takeChanges();

        LockTable restored = LockTable.restore(Limits.DEFAULT, changes.store(), changes.present(), NodeKeyspaces.ALL);

        AccessPolicy policy = AccessKeyspace.of(restored).policy();
        assertThat(policy.at(() -> 4_999).byTokenHash(HASH)).isPresent();
        assertThat(policy.at(() -> 5_000).byTokenHash(HASH)).isEmpty();
        assertThat(policy.at(() -> 4_999).byTokenHash(HASH))
                .as("after a wrong clock was corrected")
                .isPresent();
        assertThat(policy.byTokenHash(HASH)).as("in the replicated state").isPresent();
    }

    @Test
    void the_warning_begins_30_days_before_the_end_or_in_the_last_third_of_a_short_life() {
        long day = Duration.ofDays(1).toMillis();
        long added = 1_000;
        assertThat(change(rules("a", Permission.READ, ""), "5ec2e7")).isNull();
        assertThat(change(expiring("a", HASH, added + 3 * day), "5ec2e7")).isNull();
        assertThat(change(expiring("a", HASH.substring(1), added + 365 * day), "5ec2e7"))
                .isNull();

        assertThat(LongStream.of(2 * day - 1, 2 * day, 3 * day, 335 * day - 1, 335 * day, 365 * day)
                        .mapToObj(age -> policy().nearEnds(added + age).size()))
                .containsExactly(0, 1, 0, 0, 1, 0);
    }

    @Test
    void a_token_that_expires_cannot_be_the_last_one_of_an_administrator() {
        ChangeAccessRequest.Builder enable = ChangeAccessRequest.newBuilder().setIsRequired(true);
        assertThat(change(rules("ops", Permission.ADMIN, ""), "5ec2e7")).isNull();
        assertThat(change(expiring("ops", HASH.substring(1), 5_000), "5ec2e7")).isNull();
        assertThat(change(enable, "5ec2e7")).isEqualTo(ErrorReason.NO_ADMINISTRATOR);
        assertThat(change(ChangeAccessRequest.newBuilder().setAddToken(token("ops", HASH)), "5ec2e7"))
                .isNull();
        assertThat(change(enable, "5ec2e7")).isNull();

        assertThat(change(ChangeAccessRequest.newBuilder().setRemoveToken(token("ops", HASH)), "5ec2e7"))
                .isEqualTo(ErrorReason.NO_ADMINISTRATOR);
    }

    /** An earlier version does not know the change, and all nodes must have the same state. */
    @Test
    void a_token_with_an_end_is_not_added_below_feature_level_9() {
        LockTable old = new LockTable(Limits.DEFAULT, NodeKeyspaces.ALL);
        List<Command> commands = new ArrayList<>(List.of(new Command.RaiseFeatureLevel(ReplayLevels.ZOOKEEPER)));
        for (ChangeAccessRequest.Builder change :
                List.of(rules("a", Permission.READ, ""), expiring("a", HASH, 5_000))) {
            commands.add(new Command.OnKeyspace(
                    AccessKeyspace.TYPE.id(), AccessKeyspace.encode(change.build(), 1_000, "5ec2e7")));
        }
        for (Command command : commands) {
            var unused = old.apply(new Position(old.appliedIndex() + 2, 0, 0), List.of(command));
        }

        assertThat(AccessKeyspace.of(old).principals())
                .singleElement()
                .satisfies(it -> assertThat(it.getTokensList()).isEmpty());
    }
}
