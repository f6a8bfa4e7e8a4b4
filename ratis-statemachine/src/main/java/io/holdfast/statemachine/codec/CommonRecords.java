package io.holdfast.statemachine.codec;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.holdfast.core.model.HoldMode;
import io.holdfast.core.model.HoldTerms;
import io.holdfast.core.model.Limit;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.RequestId;
import io.holdfast.core.model.RequestIdentity;
import io.holdfast.core.model.RequestedLock;
import io.holdfast.core.model.SessionId;
import io.holdfast.log.v1.IdRecord;
import io.holdfast.log.v1.IdentifiedRecord;
import io.holdfast.log.v1.LimitKind;
import io.holdfast.log.v1.ModeKind;
import io.holdfast.log.v1.NumberedRecord;
import io.holdfast.log.v1.RequestRecord;
import io.holdfast.log.v1.TermsRecord;
import io.holdfast.log.v1.WantRecord;
import java.nio.charset.StandardCharsets;

/**
 * Converts the parts that log entries and snapshots have in common: ids, requests, limits and the terms of a hold.
 *
 * <p>Each reading method throws {@link IllegalArgumentException} if the record is invalid, as the constructors of the
 * lock table's types do.
 */
final class CommonRecords {
    private CommonRecords() {}

    /**
     * Returns the message if this version knows all its fields. A node that ignored a field would get another state
     * than the others.
     */
    static <M extends Message> M known(M message) {
        if (message.getUnknownFields().getSerializedSize() > 0) {
            throw new IllegalArgumentException(message.getDescriptorForType().getName() + " has an unknown field "
                    + message.getUnknownFields().asMap().keySet().iterator().next());
        }
        return message;
    }

    /** Finds the protobuf value for a Java enum value, for example {@code LIMIT_KIND_LOCKS} for {@code LOCKS}. */
    static <K extends Enum<K>> K kind(Class<K> kinds, String prefix, Enum<?> value) {
        return Enum.valueOf(kinds, prefix + value.name());
    }

    /** Finds the Java enum value for a protobuf value, for example {@code LOCKS} for {@code LIMIT_KIND_LOCKS}. */
    static <V extends Enum<V>> V value(Class<V> values, String prefix, Enum<?> kind) {
        if (!kind.name().startsWith(prefix) || kind.name().equals(prefix + "UNSPECIFIED")) {
            throw new IllegalArgumentException("unknown value of " + values.getSimpleName());
        }
        return Enum.valueOf(values, kind.name().substring(prefix.length()));
    }

    /** Converts a string that contains one byte in each character. */
    static ByteString bytes(String value) {
        return ByteString.copyFrom(value, StandardCharsets.ISO_8859_1);
    }

    static String bytes(ByteString value) {
        return value.toString(StandardCharsets.ISO_8859_1);
    }

    static LimitKind limit(Limit limit) {
        return kind(LimitKind.class, "LIMIT_KIND_", limit);
    }

    static Limit limit(LimitKind kind) {
        return value(Limit.class, "LIMIT_KIND_", kind);
    }

    static IdRecord id(SessionId id) {
        return IdRecord.newBuilder().setHigh(id.high()).setLow(id.low()).build();
    }

    static SessionId sessionId(IdRecord id) {
        return new SessionId(known(id).getHigh(), id.getLow());
    }

    static IdRecord id(RequestId id) {
        return IdRecord.newBuilder().setHigh(id.high()).setLow(id.low()).build();
    }

    static RequestId requestId(IdRecord id) {
        return new RequestId(known(id).getHigh(), id.getLow());
    }

    static RequestRecord request(RequestIdentity request) {
        RequestRecord.Builder out = RequestRecord.newBuilder();
        switch (request) {
            case RequestIdentity.Numbered it ->
                out.setNumbered(
                        NumberedRecord.newBuilder().setNumber(it.number()).setSeenUpTo(it.seenUpTo()));
            case RequestIdentity.Identified it -> out.setIdentified(identified(it));
        }
        return out.build();
    }

    static RequestIdentity request(RequestRecord request) {
        return switch (known(request).getRequestCase()) {
            case NUMBERED -> {
                NumberedRecord numbered = known(request.getNumbered());
                yield new RequestIdentity.Numbered(numbered.getNumber(), numbered.getSeenUpTo());
            }
            case IDENTIFIED -> identified(request.getIdentified());
            case REQUEST_NOT_SET -> throw new IllegalArgumentException("the request has neither number nor id");
        };
    }

    static IdentifiedRecord identified(RequestIdentity.Identified request) {
        return IdentifiedRecord.newBuilder()
                .setId(id(request.id()))
                .setIssuedAtNanos(request.issuedAtNanos())
                .build();
    }

    static RequestIdentity.Identified identified(IdentifiedRecord request) {
        return new RequestIdentity.Identified(requestId(known(request).getId()), request.getIssuedAtNanos());
    }

    static WantRecord requestedLock(RequestedLock lock) {
        WantRecord.Builder out = WantRecord.newBuilder().setName(lock.name().value());
        // The first version wrote no terms. Plain terms are therefore left out.
        if (!lock.terms().equals(HoldTerms.PLAIN)) {
            out.setTerms(terms(lock.terms()));
        }
        return out.build();
    }

    static RequestedLock requestedLock(WantRecord lock) {
        return new RequestedLock(
                new LockName(known(lock).getName()), lock.hasTerms() ? terms(lock.getTerms()) : HoldTerms.PLAIN);
    }

    static TermsRecord terms(HoldTerms terms) {
        TermsRecord.Builder out = TermsRecord.newBuilder()
                .setMode(mode(terms.mode()))
                .setValue(terms.value())
                .setLockDelayNanos(terms.lockDelayNanos());
        if (terms.mode() instanceof HoldMode.Permits it) {
            out.setPermits(it.permits()).setCapacity(it.capacity());
        }
        return out.build();
    }

    static HoldTerms terms(TermsRecord terms) {
        return new HoldTerms(mode(known(terms)), terms.getValue(), terms.getLockDelayNanos());
    }

    static HoldMode mode(TermsRecord terms) {
        if (terms.getMode() == ModeKind.MODE_KIND_PERMITS) {
            return new HoldMode.Permits(terms.getPermits(), terms.getCapacity());
        }
        if (terms.getPermits() != 0 || terms.getCapacity() != 0) {
            throw new IllegalArgumentException("a lock that is not a semaphore has permits");
        }
        return mode(terms.getMode());
    }

    static ModeKind mode(HoldMode mode) {
        return switch (mode) {
            case HoldMode.Exclusive it -> ModeKind.MODE_KIND_EXCLUSIVE;
            case HoldMode.Shared it -> ModeKind.MODE_KIND_SHARED;
            case HoldMode.Permits it -> ModeKind.MODE_KIND_PERMITS;
        };
    }

    /** Reads the mode of a lock that is not a semaphore. */
    static HoldMode mode(ModeKind mode) {
        return switch (mode) {
            case MODE_KIND_EXCLUSIVE -> HoldMode.EXCLUSIVE;
            case MODE_KIND_SHARED -> HoldMode.SHARED;
            case MODE_KIND_PERMITS, MODE_KIND_UNSPECIFIED, UNRECOGNIZED ->
                throw new IllegalArgumentException("the mode is neither exclusive nor shared");
        };
    }
}
