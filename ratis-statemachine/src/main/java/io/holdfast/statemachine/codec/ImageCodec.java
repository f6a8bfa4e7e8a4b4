package io.holdfast.statemachine.codec;

import static io.holdfast.statemachine.codec.CommonRecords.bytes;
import static io.holdfast.statemachine.codec.CommonRecords.id;
import static io.holdfast.statemachine.codec.CommonRecords.kind;
import static io.holdfast.statemachine.codec.CommonRecords.known;
import static io.holdfast.statemachine.codec.CommonRecords.limit;
import static io.holdfast.statemachine.codec.CommonRecords.requestId;
import static io.holdfast.statemachine.codec.CommonRecords.sessionId;
import static io.holdfast.statemachine.codec.CommonRecords.terms;
import static io.holdfast.statemachine.codec.CommonRecords.value;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import io.holdfast.core.image.Image;
import io.holdfast.core.image.ImageKey;
import io.holdfast.core.image.OwnerImage;
import io.holdfast.core.image.StoreImage;
import io.holdfast.core.model.FeatureLevel;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.FinishedRequest;
import io.holdfast.core.model.HoldTerms;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.Limit;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.RequestIdentity;
import io.holdfast.log.v1.RequestRecord;
import io.holdfast.snapshot.v1.AnswerKind;
import io.holdfast.snapshot.v1.AnsweredRecord;
import io.holdfast.snapshot.v1.DelayRecord;
import io.holdfast.snapshot.v1.EndedRecord;
import io.holdfast.snapshot.v1.EventRecord;
import io.holdfast.snapshot.v1.EventsRecord;
import io.holdfast.snapshot.v1.FinishedRecord;
import io.holdfast.snapshot.v1.KeyspaceRecord;
import io.holdfast.snapshot.v1.LimitRecord;
import io.holdfast.snapshot.v1.LockRecord;
import io.holdfast.snapshot.v1.MemoryRecord;
import io.holdfast.snapshot.v1.OneShotRecord;
import io.holdfast.snapshot.v1.OwnerRecord;
import io.holdfast.snapshot.v1.PastRecord;
import io.holdfast.snapshot.v1.RevocationRecord;
import io.holdfast.snapshot.v1.SessionRecord;
import io.holdfast.snapshot.v1.StoreRecord;
import io.holdfast.snapshot.v1.WaiterRecord;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Converts the records of a snapshot to bytes and back. {@code holdfast/snapshot/v1/snapshot.proto} describes the
 * format, and {@link KeyCodec} converts the keys.
 *
 * <p>Decoding is strict: a record is read completely or rejected. A value that the lock table's types reject counts as
 * damage. Their limits may therefore be raised later, but never lowered.
 */
public final class ImageCodec {
    /** Calculated once, because most records of a snapshot contain an answer. */
    private static final Map<FinishedRequest.Answer, AnswerKind> ANSWER_KINDS = Stream.of(
                    FinishedRequest.Answer.values())
            .collect(Collectors.toUnmodifiableMap(it -> it, it -> kind(AnswerKind.class, "ANSWER_KIND_", it)));

    private ImageCodec() {}

    /**
     * Encodes the record with the state of the whole store.
     *
     * @param store the record
     * @return its bytes
     */
    public static byte[] encode(StoreImage store) {
        return store(store).build().toByteArray();
    }

    /**
     * Encodes any other record.
     *
     * @param image the record
     * @return its bytes, without the key
     */
    public static byte[] encode(Image image) {
        MessageLite.Builder record = switch (image) {
            case Image.OfSession it -> session(it);
            case Image.OfLock it -> lock(it);
            case Image.OfWaiter it -> waiter(it);
            case Image.OfDelay it -> delay(it);
            case Image.OfFinished it -> finished(it);
            case Image.OfEnded it -> ended(it);
            case Image.OfEvent it -> EventCodec.write(it.event());
            case Image.OfKeyspace it -> KeyspaceRecord.newBuilder().setContent(bytes(it.content()));
        };
        return record.build().toByteArray();
    }

    /**
     * Decodes the record with the state of the whole store.
     *
     * @param value its bytes
     * @return the record
     * @throws UnreadableRecordException if the bytes are damaged or a newer version wrote them
     */
    public static StoreImage decodeStore(byte[] value) {
        try {
            return store(StoreRecord.parseFrom(value));
        } catch (InvalidProtocolBufferException | IllegalArgumentException e) {
            throw new UnreadableRecordException("the record of the store is damaged: " + e.getMessage(), e);
        }
    }

    /**
     * Decodes any other record.
     *
     * @param key the bytes of its key
     * @param value the bytes of the record
     * @return the record
     * @throws UnreadableRecordException if the bytes are damaged or a newer version wrote them
     */
    public static Image decode(byte[] key, byte[] value) {
        ImageKey imageKey = KeyCodec.decode(key);
        try {
            return switch (imageKey) {
                case ImageKey.OfSession it -> session(it, known(SessionRecord.parseFrom(value)));
                case ImageKey.OfLock it -> lock(it, it.name(), known(LockRecord.parseFrom(value)));
                case ImageKey.OfHold it -> lock(it, it.name(), known(LockRecord.parseFrom(value)));
                case ImageKey.OfWaiter it -> waiter(it, known(WaiterRecord.parseFrom(value)));
                case ImageKey.OfDelay it -> delay(it, known(DelayRecord.parseFrom(value)));
                case ImageKey.OfFinished it -> finished(it, known(FinishedRecord.parseFrom(value)));
                case ImageKey.OfEnded it -> ended(it, known(EndedRecord.parseFrom(value)));
                case ImageKey.OfEvent it ->
                    new Image.OfEvent(EventCodec.read(it.ordinal(), EventRecord.parseFrom(value)));
                case ImageKey.OfKeyspace it ->
                    new Image.OfKeyspace(
                            it.keyspace(),
                            it.id(),
                            bytes(known(KeyspaceRecord.parseFrom(value)).getContent()));
            };
        } catch (InvalidProtocolBufferException | IllegalArgumentException e) {
            throw new UnreadableRecordException("the record " + imageKey + " is damaged: " + e.getMessage(), e);
        }
    }

    private static StoreRecord.Builder store(StoreImage store) {
        StoreRecord.Builder out = StoreRecord.newBuilder()
                .setAppliedIndex(store.appliedIndex())
                .setClockNanos(store.clockNanos())
                .setLastToken(store.lastToken())
                .setLastSequence(store.lastSequence())
                .setFeatureLevel(store.featureLevel())
                .setRestores(store.restores().count())
                .setLastTokenOfBackup(store.restores().lastToken())
                .setLastSequenceOfBackup(store.restores().lastSequence())
                .setRestoreEndsWaits(store.restores().endsWaits())
                .setSharesAreOffByDefault(store.sharesAreOffByDefault())
                .setFinished(memory(store.finished()))
                .setEnded(memory(store.ended()));
        if (!store.finishedUndated().equals(StoreImage.Memory.UNUSED)) {
            out.setFinishedUndated(memory(store.finishedUndated()));
        }
        if (!store.finishedOfKeyspaces().equals(StoreImage.Memory.UNUSED)) {
            out.setFinishedOfKeyspaces(memory(store.finishedOfKeyspaces()));
        }
        store.limits()
                .forEach((limit, most) -> out.addLimits(
                        LimitRecord.newBuilder().setLimit(limit(limit)).setMost(most)));
        return store.events().equals(StoreImage.Events.NONE) ? out : out.setEvents(events(store.events()));
    }

    private static StoreImage store(StoreRecord store) {
        // Before the check for unknown fields, because the feature level explains them.
        if (store.getFeatureLevel() > FeatureLevel.NEWEST) {
            throw UnsupportedFormatException.ofFeatureLevel(store.getFeatureLevel());
        }
        Map<Limit, Integer> limits = new EnumMap<>(Limit.class);
        for (LimitRecord limit : known(store).getLimitsList()) {
            limits.put(limit(known(limit).getLimit()), limit.getMost());
        }
        return new StoreImage(
                store.getAppliedIndex(),
                store.getClockNanos(),
                store.getLastToken(),
                store.getLastSequence(),
                store.getFeatureLevel(),
                memory(known(store.getFinished())),
                memory(known(store.getEnded())),
                events(known(store.getEvents())),
                limits,
                new StoreImage.Restores(
                        store.getRestores(),
                        store.getLastTokenOfBackup(),
                        store.getLastSequenceOfBackup(),
                        store.getRestoreEndsWaits()),
                store.hasFinishedUndated() ? memory(known(store.getFinishedUndated())) : StoreImage.Memory.UNUSED,
                store.hasFinishedOfKeyspaces()
                        ? memory(known(store.getFinishedOfKeyspaces()))
                        : StoreImage.Memory.UNUSED,
                store.getSharesAreOffByDefault());
    }

    private static EventsRecord.Builder events(StoreImage.Events events) {
        return EventsRecord.newBuilder()
                .setLastOrdinal(events.lastOrdinal())
                .setForgottenUpToIndex(events.forgottenUpToIndex())
                .setForgottenUpToNanos(events.forgottenUpToNanos())
                .setWallTimeMillis(events.wallTimeMillis())
                .setWallTimesFromMillis(events.wallTimesFromMillis());
    }

    private static StoreImage.Events events(EventsRecord events) {
        return new StoreImage.Events(
                events.getLastOrdinal(),
                events.getForgottenUpToIndex(),
                events.getForgottenUpToNanos(),
                events.getWallTimeMillis(),
                events.getWallTimesFromMillis());
    }

    private static MemoryRecord.Builder memory(StoreImage.Memory memory) {
        return MemoryRecord.newBuilder()
                .setLastOrdinal(memory.lastOrdinal())
                .setCrowdedOutUpToNanos(memory.evictedUpToNanos());
    }

    private static StoreImage.Memory memory(MemoryRecord memory) {
        return new StoreImage.Memory(memory.getLastOrdinal(), memory.getCrowdedOutUpToNanos());
    }

    private static SessionRecord.Builder session(Image.OfSession session) {
        SessionRecord.Builder out = SessionRecord.newBuilder()
                .setSequence(session.sequence())
                .setDeadlineNanos(session.deadlineNanos())
                .setTtlNanos(session.ttlNanos())
                .setLabel(session.label())
                .setSeenUpTo(session.seenUpTo())
                .setMetadata(session.metadata())
                .setNamespace(session.namespace())
                .setPrincipal(session.principal());
        for (Image.Answered answer : session.answers()) {
            out.addAnswers(
                    AnsweredRecord.newBuilder().setNumber(answer.number()).setPast(past(answer.answer())));
        }
        return out;
    }

    private static Image session(ImageKey.OfSession key, SessionRecord session) {
        List<Image.Answered> answers = new ArrayList<>(session.getAnswersCount());
        for (AnsweredRecord answer : session.getAnswersList()) {
            answers.add(new Image.Answered(known(answer).getNumber(), past(answer.getPast())));
        }
        return new Image.OfSession(
                key.session(),
                session.getSequence(),
                session.getDeadlineNanos(),
                session.getTtlNanos(),
                session.getLabel(),
                session.getSeenUpTo(),
                answers,
                session.getMetadata(),
                session.getNamespace(),
                session.getPrincipal());
    }

    private static LockRecord.Builder lock(Image.OfLock lock) {
        LockRecord.Builder out = LockRecord.newBuilder()
                .setOwner(owner(lock.owner()))
                .setToken(lock.token().value())
                .setLogIndex(lock.logIndex())
                .setGrantedAtNanos(lock.grantedAtNanos())
                .addAllRequests(requests(lock.requests()))
                .addAllSetRequests(requests(lock.setRequests()))
                .setSetHash(lock.setHash());
        if (!lock.terms().equals(HoldTerms.PLAIN)) {
            out.setTerms(terms(lock.terms()));
        }
        lock.revocation().ifPresent(revocation -> out.setRevocation(revocation(revocation)));
        return out;
    }

    private static Image lock(ImageKey key, LockName name, LockRecord lock) {
        Image image = new Image.OfLock(
                name,
                owner(lock.getOwner()),
                new FencingToken(lock.getToken()),
                lock.getLogIndex(),
                lock.getGrantedAtNanos(),
                identities(lock.getRequestsList()),
                lock.hasTerms() ? terms(lock.getTerms()) : HoldTerms.PLAIN,
                identities(lock.getSetRequestsList()),
                lock.hasRevocation() ? Optional.of(revocation(known(lock.getRevocation()))) : Optional.empty(),
                lock.getSetHash());
        if (!image.key().equals(key)) {
            throw new IllegalArgumentException("its key must be " + image.key());
        }
        return image;
    }

    private static RevocationRecord.Builder revocation(Image.Revocation revocation) {
        return RevocationRecord.newBuilder()
                .setSequence(revocation.sequence())
                .setDeadlineNanos(revocation.deadlineNanos())
                .setReason(revocation.reason())
                .setBy(revocation.by());
    }

    private static Image.Revocation revocation(RevocationRecord revocation) {
        return new Image.Revocation(
                revocation.getSequence(), revocation.getDeadlineNanos(), revocation.getReason(), revocation.getBy());
    }

    private static WaiterRecord.Builder waiter(Image.OfWaiter waiter) {
        WaiterRecord.Builder out = WaiterRecord.newBuilder()
                .setOwner(owner(waiter.owner()))
                .setLogIndex(waiter.logIndex())
                .setQueuedAtNanos(waiter.queuedAtNanos())
                .setDeadlineNanos(waiter.deadlineNanos())
                .addAllRequests(requests(waiter.requests()))
                .addAllOthers(waiter.others().stream()
                        .map(CommonRecords::requestedLock)
                        .toList());
        return waiter.terms().equals(HoldTerms.PLAIN) ? out : out.setTerms(terms(waiter.terms()));
    }

    private static Image waiter(ImageKey.OfWaiter key, WaiterRecord waiter) {
        return new Image.OfWaiter(
                key.name(),
                key.sequence(),
                owner(waiter.getOwner()),
                waiter.getLogIndex(),
                waiter.getQueuedAtNanos(),
                waiter.getDeadlineNanos(),
                identities(waiter.getRequestsList()),
                waiter.hasTerms() ? terms(waiter.getTerms()) : HoldTerms.PLAIN,
                waiter.getOthersList().stream()
                        .map(CommonRecords::requestedLock)
                        .toList());
    }

    private static DelayRecord.Builder delay(Image.OfDelay delay) {
        return DelayRecord.newBuilder()
                .setSequence(delay.sequence())
                .setDeadlineNanos(delay.deadlineNanos())
                .setCapacity(delay.capacity());
    }

    private static Image delay(ImageKey.OfDelay key, DelayRecord delay) {
        return new Image.OfDelay(key.name(), delay.getSequence(), delay.getDeadlineNanos(), delay.getCapacity());
    }

    private static FinishedRecord.Builder finished(Image.OfFinished finished) {
        return FinishedRecord.newBuilder()
                .setRequest(id(finished.request()))
                .setPast(past(finished.answer()))
                .setAtNanos(finished.atNanos());
    }

    private static Image finished(ImageKey.OfFinished key, FinishedRecord finished) {
        return new Image.OfFinished(
                key.ordinal(), requestId(finished.getRequest()), past(finished.getPast()), finished.getAtNanos());
    }

    private static EndedRecord.Builder ended(Image.OfEnded ended) {
        return EndedRecord.newBuilder()
                .setSession(id(ended.session()))
                .setHow(EventCodec.end(ended.how()))
                .setAtNanos(ended.atNanos());
    }

    private static Image ended(ImageKey.OfEnded key, EndedRecord ended) {
        return new Image.OfEnded(
                key.ordinal(), sessionId(ended.getSession()), EventCodec.end(ended.getHow()), ended.getAtNanos());
    }

    private static OwnerRecord.Builder owner(OwnerImage owner) {
        OwnerRecord.Builder out = OwnerRecord.newBuilder();
        return switch (owner) {
            case OwnerImage.OfSession it -> out.setSession(id(it.session()));
            case OwnerImage.OneShot it ->
                out.setOneShot(OneShotRecord.newBuilder()
                        .setOwner(it.owner().id())
                        .setSequence(it.sequence())
                        .setDeadlineNanos(it.deadlineNanos())
                        .setTtlNanos(it.ttlNanos())
                        .setLabel(it.label())
                        .setPrincipal(it.principal())
                        .setTransactionId(it.transactionId()));
            case OwnerImage.OfKey it ->
                out.setOneShot(OneShotRecord.newBuilder()
                        .setOwner(it.owner().id())
                        .setSequence(it.sequence())
                        .setDeadlineNanos(it.deadlineNanos())
                        .setTtlNanos(it.ttlNanos())
                        .setLabel(it.label())
                        .setKeyspace(it.keyspace())
                        .setPrincipal(it.principal()));
        };
    }

    private static OwnerImage owner(OwnerRecord owner) {
        return switch (known(owner).getOwnerCase()) {
            case SESSION -> new OwnerImage.OfSession(sessionId(owner.getSession()));
            case ONE_SHOT -> {
                OneShotRecord it = known(owner.getOneShot());
                LeaseOwner.OneShot id = new LeaseOwner.OneShot(it.getOwner());
                yield it.getKeyspace().isEmpty()
                        ? new OwnerImage.OneShot(
                                id,
                                it.getSequence(),
                                it.getDeadlineNanos(),
                                it.getTtlNanos(),
                                it.getLabel(),
                                it.getPrincipal(),
                                it.getTransactionId())
                        : new OwnerImage.OfKey(
                                it.getKeyspace(),
                                id,
                                it.getSequence(),
                                it.getDeadlineNanos(),
                                it.getTtlNanos(),
                                it.getLabel(),
                                it.getPrincipal());
            }
            case OWNER_NOT_SET -> throw new IllegalArgumentException("it has no owner");
        };
    }

    private static List<RequestRecord> requests(List<RequestIdentity> requests) {
        return requests.stream().map(CommonRecords::request).toList();
    }

    private static List<RequestIdentity> identities(List<RequestRecord> requests) {
        return requests.stream().map(CommonRecords::request).toList();
    }

    private static PastRecord.Builder past(FinishedRequest request) {
        return PastRecord.newBuilder()
                .setAnswer(Objects.requireNonNull(ANSWER_KINDS.get(request.answer())))
                .setToken(request.token())
                .setContent(request.content());
    }

    private static FinishedRequest past(PastRecord past) {
        return new FinishedRequest(
                value(FinishedRequest.Answer.class, "ANSWER_KIND_", known(past).getAnswer()),
                past.getToken(),
                past.getContent());
    }
}
