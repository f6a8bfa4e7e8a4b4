package io.holdfast.core.history;

import io.holdfast.core.command.Event;
import io.holdfast.core.model.EndReason;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.HoldMode;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.SessionId;
import java.util.List;
import java.util.Optional;

/**
 * Converts the two most frequent events to numbers and back: the start of an exclusive hold without a value, and the
 * end of a hold. Name and owner must be short and contain only Latin-1. The label is not converted, because events
 * share it.
 *
 * <p>The numbers are a header, the token, the name, and the owner. A text has eight characters in each number, and a
 * session needs two numbers.
 */
final class PackedEvent {
    /** The count of numbers for each event. This is enough for a UUID as the owner and a name of 56 characters. */
    static final int LENGTH = 14;

    private static final int TOKEN = 1;
    private static final int NAME = 2;

    // The header has one byte for each of these. A session has an owner length of 0.
    private static final int KIND = 0;
    private static final int NAME_LENGTH = 1;
    private static final int OWNER_LENGTH = 2;

    /**
     * The kind of an event that starts a hold. If an event ends a hold, its kind is the index of the reason in
     * {@link #REASONS}.
     */
    private static final int ACQUIRED = 0xFF;

    private static final List<EndReason> REASONS = List.of(EndReason.values());
    private static final int SESSION_NUMBERS = 2;
    private static final int BYTE_MASK = 0xFF;
    private static final long HIGH_BYTES = 0xFF00_FF00_FF00_FF00L;

    private PackedEvent() {}

    /**
     * Writes an event to {@link #LENGTH} numbers of an array, starting at an index.
     *
     * @return its label; empty if the event cannot be converted, which leaves the numbers undefined
     */
    static Optional<String> pack(Event event, long[] to, int at) {
        if (event instanceof Event.Acquired it
                && it.mode() instanceof HoldMode.Exclusive
                && it.value().isEmpty()
                && pack(ACQUIRED, it.name(), it.owner(), it.token(), to, at)) {
            return Optional.of(it.label());
        }
        if (event instanceof Event.HoldEnded it
                && pack(REASONS.indexOf(it.how()), it.name(), it.owner(), it.token(), to, at)) {
            return Optional.of(it.label());
        }
        return Optional.empty();
    }

    private static boolean pack(int kind, LockName name, LeaseOwner owner, FencingToken token, long[] to, int at) {
        int nameLength = name.value().length();
        int ownerLength = owner instanceof LeaseOwner.OneShot one ? one.id().length() : 0;
        int ownerAt = at + NAME + numbersFor(nameLength);
        if (ownerAt + (ownerLength == 0 ? SESSION_NUMBERS : numbersFor(ownerLength)) > at + LENGTH) {
            return false;
        }
        to[at] = inByte(KIND, kind) | inByte(NAME_LENGTH, nameLength) | inByte(OWNER_LENGTH, ownerLength);
        to[at + TOKEN] = token.value();
        return packText(name.value(), to, at + NAME) && packOwner(owner, to, ownerAt);
    }

    private static boolean packOwner(LeaseOwner owner, long[] to, int at) {
        return switch (owner) {
            case LeaseOwner.OneShot one -> packText(one.id(), to, at);
            case LeaseOwner.OfSession one -> {
                to[at] = one.session().high();
                to[at + 1] = one.session().low();
                yield true;
            }
        };
    }

    private static boolean packText(String text, long[] to, int at) {
        long allBits = 0;
        int next = at;
        int start = 0;
        for (; start + Long.BYTES <= text.length(); start += Long.BYTES) {
            long even = everyOther(text, start);
            long odd = everyOther(text, start + 1);
            allBits |= even | odd;
            to[next++] = even | (odd << Byte.SIZE);
        }
        if (start < text.length()) {
            long number = 0;
            for (int i = text.length() - 1; i >= start; i--) {
                allBits |= text.charAt(i);
                number = (number << Byte.SIZE) | text.charAt(i);
            }
            to[next] = number;
        }
        return (allBits & HIGH_BYTES) == 0;
    }

    /** {@return four characters, each in 16 bits. Without a loop, which the compiler would not unroll} */
    private static long everyOther(String text, int start) {
        return text.charAt(start)
                | ((long) text.charAt(start + 2) << Character.SIZE)
                | ((long) text.charAt(start + 4) << (2 * Character.SIZE))
                | ((long) text.charAt(start + 6) << (3 * Character.SIZE));
    }

    /** {@return the event that starts at an index of an array} */
    static Event unpack(long[] from, int at, String label) {
        int kind = byteOf(from[at], KIND);
        int nameLength = byteOf(from[at], NAME_LENGTH);
        int ownerLength = byteOf(from[at], OWNER_LENGTH);
        int ownerAt = at + NAME + numbersFor(nameLength);
        LockName name = new LockName(text(from, at + NAME, nameLength));
        LeaseOwner owner = ownerLength == 0
                ? new LeaseOwner.OfSession(new SessionId(from[ownerAt], from[ownerAt + 1]))
                : new LeaseOwner.OneShot(text(from, ownerAt, ownerLength));
        FencingToken token = new FencingToken(from[at + TOKEN]);
        return kind == ACQUIRED
                ? new Event.Acquired(name, owner, label, token, HoldMode.EXCLUSIVE, "")
                : new Event.HoldEnded(name, owner, label, token, REASONS.get(kind));
    }

    /** {@return whether the event that starts at an index of an array belongs to a lock. Creates no objects} */
    static boolean isOf(LockName name, long[] from, int at) {
        String text = name.value();
        if (byteOf(from[at], NAME_LENGTH) != text.length()) {
            return false;
        }
        for (int i = 0; i < text.length(); i++) {
            if (character(from, at + NAME, i) != text.charAt(i)) {
                return false;
            }
        }
        return true;
    }

    private static String text(long[] from, int at, int length) {
        char[] characters = new char[length];
        for (int i = 0; i < length; i++) {
            characters[i] = character(from, at, i);
        }
        return new String(characters);
    }

    private static char character(long[] from, int at, int index) {
        return (char) byteOf(from[at + index / Long.BYTES], index % Long.BYTES);
    }

    private static int numbersFor(int characters) {
        return Math.ceilDiv(characters, Long.BYTES);
    }

    private static long inByte(int position, int value) {
        return (long) value << (Byte.SIZE * position);
    }

    private static int byteOf(long number, int position) {
        return (int) (number >>> (Byte.SIZE * position)) & BYTE_MASK;
    }
}
