package io.holdfast.statemachine.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.core.command.LoggedEvent;
import io.holdfast.core.image.Image;
import io.holdfast.core.image.OwnerImage;
import io.holdfast.core.image.StoreImage;
import io.holdfast.core.model.Bounds;
import io.holdfast.core.model.EndReason;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.FinishedRequest;
import io.holdfast.core.model.HoldMode;
import io.holdfast.core.model.HoldTerms;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.Limit;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.RequestId;
import io.holdfast.core.model.RequestIdentity;
import io.holdfast.core.model.RequestedLock;
import io.holdfast.core.model.SessionId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.constraints.IntRange;

class ImageCodecProperties {
    @Property(tries = 500)
    void decoding_returns_the_encoded_record(@ForAll("images") Image image) {
        assertThat(ImageCodec.decode(KeyCodec.encode(image.key()), ImageCodec.encode(image)))
                .isEqualTo(image);
    }

    @Property(tries = 200)
    void decoding_returns_the_encoded_store(@ForAll("stores") StoreImage store) {
        assertThat(ImageCodec.decodeStore(ImageCodec.encode(store))).isEqualTo(store);
    }

    @Property(tries = 1000)
    void random_bytes_are_rejected(@ForAll byte[] key, @ForAll byte[] value) {
        assertThatThrownBy(() -> ImageCodec.decode(key, value)).isInstanceOf(UnreadableRecordException.class);
    }

    @Property(tries = 500)
    void a_damaged_record_is_read_completely_or_rejected(
            @ForAll("images") Image image, @ForAll @IntRange(min = 0) int at, @ForAll byte with) {
        byte[] value = ImageCodec.encode(image);
        if (value.length > 0) {
            value[at % value.length] = with;
        }
        Image read;
        try {
            read = ImageCodec.decode(KeyCodec.encode(image.key()), value);
        } catch (UnreadableRecordException e) {
            return;
        }
        assertThat(ImageCodec.decode(KeyCodec.encode(read.key()), ImageCodec.encode(read)))
                .isEqualTo(read);
    }

    @Provide
    static Arbitrary<StoreImage> stores() {
        Arbitrary<StoreImage.Memory> memories = Combinators.combine(
                        times(), Arbitraries.longs().greaterOrEqual(-1))
                .as(StoreImage.Memory::new);
        Arbitrary<StoreImage> withoutLimits = Combinators.combine(
                        times(),
                        times(),
                        times(),
                        times(),
                        Arbitraries.integers().between(1, 3),
                        memories,
                        memories,
                        Combinators.combine(times(), times(), times(), times(), times())
                                .as(StoreImage.Events::new))
                .as((index, clock, token, sequence, level, finished, ended, events) ->
                        new StoreImage(index, clock, token, sequence, level, finished, ended, events, Map.of()));
        Arbitrary<Map<Limit, Integer>> limits = Arbitraries.maps(
                Arbitraries.of(Limit.class), Arbitraries.integers().between(0, 100));
        return Combinators.combine(withoutLimits, limits, Arbitraries.of(true, false))
                .as((store, set, sharesAreOff) -> new StoreImage(
                        store.appliedIndex(),
                        store.clockNanos(),
                        store.lastToken(),
                        store.lastSequence(),
                        store.featureLevel(),
                        store.finished(),
                        store.ended(),
                        store.events(),
                        set,
                        store.restores(),
                        store.finishedUndated(),
                        store.finishedOfKeyspaces(),
                        sharesAreOff));
    }

    @Provide
    static Arbitrary<Image> images() {
        Arbitrary<EndReason> ends = Arbitraries.of(EndReason.RELEASED, EndReason.EXPIRED);
        return Arbitraries.oneOf(
                Combinators.combine(
                                sessions(),
                                counts(),
                                times(),
                                ttls(),
                                labels(),
                                answers(),
                                labels(),
                                labels().map(it -> it.replace("/", "")))
                        .as((session, sequence, deadline, ttl, label, answers, metadata, namespace) ->
                                new Image.OfSession(
                                        session, sequence, deadline, ttl, label, 3, answers, metadata, namespace,
                                        label)),
                holds(),
                Combinators.combine(wants(), counts(), owners(), counts(), times(), times(), requests())
                        .as((wants, sequence, owner, index, at, deadline, requests) -> new Image.OfWaiter(
                                wants.get(0).name(),
                                sequence,
                                owner,
                                index,
                                at,
                                deadline,
                                requests,
                                wants.get(0).terms(),
                                rest(wants))),
                Combinators.combine(
                                names(),
                                counts(),
                                times(),
                                Arbitraries.integers().between(0, Bounds.MAX_CAPACITY))
                        .as(Image.OfDelay::new),
                Combinators.combine(counts(), ids(), pasts(), times()).as(Image.OfFinished::new),
                Combinators.combine(counts(), sessions(), ends, times()).as(Image.OfEnded::new),
                Combinators.combine(
                                counts(),
                                counts(),
                                times(),
                                times(),
                                Arbitraries.of(SampleEvents.all().values()))
                        .as(LoggedEvent::new)
                        .map(Image.OfEvent::new),
                Combinators.combine(
                                Arbitraries.of("redis", "etcd"),
                                EntryCodecProperties.byteStrings(),
                                EntryCodecProperties.byteStrings())
                        .as(Image.OfKeyspace::new));
    }

    private static Arbitrary<Image> holds() {
        Arbitrary<Optional<Image.Revocation>> revocations = Combinators.combine(
                        counts(), times(), texts(Bounds.MAX_REASON_BYTES).filter(it -> !it.isEmpty()), labels())
                .as(Image.Revocation::new)
                .optional();
        Arbitrary<FencingToken> tokens = counts().map(FencingToken::new);
        Arbitrary<List<RequestIdentity>> ofSets = requests().map(ImageCodecProperties::rest);
        return Combinators.combine(names(), owners(), tokens, counts(), times(), requests(), terms())
                .flatAs((name, owner, token, index, at, requests, terms) -> Combinators.combine(ofSets, revocations)
                        .as((ofSet, revocation) -> new Image.OfLock(
                                name,
                                owner,
                                token,
                                index,
                                at,
                                rest(requests),
                                terms,
                                ofSet,
                                revocation,
                                name.value().hashCode())));
    }

    private static <T> List<T> rest(List<T> list) {
        return list.subList(1, list.size());
    }

    private static Arbitrary<List<RequestedLock>> wants() {
        return Combinators.combine(names(), terms())
                .as(RequestedLock::new)
                .list()
                .ofMinSize(1)
                .ofMaxSize(4)
                .uniqueElements(RequestedLock::name)
                .map(wants -> wants.stream()
                        .sorted(Comparator.comparing(RequestedLock::name))
                        .toList());
    }

    private static Arbitrary<HoldTerms> terms() {
        return Arbitraries.of(
                HoldTerms.PLAIN,
                HoldTerms.SHARED,
                new HoldTerms(new HoldMode.Permits(1, 1)),
                new HoldTerms(HoldMode.EXCLUSIVE, "a\nb", 0),
                new HoldTerms(HoldMode.SHARED, "", Bounds.MAX_LOCK_DELAY_NANOS),
                new HoldTerms(new HoldMode.Permits(200, Bounds.MAX_CAPACITY)));
    }

    private static Arbitrary<List<Image.Answered>> answers() {
        return pasts().list().ofMaxSize(3).map(pasts -> {
            List<Image.Answered> answers = new ArrayList<>();
            pasts.forEach(past -> answers.add(new Image.Answered(4L + answers.size(), past)));
            return answers;
        });
    }

    private static Arbitrary<FinishedRequest> pasts() {
        return Combinators.combine(Arbitraries.of(FinishedRequest.Answer.class), counts())
                .as(FinishedRequest::new);
    }

    private static Arbitrary<OwnerImage> owners() {
        Arbitrary<LeaseOwner.OneShot> oneShots =
                texts(Bounds.MAX_OWNER_BYTES).filter(it -> !it.isEmpty()).map(LeaseOwner.OneShot::new);
        return Arbitraries.oneOf(
                sessions().map(OwnerImage.OfSession::new),
                Combinators.combine(oneShots, counts(), times(), ttls(), labels(), labels())
                        .as(OwnerImage.OneShot::new),
                Combinators.combine(
                                Arbitraries.of("redis", "etcd"),
                                oneShots,
                                counts(),
                                times(),
                                times(),
                                labels(),
                                labels())
                        .as(OwnerImage.OfKey::new));
    }

    private static Arbitrary<List<RequestIdentity>> requests() {
        Arbitrary<RequestIdentity> numbered = Combinators.combine(counts(), times())
                .as((number, seen) -> new RequestIdentity.Numbered(number, seen % number));
        Arbitrary<RequestIdentity> identified =
                Combinators.combine(ids(), times()).as(RequestIdentity.Identified::new);
        return Arbitraries.oneOf(numbered, identified).list().ofMinSize(1).ofMaxSize(3);
    }

    private static Arbitrary<LockName> names() {
        return texts(Bounds.MAX_NAME_BYTES).filter(it -> !it.isEmpty()).map(LockName::new);
    }

    private static Arbitrary<String> labels() {
        return texts(Bounds.MAX_LABEL_BYTES);
    }

    private static Arbitrary<SessionId> sessions() {
        return Combinators.combine(Arbitraries.longs(), Arbitraries.longs()).as(SessionId::new);
    }

    private static Arbitrary<RequestId> ids() {
        return Combinators.combine(Arbitraries.longs(), Arbitraries.longs()).as(RequestId::new);
    }

    private static Arbitrary<Long> ttls() {
        return Arbitraries.longs().between(Bounds.MIN_TTL_NANOS, Bounds.MAX_TTL_NANOS);
    }

    private static Arbitrary<Long> counts() {
        return Arbitraries.longs().greaterOrEqual(1);
    }

    private static Arbitrary<Long> times() {
        return Arbitraries.longs().greaterOrEqual(0);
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
        return Arbitraries.oneOf(some, some, some, Arbitraries.just("x".repeat(maxBytes)));
    }
}
