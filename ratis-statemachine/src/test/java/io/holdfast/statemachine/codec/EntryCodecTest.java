package io.holdfast.statemachine.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.holdfast.core.command.Command;
import io.holdfast.core.model.FeatureLevel;
import io.holdfast.core.model.SessionId;
import io.holdfast.log.v1.BodyRecord;
import io.holdfast.log.v1.CommandRecord;
import io.holdfast.log.v1.EntryRecord;
import io.holdfast.log.v1.OnKeyspaceRecord;
import io.holdfast.log.v1.OwnerRecord;
import io.holdfast.log.v1.RaiseFeatureLevelRecord;
import io.holdfast.log.v1.ReleaseRecord;
import io.holdfast.log.v1.RenewSessionsRecord;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class EntryCodecTest {
    private static final Map<String, Entry> SAMPLES = SampleEntries.all();
    private static final Properties STORED = stored(
            "/log-format-1.properties",
            "/log-format-2.properties",
            "/log-format-3.properties",
            "/log-format-4.properties",
            "/log-format-5.properties",
            "/log-format-6.properties",
            "/log-format-9.properties",
            "/log-format-12.properties",
            "/log-format-13.properties",
            "/log-format-14.properties");

    static List<String> names() {
        return List.copyOf(SAMPLES.keySet());
    }

    /** Only add lines to these files: existing clusters have such entries on disk. */
    @ParameterizedTest
    @MethodSource("names")
    void the_entries_of_all_versions_remain_readable(String name) {
        byte[] bytes = HexFormat.of().parseHex(STORED.getProperty(name, ""));

        assertThat(EntryCodec.decode(bytes)).isEqualTo(sample(name));
        assertThat(EntryCodec.encode(sample(name))).asHexString().isEqualToIgnoringCase(STORED.getProperty(name));
    }

    @Test
    void the_stored_entries_cover_all_kinds_of_commands() {
        assertThat(STORED.stringPropertyNames()).containsExactlyInAnyOrderElementsOf(names());
        assertThat(SampleEntries.all().values().stream()
                        .flatMap(entry -> entry.commands().stream())
                        .map(Command::getClass)
                        .collect(Collectors.toSet()))
                .hasSize(CommandRecord.getDescriptor().getFields().size());
    }

    @Test
    void a_newer_log_format_is_rejected_with_both_versions_in_the_message() {
        byte[] newer = EntryCodec.envelope(99, ByteString.copyFromUtf8("whatever that may be"));

        assertThatThrownBy(() -> EntryCodec.decode(newer))
                .isInstanceOf(UnsupportedFormatException.class)
                .hasMessageContaining("log format 99")
                .hasMessageContaining("up to " + FeatureLevel.NEWEST);
    }

    @Test
    void an_unknown_feature_level_is_neither_written_nor_read() {
        Entry entry = new Entry(1, 2, List.of(new Command.RaiseFeatureLevel(99)));

        assertThatThrownBy(() -> EntryCodec.encode(entry))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("feature level 99")
                .hasMessageContaining("up to " + FeatureLevel.NEWEST);
        assertThatThrownBy(() -> EntryCodec.decode(body(5, raise(99))))
                .isInstanceOf(UnsupportedFormatException.class)
                .hasMessageContaining("feature level 99")
                .hasMessageContaining("up to " + FeatureLevel.NEWEST)
                .hasMessageContaining("newer version");
    }

    @ParameterizedTest
    @MethodSource("names")
    void an_entry_is_written_in_the_lowest_format_that_supports_it(String name) throws IOException {
        EntryRecord written = EntryRecord.parseFrom(EntryCodec.encode(sample(name)));

        int format = name.matches("\\d+-.*") ? Integer.parseInt(name.substring(0, name.indexOf('-'))) : 1;
        assertThat(written.getFormat()).isEqualTo(format);
    }

    @Test
    void a_command_or_field_of_a_later_format_is_rejected() {
        assertCorrupt(body(1, raise(2)), "log format 1 does not support this RAISE_FEATURE_LEVEL");
        assertThat(EntryCodec.decode(body(2, raise(2))).commands()).containsExactly(new Command.RaiseFeatureLevel(2));
        CommandRecord onKeyspace = CommandRecord.newBuilder()
                .setOnKeyspace(OnKeyspaceRecord.newBuilder().setKeyspace("redis"))
                .build();
        assertCorrupt(body(3, onKeyspace), "log format 3 does not support this ON_KEYSPACE");
        assertCorrupt(body(2, raise(3)), "log format 2 does not support this RAISE_FEATURE_LEVEL");
        assertCorrupt(EntryCodec.envelope(2, wallTime(1)), "log format 2 does not support a wall time");
        assertThat(EntryCodec.decode(EntryCodec.envelope(3, wallTime(1)))).isEqualTo(new Entry(0, 0, 1, List.of()));
    }

    private static ByteString wallTime(long millis) {
        return BodyRecord.newBuilder().setWallTimeMillis(millis).build().toByteString();
    }

    private static CommandRecord raise(int level) {
        return CommandRecord.newBuilder()
                .setRaiseFeatureLevel(RaiseFeatureLevelRecord.newBuilder().setLevel(level))
                .build();
    }

    @Test
    void bytes_that_are_not_an_entry_are_rejected() {
        assertCorrupt(new byte[0], "checksum");
        assertCorrupt("GET / HTTP/1.1".getBytes(StandardCharsets.US_ASCII), "damaged");
        assertCorrupt(EntryCodec.envelope(0, ByteString.EMPTY), "log format 0 does not exist");
    }

    @ParameterizedTest
    @MethodSource("names")
    void each_flipped_bit_is_detected(String name) {
        byte[] bytes = EntryCodec.encode(sample(name));

        for (int bit = 0; bit < bytes.length * Byte.SIZE; bit++) {
            byte[] flipped = bytes.clone();
            flipped[bit / Byte.SIZE] ^= (byte) (1 << bit % Byte.SIZE);
            assertCorrupt(flipped, "");
        }
    }

    @ParameterizedTest
    @MethodSource("names")
    void a_truncated_entry_is_detected(String name) {
        byte[] bytes = EntryCodec.encode(sample(name));

        for (int length = 0; length < bytes.length; length++) {
            assertCorrupt(Arrays.copyOf(bytes, length), "");
        }
    }

    @Test
    void an_entry_followed_by_other_bytes_is_rejected() {
        byte[] bytes = EntryCodec.encode(sample("acquire"));
        byte[] longer = ByteBuffer.allocate(bytes.length + 2)
                .put(bytes)
                .put((byte) 0x20) // field 4, varint
                .put((byte) 1)
                .array();

        assertCorrupt(longer, "EntryRecord has an unknown field 4");
    }

    @Test
    void an_unknown_command_is_rejected_and_not_skipped() throws IOException {
        CommandRecord unknown = CommandRecord.parseFrom(new byte[] {(byte) 0x9a, 1, 0}); // field 19, empty message

        assertCorrupt(body(unknown), "CommandRecord has an unknown field 19");
        assertCorrupt(body(CommandRecord.getDefaultInstance()), "it has no command");
    }

    @Test
    void invalid_values_in_a_command_are_rejected() {
        assertCorrupt(
                body(CommandRecord.newBuilder()
                        .setRelease(ReleaseRecord.newBuilder()
                                .setName("a\nb")
                                .setOwner(OwnerRecord.newBuilder().setOneShot("me")))
                        .build()),
                "command 0: name is");
        assertCorrupt(
                body(CommandRecord.newBuilder()
                        .setRelease(ReleaseRecord.newBuilder().setName("a"))
                        .build()),
                "no owner");
        assertCorrupt(
                body(CommandRecord.newBuilder()
                        .setRenewSessions(
                                RenewSessionsRecord.newBuilder().setSessions(ByteString.copyFrom(new byte[17])))
                        .build()),
                "the session ids have 17 bytes");
        assertCorrupt(
                EntryCodec.envelope(
                        1, BodyRecord.newBuilder().setLeaseTimeNanos(-1).build().toByteString()),
                "lease time -1");
        assertCorrupt(EntryCodec.envelope(3, wallTime(-1)), "wall time -1");
    }

    /** The leader applies the command itself and not its bytes, so both must mean the same. */
    @Test
    void a_text_that_would_be_read_as_another_one_is_not_written() {
        Command open = new Command.OpenSession(new SessionId(1, 2), 0, 1_000_000_000, "", "", "", "a\ud800");

        assertThatThrownBy(() -> EntryCodec.sizeOf(open)).hasMessageContaining("unpaired surrogate");
        assertThatThrownBy(() -> EntryCodec.encode(new Entry(1, 2, List.of(open))))
                .hasMessageContaining("unpaired surrogate");
    }

    @Test
    void a_text_that_is_not_utf_8_is_rejected() throws IOException {
        Command open = new Command.OpenSession(new SessionId(1, 2), 0, 1_000_000_000, "\ufffd");
        byte[] bytes = EntryCodec.encode(new Entry(1, 2, List.of(open)));
        byte[] body = EntryRecord.parseFrom(bytes).getBody().toByteArray();
        body[body.length - 1] = 'x';

        assertThat(EntryCodec.decode(bytes).commands()).containsExactly(open);
        assertCorrupt(EntryCodec.envelope(1, ByteString.copyFrom(body)), "invalid UTF-8");
    }

    @Test
    void a_buffer_is_read_from_position_to_limit_and_keeps_its_position() {
        Entry entry = sample("several");
        byte[] bytes = EntryCodec.encode(entry);
        ByteBuffer direct = ByteBuffer.allocateDirect(bytes.length + 7);
        direct.position(3).put(bytes).limit(3 + bytes.length).position(3);

        assertThat(EntryCodec.decode(direct)).isEqualTo(entry);
        assertThat(EntryCodec.decode(direct.asReadOnlyBuffer())).isEqualTo(entry);
        assertThat(direct.position()).isEqualTo(3);
    }

    @Test
    void the_renewal_of_a_session_takes_sixteen_bytes() {
        List<SessionId> sessions =
                LongStream.range(0, 1000).mapToObj(i -> new SessionId(-i, i)).toList();

        assertThat(EntryCodec.sizeOf(new Command.RenewSessions(sessions))).isBetween(16_000, 16_016);
    }

    private static Entry sample(String name) {
        return Objects.requireNonNull(SAMPLES.get(name));
    }

    private static byte[] body(CommandRecord command) {
        return body(1, command);
    }

    private static byte[] body(int format, CommandRecord command) {
        return EntryCodec.envelope(
                format, BodyRecord.newBuilder().addCommands(command).build().toByteString());
    }

    private static void assertCorrupt(byte[] bytes, String what) {
        assertThatThrownBy(() -> EntryCodec.decode(bytes))
                .isExactlyInstanceOf(UnreadableRecordException.class)
                .hasMessageContaining(what);
    }

    private static Properties stored(String... resources) {
        Properties properties = new Properties();
        for (String resource : resources) {
            try (InputStream in = Objects.requireNonNull(EntryCodecTest.class.getResourceAsStream(resource))) {
                properties.load(new InputStreamReader(in, StandardCharsets.US_ASCII));
            } catch (IOException e) {
                throw new IllegalStateException(e);
            }
        }
        return properties;
    }
}
