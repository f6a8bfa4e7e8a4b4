package io.holdfast.statemachine.codec;

import io.holdfast.core.image.ImageKey;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.SessionId;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;

/**
 * Converts the keys of snapshot records to bytes and back. {@code holdfast/snapshot/v1/snapshot.proto} describes the
 * format.
 */
public final class KeyCodec {
    private static final byte STORE = 1;
    private static final byte SESSION = 2;
    private static final byte LOCK = 3;
    private static final byte WAITER = 4;
    private static final byte FINISHED = 5;
    private static final byte ENDED = 6;
    private static final byte EVENT = 7;
    private static final byte KEYSPACE = 8;

    /** The size of what can follow a name: a byte 0, which no name contains, and a number. */
    private static final int NUMBER_SUFFIX_BYTES = 1 + Long.BYTES;

    private KeyCodec() {}

    /** {@return the key of the record with the state of the whole store; it sorts before all others} */
    public static byte[] store() {
        return new byte[] {STORE};
    }

    /**
     * Encodes the key of any other record.
     *
     * @param key the key
     * @return its bytes
     */
    public static byte[] encode(ImageKey key) {
        return switch (key) {
            case ImageKey.OfSession it ->
                start(SESSION, 2 * Long.BYTES)
                        .putLong(it.session().high())
                        .putLong(it.session().low())
                        .array();
            case ImageKey.OfLock it -> named(LOCK, it.name());
            case ImageKey.OfHold it -> numbered(LOCK, it.name(), it.token().value());
            case ImageKey.OfDelay it -> named(WAITER, it.name());
            case ImageKey.OfWaiter it -> numbered(WAITER, it.name(), it.sequence());
            case ImageKey.OfFinished it -> finished(it.ordinal());
            case ImageKey.OfEnded it -> ended(it.ordinal());
            case ImageKey.OfEvent it -> event(it.ordinal());
            // The id of a keyspace contains no byte 0.
            case ImageKey.OfKeyspace it -> {
                byte[] bytes = (it.keyspace() + '\0' + it.id()).getBytes(StandardCharsets.ISO_8859_1);
                yield start(KEYSPACE, bytes.length).put(bytes).array();
            }
        };
    }

    /** {@return the key of the finished request with this ordinal} */
    public static byte[] finished(long ordinal) {
        return start(FINISHED, Long.BYTES).putLong(ordinal).array();
    }

    /** {@return the key of the ended session with this ordinal} */
    public static byte[] ended(long ordinal) {
        return start(ENDED, Long.BYTES).putLong(ordinal).array();
    }

    /** {@return the key of the event with this ordinal} */
    public static byte[] event(long ordinal) {
        return start(EVENT, Long.BYTES).putLong(ordinal).array();
    }

    private static byte[] named(byte type, LockName lock) {
        byte[] name = utf8(lock);
        return start(type, name.length).put(name).array();
    }

    private static byte[] numbered(byte type, LockName lock, long number) {
        byte[] name = utf8(lock);
        return start(type, name.length + NUMBER_SUFFIX_BYTES)
                .put(name)
                .put((byte) 0)
                .putLong(number)
                .array();
    }

    private static ByteBuffer start(byte type, int length) {
        return ByteBuffer.allocate(1 + length).put(type);
    }

    private static byte[] utf8(LockName name) {
        return name.value().getBytes(StandardCharsets.UTF_8);
    }

    /**
     * Decodes the key of any record except that of the whole store.
     *
     * @throws UnreadableRecordException if no record can have this key
     */
    static ImageKey decode(byte[] key) {
        if (key.length == 0) {
            throw new UnreadableRecordException("the key of a record is empty");
        }
        ByteBuffer in = ByteBuffer.wrap(key);
        try {
            return switch (in.get()) {
                case SESSION -> {
                    requireLength(in, 2 * Long.BYTES);
                    yield new ImageKey.OfSession(new SessionId(in.getLong(), in.getLong()));
                }
                case LOCK ->
                    hasNumber(in)
                            ? new ImageKey.OfHold(nameBeforeNumber(in), new FencingToken(number(in)))
                            : new ImageKey.OfLock(name(in));
                case WAITER ->
                    hasNumber(in)
                            ? new ImageKey.OfWaiter(nameBeforeNumber(in), number(in))
                            : new ImageKey.OfDelay(name(in));
                case FINISHED -> new ImageKey.OfFinished(number(in));
                case ENDED -> new ImageKey.OfEnded(number(in));
                case EVENT -> new ImageKey.OfEvent(number(in));
                case KEYSPACE -> {
                    String text = new String(key, 1, key.length - 1, StandardCharsets.ISO_8859_1);
                    int end = text.indexOf('\0');
                    yield new ImageKey.OfKeyspace(end < 0 ? "" : text.substring(0, end), text.substring(end + 1));
                }
                default -> throw new UnreadableRecordException("the key of a record has the unknown type " + key[0]);
            };
        } catch (IllegalArgumentException e) {
            throw new UnreadableRecordException(
                    "the key of a record of type " + key[0] + " is damaged: " + e.getMessage(), e);
        }
    }

    /** Returns whether the key ends with a byte 0 and a number. */
    private static boolean hasNumber(ByteBuffer in) {
        int nameLength = in.remaining() - NUMBER_SUFFIX_BYTES;
        return nameLength >= 0 && in.get(in.position() + nameLength) == 0;
    }

    /** Reads the name and moves to the number after it. */
    private static LockName nameBeforeNumber(ByteBuffer in) {
        int nameLength = in.remaining() - NUMBER_SUFFIX_BYTES;
        LockName name = name(in.slice(in.position(), nameLength));
        in.position(in.position() + nameLength + 1);
        return name;
    }

    private static LockName name(ByteBuffer in) {
        try {
            // The constructor of String would replace invalid bytes instead of rejecting them.
            return new LockName(StandardCharsets.UTF_8.newDecoder().decode(in).toString());
        } catch (CharacterCodingException e) {
            throw new UnreadableRecordException("the lock name in the key of a record is not UTF-8", e);
        }
    }

    private static long number(ByteBuffer in) {
        requireLength(in, Long.BYTES);
        return in.getLong();
    }

    private static void requireLength(ByteBuffer in, int length) {
        if (in.remaining() != length) {
            throw new UnreadableRecordException("the key of a record has a wrong length of " + in.limit() + " bytes");
        }
    }
}
