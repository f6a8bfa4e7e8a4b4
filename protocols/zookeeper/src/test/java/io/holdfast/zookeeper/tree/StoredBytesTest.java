package io.holdfast.zookeeper.tree;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.LockTable;
import io.holdfast.core.command.Applied;
import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.model.Bytes;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.HoldMode;
import io.holdfast.core.model.HoldTerms;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.Limits;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.Position;
import io.holdfast.core.model.ReplayLevels;
import io.holdfast.core.model.RequestId;
import io.holdfast.core.model.RequestIdentity;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Logs and snapshots contain these bytes, and old nodes compute them beside new ones. They must never change. */
class StoredBytesTest {
    private static final long SECOND = 1_000_000_000L;

    private final LockTable table = new LockTable(Limits.DEFAULT, List.of(TreeKeyspace.TYPE));
    private long nowNanos;

    private static String hex(String bytes) {
        return HexFormat.of().formatHex(new Bytes(bytes).toArray());
    }

    private static Bytes bytes(String hex) {
        return Bytes.of(HexFormat.of().parseHex(hex.replace(" ", "")));
    }

    @Test
    void a_node_has_the_same_record_in_every_version() {
        Bytes record = bytes("01 65 0000000000000001 0000000000000002 0000000000000003"
                + " 0000000164 00000004 0000000000000005 0000000000000006"
                + " 0000000000000007 00000008 0000000000000009 000000000000000a"
                + " 01 000000016a 000000016f 000000000000000b");

        Znode node = Znode.decode("/j", record.latin1());

        assertThat(List.of(node.session(), node.czxid(), node.ctime())).containsExactly(1L, 2L, 3L);
        assertThat(node.kind()).isEqualTo(Znode.Kind.EPHEMERAL);
        assertThat(node.content()).isEqualTo(new Znode.Content("d", 4, 5, 6));
        assertThat(node.children()).isEqualTo(new Znode.Children(7, 8, 9, 10));
        assertThat(node.claim()).isEqualTo(new Znode.Claim(new LockName("j"), new LeaseOwner.OneShot("o"), 11));
        assertThat(node.encode()).isEqualTo(record.latin1());
    }

    @Test
    void a_session_has_the_same_record_in_every_version() {
        Bytes record = bytes("01 0000000173 00000002 0000000163 01 0000000000000003 0000000000000004"
                + " 0000000000000005 0000000000000006 0000000000000007 0000000000000008 0000000000000009");

        TreeSession it = TreeSession.decode(1, record.latin1());

        assertThat(List.of(it.secret, it.timeoutMillis, it.caller, it.isAdmitted))
                .isEqualTo(List.of("s", 2, "c", true));
        assertThat(List.of(
                        it.renewedNanos,
                        it.deadlineNanos,
                        it.handshakes,
                        it.connection,
                        it.nextCommand,
                        it.zxid,
                        it.claims))
                .containsExactly(3L, 4L, 5L, 6L, 7L, 8L, 9L);
        assertThat(it.encode()).isEqualTo(record.latin1());
    }

    @Test
    void a_command_has_the_same_bytes_in_every_version() {
        Bytes steps = bytes("53 00000002 68 0000000000000001 0000000173 00000002 0000000000000003 01"
                + " 72 0000000000000004 0000000000000005 00000006");
        Bytes request = bytes("52 0000000000000001 0000000000000002 0000000000000003"
                + " 0000000163 0000000170 00 00000001 0000000172 00000001 0000000177 78");

        assertThat(TreeCommand.decode(steps))
                .isEqualTo(new TreeCommand.Steps(List.of(
                        new SessionStep.Handshake(1, "s", 2, 3, true, false), new SessionStep.Renewal(4, 5, 6))));
        assertThat(TreeCommand.decode(request))
                .isEqualTo(new TreeCommand.OfSession(
                        1, 2, 3, new PathAccess("c", "p", false, List.of("r"), List.of("w")), "x"));
        assertThat(List.of(steps, request))
                .allSatisfy(it -> assertThat(TreeCommand.decode(it).encode()).isEqualTo(it));
    }

    /** The file has the steps, and after {@code =} what they cause. */
    @Test
    void stored_commands_of_level_8_give_the_same_replies_and_records_in_every_version() throws IOException {
        List<String> expected;
        try (InputStream file = Objects.requireNonNull(getClass().getResourceAsStream("level-8.txt"))) {
            expected = new String(file.readAllBytes(), UTF_8).lines().toList();
        }
        var unused = apply(List.of(new Command.RaiseFeatureLevel(ReplayLevels.ZOOKEEPER)));
        List<String> actual = new ArrayList<>();

        for (String line : expected) {
            if (line.startsWith("#")) {
                actual.add(line);
            } else if (!line.startsWith("=")) {
                actual.add(line);
                actual.addAll(apply(commands(line.split(" ", 2))));
            }
        }
        table.keyspace(TreeKeyspace.TYPE)
                .records()
                .forEach(it -> actual.add("= record " + hex(it.getKey()) + " " + hex(it.getValue())));
        actual.add("= digest " + table.digest());

        assertThat(actual).containsExactlyElementsOf(expected);
    }

    private List<Command> commands(String[] step) {
        LeaseOwner owner = new LeaseOwner.OneShot("java");
        var request = new RequestIdentity.Identified(new RequestId(0, table.appliedIndex()), nowNanos);
        return switch (step[0]) {
            case "command" -> List.of(new Command.OnKeyspace(TreeKeyspace.ID, bytes(step[1])));
            case "acquire" -> {
                HoldTerms terms = new HoldTerms(HoldMode.EXCLUSIVE, "value", 0);
                yield List.of(new Command.Acquire(
                        owner, new LockName(step[1]), request, 60 * SECOND, 60 * SECOND, "", terms, false, ""));
            }
            case "release" -> List.of(new Command.Release(owner, new LockName(step[1]), request, Optional.empty()));
            case "revoke" -> {
                LockName name = new LockName(step[1]);
                FencingToken token =
                        table.lock(name, 0).orElseThrow().holders().getFirst().token();
                yield List.of(new Command.Revoke(name, token, request, 0, "test", "ops"));
            }
            default -> {
                nowNanos += Long.parseLong(step[1]) * SECOND;
                yield List.of();
            }
        };
    }

    private List<String> apply(List<Command> entry) {
        Applied applied = table.apply(new Position(table.appliedIndex() + 1, nowNanos, 1_000), entry);
        List<String> lines = new ArrayList<>();
        for (Outcome outcome : applied.outcomes()) {
            if (outcome instanceof Outcome.KeyspaceReply it) {
                lines.add("= reply " + hex(it.reply().latin1()));
                it.messages().forEach(message -> lines.add("= message " + hex(message.latin1())));
            }
        }
        applied.messages()
                .forEach(it -> lines.add("= message " + hex(it.content().latin1())));
        return lines;
    }
}
