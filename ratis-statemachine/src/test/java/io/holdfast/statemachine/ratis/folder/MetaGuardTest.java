package io.holdfast.statemachine.ratis.folder;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.statemachine.disk.DamagedDataException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.assertj.core.api.AbstractThrowableAssert;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks changed files with term, vote and members. */
class MetaGuardTest {
    private static final LogCheck.Extent LOG = new LogCheck.Extent(5, 10, 3);
    private static final FileTime NOON = FileTime.fromMillis(1_700_000_000_000L);

    @TempDir
    Path root;

    private GroupFolder folder;
    private MetaGuard guard;
    private long nanos;

    @BeforeEach
    void write() throws IOException {
        folder = new GroupFolder(root);
        Files.createDirectories(folder.current());
        writeMeta(5, "n2");
        writeConfiguration(configuration(7, "n1", "n2", "n3"));
        guard = new MetaGuard(folder, () -> nanos);
    }

    @Test
    void unchanged_files_are_valid() throws IOException {
        note();

        MetaGuard.check(folder, LOG);
        writeMeta(5, "n2"); // the same content with another time
        Files.setLastModifiedTime(folder.meta(), NOON);
        MetaGuard.check(folder, LOG);
    }

    @Test
    void a_changed_byte_is_damage_if_the_time_of_the_file_has_not_changed() throws IOException {
        note();
        for (Path file : new Path[] {folder.meta(), folder.configuration()}) {
            byte[] whole = Files.readAllBytes(file);
            FileTime time = Files.getLastModifiedTime(file);
            for (int at = 0; at < whole.length; at++) {
                byte[] bytes = whole.clone();
                bytes[at] ^= 1;
                Files.write(file, bytes);
                Files.setLastModifiedTime(file, time);
                refused(file);
            }
            Files.write(file, whole);
            Files.setLastModifiedTime(file, time);
        }
        MetaGuard.check(folder, LOG);
    }

    @Test
    void a_term_file_that_ratis_never_writes_is_damage_even_without_a_saved_copy() throws IOException {
        for (String text : new String[] {
            "term=5\n",
            "term=5\nvotedFor=n2\nterm=5\n",
            "term=05\nvotedFor=n2\n",
            "term=-5\nvotedFor=n2\n",
            "term=5\nvotedFor=n 2\n",
            "term=5\nvotedFor=n2",
            "term=5\nvotedFos=n2\n",
            "Thu Dec 03\nterm=5\nvotedFor=n2\n",
        }) {
            Files.writeString(folder.meta(), text);
            refused(folder.meta()).hasMessageContaining("the content is not a term and a vote");
        }
        writeMeta(5, "");
        MetaGuard.check(folder, LOG);
        Files.writeString(folder.meta(), "#\n#date\nvotedFor=n1\nterm=5\n");
        MetaGuard.check(folder, LOG);
    }

    @Test
    void a_member_file_that_ratis_never_writes_is_damage_even_without_a_saved_copy() throws IOException {
        LogEntryProto good = configuration(7, "n1", "n2");
        for (LogEntryProto bad : new LogEntryProto[] {
            LogEntryProto.getDefaultInstance(),
            configuration(7),
            configuration(7, "n1", "n1"),
            configuration(7, "n 1"),
            good.toBuilder().setTerm(-1).build(),
            good.toBuilder().clearConfigurationEntry().build(),
            LogEntryProto.newBuilder()
                    .setTerm(3)
                    .setConfigurationEntry(RaftConfigurationProto.newBuilder()
                            .addPeers(peer("n1").toBuilder().setAddress("nowhere")))
                    .build(),
        }) {
            writeConfiguration(bad);
            refused(folder.configuration());
        }
        byte[] bytes = good.toByteArray();
        Files.write(folder.configuration(), java.util.Arrays.copyOf(bytes, bytes.length - 1));
        refused(folder.configuration());
        Files.write(folder.configuration(), java.util.Arrays.copyOf(bytes, bytes.length + 1));
        refused(folder.configuration());
    }

    @Test
    void a_term_lower_than_that_of_the_log_is_damage() throws IOException {
        writeMeta(2, "n2");

        refused(folder.meta()).hasMessageContaining("term 2, but the log has entries of term 3");
    }

    @Test
    void a_lower_term_and_another_vote_are_damage() throws IOException {
        note();

        writeMeta(4, "n2");
        refused(folder.meta()).hasMessageContaining("was already in term 5");
        writeMeta(5, "n3");
        refused(folder.meta()).hasMessageContaining("a vote for 'n3' in term 5, but this node voted for 'n2'");
        writeMeta(5, "");
        refused(folder.meta());
        writeMeta(6, "");
        MetaGuard.check(folder, LOG);
        note();
        writeMeta(6, "n1");
        MetaGuard.check(folder, LOG);
    }

    @Test
    void older_members_are_damage() throws IOException {
        note();

        writeConfiguration(configuration(3, "n1"));
        refused(folder.configuration()).hasMessageContaining("entry 3, but this node already had those of entry 7");
        Files.delete(folder.configuration());
        refused(folder.configuration()).hasMessageContaining("missing");
        writeConfiguration(configuration(8, "n1"));
        MetaGuard.check(folder, LOG);
    }

    @ParameterizedTest
    @CsvSource({"20, 15, 15", "19, 15, 7", "20, 6, 7"})
    void received_members_replace_older_ones_if_their_snapshot_was_installed(
            long snapshot, long received, long expected) throws IOException {
        note();
        ReceivedMembers.save(folder, 20, configuration(received, "n1"));

        ReceivedMembers.recover(folder, snapshot);

        MetaGuard.check(folder, LOG);
        assertThat(ConfigurationFile.index(folder.configuration())).isEqualTo(expected);
    }

    @Test
    void received_members_replace_an_unreadable_file_and_stay_until_a_later_snapshot_is_installed() throws IOException {
        ReceivedMembers.save(folder, 20, configuration(15, "n1"));
        ReceivedMembers.save(folder, 30, configuration(25, "n1"));
        Files.writeString(folder.configuration(), "torn");

        ReceivedMembers.recover(folder, 20);
        assertThat(ConfigurationFile.index(folder.configuration())).isEqualTo(15);

        ReceivedMembers.recover(folder, 30);
        assertThat(ConfigurationFile.index(folder.configuration())).isEqualTo(25);
        assertThat(folder.root().resolve("received-members.20")).doesNotExist();
    }

    @Test
    void each_changed_byte_of_received_members_is_damage() throws IOException {
        ReceivedMembers.save(folder, 20, configuration(6, "n1"));
        Path file = folder.root().resolve("received-members.20");
        byte[] saved = Files.readAllBytes(file);

        for (int i = 0; i < saved.length; i++) {
            byte[] damaged = saved.clone();
            damaged[i] ^= 64;
            Files.write(file, damaged);
            assertThatThrownBy(() -> ReceivedMembers.recover(folder, 20)).isInstanceOf(DamagedDataException.class);
        }
    }

    /** A node that is killed soon after a start has such a file. */
    @Test
    void older_members_are_valid_if_the_log_contains_all_later_ones() throws IOException {
        note();
        writeConfiguration(configuration(4, "n1"));

        MetaGuard.check(folder, LOG);

        LogCheck.Extent shorter = new LogCheck.Extent(5, 6, 3);
        assertThatThrownBy(() -> MetaGuard.check(folder, shorter)).hasMessageContaining("entry 4");
    }

    @Test
    void a_missing_file_is_damage() throws IOException {
        Files.delete(folder.meta());

        refused(folder.meta()).hasMessageContaining("missing");
    }

    /** Ratis leaves an empty file if the disk is full. */
    @Test
    void an_empty_member_file_is_replaced_by_the_saved_copy_if_the_log_contains_all_later_ones() throws IOException {
        note();
        byte[] before = Files.readAllBytes(folder.configuration());

        Files.write(folder.configuration(), new byte[0]);
        MetaGuard.check(folder, LOG);
        assertThat(folder.configuration()).hasBinaryContent(before);

        Files.write(folder.configuration(), new byte[0]);
        MetaGuard.check(folder, new LogCheck.Extent(0, 10, 3));
        assertThat(folder.configuration()).doesNotExist();

        Files.write(folder.configuration(), new byte[0]);
        MetaGuard.check(folder, new LogCheck.Extent(8, 10, 3));
        assertThat(folder.configuration()).hasBinaryContent(before);
        Files.write(folder.configuration(), new byte[0]);
        assertThatThrownBy(() -> MetaGuard.check(folder, new LogCheck.Extent(9, 10, 3)))
                .isInstanceOf(DamagedDataException.class)
                .hasMessageContaining("empty");
        Files.delete(root.resolve("raft-meta.seal"));
        refused(folder.configuration()).hasMessageContaining("empty");
    }

    @Test
    void the_saved_members_stay_usable_when_later_entries_are_deleted() throws IOException {
        note();
        guard.setLogStart(500);
        guard.setLogStart(-1);
        note();
        byte[] before = Files.readAllBytes(folder.configuration());

        Files.write(folder.configuration(), new byte[0]);
        MetaGuard.check(folder, new LogCheck.Extent(500, 600, 3));

        assertThat(folder.configuration()).hasBinaryContent(before);
    }

    /** The deleted entries can contain the change that Ratis failed to write. */
    @Test
    void the_saved_members_are_not_used_if_entries_were_deleted_while_the_file_was_empty() throws IOException {
        guard.setLogStart(500);
        note();
        Files.write(folder.configuration(), new byte[0]);
        guard.setLogStart(501);
        note();

        assertThatThrownBy(() -> MetaGuard.check(folder, new LogCheck.Extent(501, 600, 3)))
                .isInstanceOf(DamagedDataException.class)
                .hasMessageContaining("empty");
    }

    /** Released versions did not save it. */
    @Test
    void a_copy_without_the_start_of_the_log_is_read() throws IOException {
        String text = "raft-meta 1 2 0000000a 5 n2\nraft-meta.conf 3 4 0000000b 7 abcd\n";
        long checksum = MetaSeal.Fingerprint.checksum(text.getBytes(StandardCharsets.UTF_8));
        Files.writeString(root.resolve("raft-meta.seal"), text + String.format("checksum %08x\n", checksum));

        assertThat(MetaSeal.read(root).orElseThrow().configuration())
                .contains(new MetaSeal.Configuration(new MetaSeal.Fingerprint(3, 4), 11, 7, "abcd", 0));
    }

    /** The node can have voted since the last save. So it must not vote in a term that is possible by now. */
    @Test
    void an_empty_term_file_is_replaced_by_a_term_without_a_vote() throws IOException {
        note();
        Files.write(folder.meta(), new byte[0]);

        MetaGuard.check(folder, LOG);

        assertThat(RaftMeta.parse(folder.meta(), Files.readAllBytes(folder.meta())))
                .isEqualTo(new RaftMeta(1_000_005, ""));
        Files.write(folder.meta(), new byte[0]);
        Files.delete(root.resolve("raft-meta.seal"));
        refused(folder.meta()).hasMessageContaining("empty");
    }

    /** Two changes in quick succession can have the same time in the file system. */
    @Test
    void a_file_is_saved_only_after_it_has_not_changed_for_some_time() throws IOException {
        guard.poll();
        writeMeta(6, "n1");
        nanos += 1_000_000_000;
        guard.poll();
        nanos += 99_000_000;
        guard.poll();
        assertThat(MetaSeal.read(root)).isEmpty();

        nanos += 1_000_000;
        guard.poll();

        assertThat(MetaSeal.read(root).orElseThrow().meta()).isEqualTo(new RaftMeta(6, "n1"));
        assertThat(MetaSeal.read(root)
                        .orElseThrow()
                        .configuration()
                        .orElseThrow()
                        .index())
                .isEqualTo(7);
    }

    @Test
    void close_saves_at_once_and_for_the_last_time() throws IOException {
        Files.delete(folder.configuration());
        guard.close();
        assertThat(MetaSeal.read(root).orElseThrow().configuration()).isEmpty();

        writeMeta(9, "");
        nanos += 1_000_000_000;
        guard.poll();
        nanos += 1_000_000_000;
        guard.poll();

        assertThat(MetaSeal.read(root).orElseThrow().meta().term()).isEqualTo(5);
    }

    @Test
    void a_damaged_copy_is_ignored() throws IOException {
        note();
        Path note = root.resolve("raft-meta.seal");
        byte[] whole = Files.readAllBytes(note);
        for (int at = 0; at < whole.length; at++) {
            byte[] bytes = whole.clone();
            bytes[at] ^= 1;
            Files.write(note, bytes);
            assertThat(MetaSeal.read(root))
                    .as(new String(bytes, StandardCharsets.UTF_8))
                    .isEmpty();
            assertThatCode(() -> MetaGuard.check(folder, LOG)).doesNotThrowAnyException();
        }
    }

    @Test
    void nothing_is_saved_before_ratis_has_written_the_files() throws IOException {
        Files.delete(folder.meta());

        guard.poll();
        guard.close();

        assertThat(MetaSeal.read(root)).isEmpty();
    }

    private void note() {
        guard.poll();
        nanos += 100_000_000;
        guard.poll();
    }

    private void writeMeta(long term, String votedFor) throws IOException {
        Files.writeString(
                folder.meta(), "#\n#Thu Dec 03 00:00:00 UTC 2026\nterm=" + term + "\nvotedFor=" + votedFor + "\n");
    }

    private void writeConfiguration(LogEntryProto entry) throws IOException {
        Files.write(folder.configuration(), entry.toByteArray());
    }

    private static LogEntryProto configuration(long index, String... ids) {
        RaftConfigurationProto.Builder peers = RaftConfigurationProto.newBuilder();
        for (String id : ids) {
            peers.addPeers(peer(id));
        }
        return LogEntryProto.newBuilder()
                .setTerm(3)
                .setIndex(index)
                .setConfigurationEntry(peers)
                .build();
    }

    private static RaftPeerProto peer(String id) {
        return RaftPeerProto.newBuilder()
                .setId(ByteString.copyFromUtf8(id))
                .setAddress("10.0.0.1:7401")
                .setClientAddress("10.0.0.1:7400")
                .build();
    }

    private AbstractThrowableAssert<?, ?> refused(Path file) {
        return assertThatThrownBy(() -> MetaGuard.check(folder, LOG))
                .isInstanceOfSatisfying(
                        DamagedDataException.class,
                        damage -> assertThat(damage.file()).isEqualTo(file));
    }
}
