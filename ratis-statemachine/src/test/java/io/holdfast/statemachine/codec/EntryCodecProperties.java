package io.holdfast.statemachine.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.holdfast.core.command.Command;
import io.holdfast.core.model.Bounds;
import io.holdfast.core.model.Bytes;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.HoldMode;
import io.holdfast.core.model.HoldTerms;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.Limit;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.RequestId;
import io.holdfast.core.model.RequestIdentity;
import io.holdfast.core.model.RequestedLock;
import io.holdfast.core.model.SessionId;
import io.holdfast.log.v1.EntryRecord;
import java.util.List;
import java.util.Optional;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.EdgeCasesMode;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.Tuple;
import net.jqwik.api.constraints.IntRange;

class EntryCodecProperties {
    @Property(tries = 200)
    void decoding_returns_the_encoded_entry(@ForAll("entries") Entry entry) {
        assertThat(EntryCodec.decode(EntryCodec.encode(entry))).isEqualTo(entry);
    }

    @Property(tries = 200)
    void the_size_of_a_command_is_what_it_adds_to_an_entry(@ForAll("entries") Entry entry)
            throws InvalidProtocolBufferException {
        int alone = bodySize(new Entry(entry.proposalId(), entry.leaseTimeNanos(), entry.wallTimeMillis(), List.of()));
        int sum = entry.commands().stream().mapToInt(EntryCodec::sizeOf).sum();

        assertThat(bodySize(entry)).isEqualTo(alone + sum);
    }

    @Property(tries = 1000)
    void random_bytes_are_rejected(@ForAll byte[] bytes) {
        assertThatThrownBy(() -> EntryCodec.decode(bytes)).isInstanceOf(UnreadableRecordException.class);
    }

    /** A leader with a bug could write such an entry. */
    @Property(tries = 2000, edgeCases = EdgeCasesMode.NONE)
    void a_wrong_body_with_a_correct_checksum_is_read_completely_or_rejected(
            @ForAll("entries") Entry entry, @ForAll @IntRange(min = 0) int at, @ForAll byte with)
            throws InvalidProtocolBufferException {
        EntryRecord written = EntryRecord.parseFrom(EntryCodec.encode(entry));
        byte[] body = written.getBody().toByteArray();
        if (body.length > 0) {
            body[at % body.length] = with;
        }
        byte[] bytes = EntryCodec.envelope(written.getFormat(), ByteString.copyFrom(body));

        Optional<Entry> read = tryToDecode(bytes);

        read.ifPresent(
                it -> assertThat(EntryCodec.decode(EntryCodec.encode(it))).isEqualTo(it));
    }

    private static Optional<Entry> tryToDecode(byte[] bytes) {
        try {
            return Optional.of(EntryCodec.decode(bytes));
        } catch (UnreadableRecordException e) {
            return Optional.empty();
        }
    }

    private static int bodySize(Entry entry) throws InvalidProtocolBufferException {
        return EntryRecord.parseFrom(EntryCodec.encode(entry)).getBody().size();
    }

    @Provide
    static Arbitrary<Entry> entries() {
        return Combinators.combine(
                        Arbitraries.longs(),
                        Arbitraries.longs().greaterOrEqual(0),
                        Arbitraries.longs().greaterOrEqual(0),
                        commands().list().ofMaxSize(4))
                .as(Entry::new);
    }

    private static Arbitrary<Command> commands() {
        Arbitrary<Long> ttls = Arbitraries.longs().between(Bounds.MIN_TTL_NANOS, Bounds.MAX_TTL_NANOS);
        Arbitrary<Long> waits = Arbitraries.longs().greaterOrEqual(0);
        Arbitrary<String> labels = texts(Bounds.MAX_LABEL_BYTES);
        return Arbitraries.oneOf(
                Combinators.combine(
                                sessions(),
                                Arbitraries.longs(),
                                ttls,
                                labels,
                                texts(Bounds.MAX_METADATA_BYTES),
                                texts(Bounds.MAX_NAME_BYTES).map(it -> it.replace("/", "")),
                                labels)
                        .as(Command.OpenSession::new),
                sessions().map(Command.CloseSession::new),
                sessions().list().ofMaxSize(20).map(Command.RenewSessions::new),
                Combinators.combine(
                                owners(),
                                names(),
                                requests(),
                                ttls,
                                waits,
                                labels,
                                terms(),
                                Arbitraries.of(true, false))
                        .as((owner, name, request, ttl, wait, label, terms, allowsDeadlock) -> new Command.Acquire(
                                owner, name, request, ttl, wait, label, terms, allowsDeadlock, label)),
                Combinators.combine(owners(), names(), requests()).as(Command.GiveUp::new),
                Combinators.combine(
                                owners(),
                                names(),
                                requests(),
                                tokens(),
                                Arbitraries.integers().greaterOrEqual(0))
                        .as(Command.Release::new),
                Combinators.combine(oneShots(), names(), tokens(), Arbitraries.oneOf(ttls, Arbitraries.just(0L)))
                        .as(Command.RenewHold::new),
                Combinators.combine(owners(), names(), requests(), tokens(), modes())
                        .as(Command.Convert::new),
                Combinators.combine(
                                owners(), wants(), requests(), ttls, waits, labels, Arbitraries.of(true, false), labels)
                        .as(Command.AcquireAll::new),
                Combinators.combine(owners(), names(), requests(), tokens(), texts(Bounds.MAX_VALUE_BYTES))
                        .as(Command.Proclaim::new),
                Combinators.combine(owners(), nameLists(), requests()).as(Command.GiveUpAll::new),
                Combinators.combine(owners(), nameLists(), requests(), tokens()).as(Command.ReleaseAll::new),
                Combinators.combine(owners(), names(), requests(), tokens(), owners(), ttls, labels)
                        .as(Command.HandOff::new),
                revocations(),
                Combinators.combine(
                                Arbitraries.of(Limit.class),
                                Arbitraries.integers().between(0, 100),
                                identified())
                        .as(Command.SetLimit::new),
                Arbitraries.integers().between(1, 4).map(Command.RaiseFeatureLevel::new),
                Arbitraries.integers().between(1, 1_000).map(mib -> new Command.RaiseFeatureLevel(5, mib)),
                Combinators.combine(byteStrings(), identified().optional(), Arbitraries.of(true, false))
                        .as((bytes, request, follows) -> new Command.OnKeyspace(
                                "redis", new Bytes(bytes), request, follows && request.isPresent())));
    }

    /** Strings with one byte in each character. */
    static Arbitrary<String> byteStrings() {
        return Arbitraries.strings().withCharRange('\0', '\u00ff').ofMaxLength(20);
    }

    private static Arbitrary<Command> revocations() {
        Arbitrary<FencingToken> tokens = Arbitraries.longs().greaterOrEqual(1).map(FencingToken::new);
        Arbitrary<Long> graces = Arbitraries.longs().between(0, Bounds.MAX_GRACE_NANOS);
        Arbitrary<String> reasons = texts(Bounds.MAX_REASON_BYTES).filter(it -> !it.isEmpty());
        return Combinators.combine(
                        names(),
                        tokens,
                        identified(),
                        graces,
                        reasons,
                        texts(Bounds.MAX_LABEL_BYTES),
                        Arbitraries.of(false, true))
                .as(Command.Revoke::new);
    }

    private static Arbitrary<List<LockName>> nameLists() {
        return names().list().ofMinSize(1).ofMaxSize(4).uniqueElements();
    }

    private static Arbitrary<List<RequestedLock>> wants() {
        return Combinators.combine(names(), terms())
                .as(RequestedLock::new)
                .list()
                .ofMinSize(2)
                .ofMaxSize(4)
                .uniqueElements(RequestedLock::name);
    }

    private static Arbitrary<HoldTerms> terms() {
        Arbitrary<HoldMode> permits = Arbitraries.integers()
                .between(1, Bounds.MAX_CAPACITY)
                .flatMap(capacity ->
                        Arbitraries.integers().between(1, capacity).map(some -> new HoldMode.Permits(some, capacity)));
        Arbitrary<Long> delays = Arbitraries.longs().between(0, Bounds.MAX_LOCK_DELAY_NANOS);
        return Combinators.combine(Arbitraries.oneOf(modes(), permits), texts(Bounds.MAX_VALUE_BYTES), delays)
                .as(HoldTerms::new);
    }

    private static Arbitrary<HoldMode> modes() {
        return Arbitraries.of(HoldMode.EXCLUSIVE, HoldMode.SHARED);
    }

    private static Arbitrary<LeaseOwner> owners() {
        return Arbitraries.oneOf(oneShots(), sessions().map(LeaseOwner.OfSession::new));
    }

    private static Arbitrary<LeaseOwner.OneShot> oneShots() {
        return texts(Bounds.MAX_OWNER_BYTES).filter(it -> !it.isEmpty()).map(LeaseOwner.OneShot::new);
    }

    private static Arbitrary<LockName> names() {
        return texts(Bounds.MAX_NAME_BYTES).filter(it -> !it.isEmpty()).map(LockName::new);
    }

    private static Arbitrary<RequestIdentity> requests() {
        Arbitrary<Long> times = Arbitraries.longs().greaterOrEqual(0);
        Arbitrary<RequestIdentity> numbered = Combinators.combine(
                        Arbitraries.longs().greaterOrEqual(1), times)
                .as((number, seen) -> new RequestIdentity.Numbered(number, seen % number));
        return Arbitraries.oneOf(numbered, identified());
    }

    private static Arbitrary<RequestIdentity.Identified> identified() {
        Arbitrary<Long> times = Arbitraries.longs().greaterOrEqual(0);
        return Combinators.combine(Arbitraries.longs(), Arbitraries.longs(), times)
                .as((high, low, issued) -> new RequestIdentity.Identified(new RequestId(high, low), issued));
    }

    private static Arbitrary<SessionId> sessions() {
        return Combinators.combine(Arbitraries.longs(), Arbitraries.longs()).as(SessionId::new);
    }

    private static Arbitrary<Optional<FencingToken>> tokens() {
        return Arbitraries.longs().greaterOrEqual(1).map(FencingToken::new).optional();
    }

    /**
     * Texts with all Unicode characters except control characters and surrogates. Most are short, some have the maximum
     * length.
     */
    private static Arbitrary<String> texts(int maxBytes) {
        Arbitrary<String> some = Arbitraries.strings()
                .withCharRange(' ', '~')
                .withCharRange('\u00a0', '\ud7ff')
                .withCharRange('\ue000', '\uffff')
                .ofMaxLength(12)
                .map(text -> text.length() % 3 == 0 ? text : text + "🔒");
        return Arbitraries.frequencyOf(Tuple.of(20, some), Tuple.of(1, Arbitraries.just("x".repeat(maxBytes))));
    }
}
