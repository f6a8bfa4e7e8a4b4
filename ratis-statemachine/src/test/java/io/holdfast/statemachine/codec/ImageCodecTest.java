package io.holdfast.statemachine.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.core.LockTable;
import io.holdfast.core.command.Command;
import io.holdfast.core.image.Image;
import io.holdfast.core.image.ImageKey;
import io.holdfast.core.model.FeatureLevel;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.Limits;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.Position;
import io.holdfast.core.model.SessionId;
import io.holdfast.log.v1.IdRecord;
import io.holdfast.snapshot.v1.EndedRecord;
import io.holdfast.snapshot.v1.EventRecord;
import io.holdfast.snapshot.v1.StoreRecord;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class ImageCodecTest {
    private static final HexFormat HEX = HexFormat.of();
    private static final Map<String, Image> SAMPLES = SampleImages.all();
    private static final Properties STORED = stored(
            "/snapshot-format-1.properties",
            "/snapshot-level-2.properties",
            "/snapshot-level-3.properties",
            "/snapshot-level-4.properties",
            "/snapshot-level-6.properties",
            "/snapshot-level-12.properties");

    static List<String> names() {
        return List.copyOf(SAMPLES.keySet());
    }

    /** Only add lines to these files: existing clusters have such records on disk. */
    @ParameterizedTest
    @MethodSource("names")
    void the_records_of_all_versions_remain_readable(String name) {
        Image image = Objects.requireNonNull(SAMPLES.get(name));
        String written = HEX.formatHex(KeyCodec.encode(image.key())) + ":" + HEX.formatHex(ImageCodec.encode(image));
        assertThat(written).isEqualTo(STORED.getProperty(name));

        String[] stored = STORED.getProperty(name).split(":", -1);
        assertThat(ImageCodec.decode(HEX.parseHex(stored[0]), HEX.parseHex(stored[1])))
                .isEqualTo(image);
    }

    @Test
    void the_store_records_of_all_versions_remain_readable() {
        byte[] stored = HEX.parseHex(STORED.getProperty("store"));

        assertThat(ImageCodec.decodeStore(stored)).isEqualTo(SampleImages.STORE);
        assertThat(ImageCodec.encode(SampleImages.STORE)).isEqualTo(stored);

        byte[] ofLevel2 = HEX.parseHex(STORED.getProperty("store-of-level-2"));
        assertThat(ImageCodec.decodeStore(ofLevel2)).isEqualTo(SampleImages.STORE_OF_LEVEL_2);
        assertThat(ImageCodec.encode(SampleImages.STORE_OF_LEVEL_2)).isEqualTo(ofLevel2);

        byte[] ofLevel3 = HEX.parseHex(STORED.getProperty("store-of-level-3"));
        assertThat(ImageCodec.decodeStore(ofLevel3)).isEqualTo(SampleImages.STORE_OF_LEVEL_3);
        assertThat(ImageCodec.encode(SampleImages.STORE_OF_LEVEL_3)).isEqualTo(ofLevel3);

        byte[] withLimits = HEX.parseHex(STORED.getProperty("store-with-limits"));
        assertThat(ImageCodec.decodeStore(withLimits)).isEqualTo(SampleImages.STORE_WITH_LIMITS);
        assertThat(ImageCodec.encode(SampleImages.STORE_WITH_LIMITS)).isEqualTo(withLimits);
    }

    @Test
    void a_restored_store_remembers_whether_its_waits_end() {
        LockTable table = new LockTable(Limits.DEFAULT);
        var unused = table.apply(new Position(1, 0, 0), List.of(new Command.RaiseFeatureLevel(FeatureLevel.NEWEST)));
        byte[] stored = ImageCodec.encode(table.takeChanges().store().restored());

        assertThat(ImageCodec.decodeStore(stored).restores().endsWaits()).isTrue();
    }

    @Test
    void the_stored_records_cover_all_kinds() {
        assertThat(STORED.stringPropertyNames())
                .containsExactlyInAnyOrderElementsOf(Stream.concat(
                                names().stream(),
                                Stream.of("store", "store-of-level-2", "store-with-limits", "store-of-level-3"))
                        .toList());
        assertThat(SAMPLES.values().stream()
                        .map(Image::key)
                        .map(ImageKey::getClass)
                        .collect(Collectors.toSet()))
                .hasSize(ImageKey.class.getPermittedSubclasses().length);
        assertThat(SAMPLES.values().stream().map(Image::getClass).collect(Collectors.toSet()))
                .hasSize(Image.class.getPermittedSubclasses().length);
    }

    @Test
    void keys_sort_in_the_order_in_which_a_state_is_restored() {
        List<ImageKey> keys = List.of(
                new ImageKey.OfSession(new SessionId(0, 0)),
                new ImageKey.OfSession(new SessionId(0, -1)),
                new ImageKey.OfSession(new SessionId(-1, 0)),
                new ImageKey.OfLock(new LockName("a")),
                new ImageKey.OfHold(new LockName("a"), new FencingToken(255)),
                new ImageKey.OfHold(new LockName("a"), new FencingToken(256)),
                new ImageKey.OfLock(new LockName("a b")),
                new ImageKey.OfLock(new LockName("ab")),
                new ImageKey.OfDelay(new LockName("a")),
                new ImageKey.OfWaiter(new LockName("a"), 255),
                new ImageKey.OfWaiter(new LockName("a"), 256),
                new ImageKey.OfWaiter(new LockName("a b"), 1),
                new ImageKey.OfFinished(1),
                new ImageKey.OfFinished(Long.MAX_VALUE),
                new ImageKey.OfEnded(1),
                new ImageKey.OfEvent(1),
                new ImageKey.OfEvent(256),
                new ImageKey.OfKeyspace("etcd", "z"),
                new ImageKey.OfKeyspace("redis", ""),
                new ImageKey.OfKeyspace("redis", "a"),
                new ImageKey.OfKeyspace("redis", "a\0"),
                new ImageKey.OfKeyspace("redis", "\u00ff"),
                new ImageKey.OfKeyspace("redisx", ""));

        assertThat(keys.stream().map(KeyCodec::encode)).isSortedAccordingTo(Arrays::compareUnsigned);
        assertThat(Arrays.compareUnsigned(KeyCodec.store(), KeyCodec.encode(keys.getFirst())))
                .isNegative();
    }

    @Test
    void an_invalid_key_is_rejected() {
        assertKeyRefused("", "is empty");
        assertKeyRefused("01", "type 1");
        assertKeyRefused("09", "type 9");
        assertKeyRefused("08", "keyspace");
        assertKeyRefused("0861", "keyspace");
        assertKeyRefused("084100", "keyspace");
        assertKeyRefused("0200", "2 bytes");
        assertKeyRefused("03", "name");
        assertKeyRefused("0361000000000000000000", "token");
        assertKeyRefused("03610000000000000001", "name");
        assertKeyRefused("03ff", "UTF-8");
        assertKeyRefused("04", "name");
        assertKeyRefused("0461010000000000000001", "name");
        assertKeyRefused("0461000000000000000000", "sequence");
        assertKeyRefused("050000000000000000", "ordinal");
    }

    @Test
    void a_shared_hold_under_the_key_of_an_exclusive_hold_is_rejected() {
        Image shared = Objects.requireNonNull(SAMPLES.get("lock-shared"));
        byte[] key = KeyCodec.encode(new ImageKey.OfLock(new LockName("orders/42")));

        assertThatThrownBy(() -> ImageCodec.decode(key, ImageCodec.encode(shared)))
                .isInstanceOf(UnreadableRecordException.class)
                .hasMessageContaining("its key must be OfHold");
    }

    private static void assertKeyRefused(String key, String why) {
        assertThatThrownBy(() -> ImageCodec.decode(HEX.parseHex(key), new byte[0]))
                .isInstanceOf(UnreadableRecordException.class)
                .hasMessageContaining(why);
    }

    @Test
    void an_unknown_field_or_enum_value_is_rejected() {
        EndedRecord ended = EndedRecord.newBuilder()
                .setSession(IdRecord.newBuilder().setLow(1))
                .setHowValue(2)
                .build();
        byte[] withMore = Arrays.copyOf(ended.toByteArray(), ended.getSerializedSize() + 2);
        withMore[withMore.length - 2] = 15 << 3; // field 15 with the number 0

        assertValueRefused(withMore, "EndedRecord has an unknown field 15");
        assertValueRefused(ended.toBuilder().setHowValue(99).build().toByteArray(), "unknown value of EndReason");
        assertValueRefused("no protobuf".getBytes(StandardCharsets.UTF_8), "OfEnded[ordinal=1]");
    }

    @Test
    void an_unknown_feature_level_is_rejected_with_both_levels_in_the_message() throws IOException {
        byte[] stored = HEX.parseHex(STORED.getProperty("store"));
        StoreRecord newer =
                StoreRecord.parseFrom(stored).toBuilder().setFeatureLevel(99).build();

        assertThatThrownBy(() -> ImageCodec.decodeStore(newer.toByteArray()))
                .isInstanceOf(UnreadableRecordException.class)
                .hasMessageContaining("feature level 99")
                .hasMessageContaining("up to " + FeatureLevel.NEWEST)
                .hasMessageContaining("newer version");
    }

    @Test
    void an_event_with_fields_that_its_kind_does_not_use_is_rejected() throws IOException {
        Image sample = Objects.requireNonNull(SAMPLES.get("event-queued"));
        EventRecord queued = EventRecord.parseFrom(ImageCodec.encode(sample));

        assertEventRefused(queued.toBuilder().setToken(1), "more fields");
        assertEventRefused(queued.toBuilder().setKindValue(12), "unknown event");
        assertEventRefused(queued.toBuilder().clearParty(), "no owner");
        assertEventRefused(queued.toBuilder().clearName(), "name");
    }

    private static void assertEventRefused(EventRecord.Builder event, String why) {
        byte[] value = event.build().toByteArray();
        assertThatThrownBy(() -> ImageCodec.decode(KeyCodec.event(1), value))
                .isInstanceOf(UnreadableRecordException.class)
                .hasMessageContaining(why);
    }

    private static void assertValueRefused(byte[] value, String why) {
        assertThatThrownBy(() -> ImageCodec.decode(KeyCodec.ended(1), value))
                .isInstanceOf(UnreadableRecordException.class)
                .hasMessageContaining(why);
    }

    private static Properties stored(String... resources) {
        Properties stored = new Properties();
        for (String resource : resources) {
            try (InputStream in = Objects.requireNonNull(ImageCodecTest.class.getResourceAsStream(resource));
                    InputStreamReader reader = new InputStreamReader(in, StandardCharsets.UTF_8)) {
                stored.load(reader);
            } catch (IOException e) {
                throw new IllegalStateException(e);
            }
        }
        return stored;
    }
}
