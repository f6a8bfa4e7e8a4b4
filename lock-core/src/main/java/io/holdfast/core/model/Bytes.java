package io.holdfast.core.model;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Optional;

/**
 * An immutable sequence of bytes: a command, reply or message of a keyspace.
 *
 * @param latin1 the bytes, one in each character. The JVM stores such a string with one byte for each character
 */
public record Bytes(String latin1) {
    /** Refuses characters that are not one byte. */
    public Bytes {
        RecordChecks.bytes(latin1, "the byte string");
    }

    /** {@return a copy of an array} */
    public static Bytes of(byte[] bytes) {
        return new Bytes(new String(bytes, ISO_8859_1));
    }

    /** {@return the characters as bytes, with a question mark for each that is not one byte} Never fails. */
    public static Bytes replacingInvalid(String text) {
        for (int i = 0; i < text.length(); i++) {
            if (text.charAt(i) > 0xFF) {
                StringBuilder replaced = new StringBuilder(text.length());
                text.chars().forEach(it -> replaced.append(it > 0xFF ? '?' : (char) it));
                return new Bytes(replaced.toString());
            }
        }
        return new Bytes(text);
    }

    /** {@return a text in UTF-8} */
    public static Bytes ofText(String text) {
        return of(text.getBytes(UTF_8));
    }

    /** {@return the text that these bytes are in UTF-8; empty if they are no valid UTF-8} */
    public Optional<String> toText() {
        String text = new String(toArray(), UTF_8);
        return ofText(text).equals(this) ? Optional.of(text) : Optional.empty(); // invalid bytes were replaced
    }

    /** {@return the number of bytes} */
    public int length() {
        return latin1.length();
    }

    /** {@return a copy of the bytes} */
    public byte[] toArray() {
        return latin1.getBytes(ISO_8859_1);
    }
}
