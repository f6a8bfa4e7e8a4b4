package io.holdfast.server.access;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import io.holdfast.port.OwnerPseudonyms;
import io.holdfast.v1.Owner;
import io.holdfast.v1.WatchResponse;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Hides the ids of owners and sessions from other clients. A client that knows such an id can release the locks of its
 * owner.
 *
 * <p>An id is replaced by a part of its hash, so that the same owner can be recognized in several responses. Ids that
 * the request itself contains stay: the client knows them.
 */
public final class OwnerPrivacy {
    private static final FieldDescriptor OWNER_ID = Owner.getDescriptor().findFieldByNumber(Owner.ID_FIELD_NUMBER);

    /** The names of all other fields with ids, in any message. */
    private static final Set<String> IDS = Set.of("session_id", "session_ids", "owner_id");

    private OwnerPrivacy() {}

    /**
     * Replaces the ids in a message.
     *
     * @param request contains the ids that stay; null if none stays
     * @return the message with pseudonyms
     * @throws IllegalArgumentException if the message has a type in which this class cannot find ids
     */
    @SuppressWarnings("unchecked") // the message has the same type afterwards
    public static <A> A hide(A shown, @Nullable Object request) {
        if (shown instanceof EncodedEvents events) {
            return events.showsIds() ? (A) withPseudonyms(events) : shown;
        }
        if (!(shown instanceof Message message)) {
            throw new IllegalArgumentException("cannot hide the ids in a response of the type "
                    + shown.getClass().getTypeName());
        }
        Set<Object> known = new HashSet<>();
        if (request instanceof Message sent) {
            collect(sent, known);
        }
        return (A) replaced(message, known);
    }

    /** For a watcher that was an administrator when its watch began. */
    private static EncodedEvents withPseudonyms(EncodedEvents events) {
        try {
            return new EncodedEvents(
                    replaced(WatchResponse.parseFrom(events.bytes()), Set.of()).toByteArray(), false);
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException("this node has encoded the events", e);
        }
    }

    private static void collect(Message message, Set<Object> known) {
        for (Map.Entry<FieldDescriptor, Object> field : message.getAllFields().entrySet()) {
            List<?> values = field.getValue() instanceof List<?> list ? list : List.of(field.getValue());
            for (Object value : values) {
                if (value instanceof Message part) {
                    collect(part, known);
                } else if (isId(field.getKey())) {
                    known.add(value);
                }
            }
        }
    }

    private static boolean isId(FieldDescriptor field) {
        return field.equals(OWNER_ID) || IDS.contains(field.getName());
    }

    private static Message replaced(Message message, Set<Object> known) {
        Message.Builder changed = null;
        for (Map.Entry<FieldDescriptor, Object> field : message.getAllFields().entrySet()) {
            Object before = field.getValue();
            Object after = before instanceof List<?> list
                    ? replaced(field.getKey(), list, known)
                    : replaced(field.getKey(), before, known);
            if (after != before) {
                changed = changed == null ? message.toBuilder() : changed;
                changed.setField(field.getKey(), after);
            }
        }
        return changed == null ? message : changed.build();
    }

    private static List<?> replaced(FieldDescriptor field, List<?> values, Set<Object> known) {
        if (field.getJavaType() != FieldDescriptor.JavaType.MESSAGE && !isId(field)) {
            return values;
        }
        boolean isChanged = false;
        List<Object> all = new ArrayList<>(values.size());
        for (Object value : values) {
            Object after = replaced(field, value, known);
            isChanged |= after != value;
            all.add(after);
        }
        return isChanged ? all : values;
    }

    private static Object replaced(FieldDescriptor field, Object value, Set<Object> known) {
        if (value instanceof Message part) {
            return replaced(part, known);
        }
        if (!isId(field) || known.contains(value)) {
            return value;
        }
        return value instanceof ByteString session
                ? ByteString.copyFrom(OwnerPseudonyms.ofSession(session.toByteArray()))
                : OwnerPseudonyms.ofOwnerId(value.toString());
    }
}
