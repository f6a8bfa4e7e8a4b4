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
        for (int i = RecordChecks.checkedBytes(text); i < text.length(); i++) {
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
        return new Bytes(encodeUtf8(text));
    }

    /** {@return the text that these bytes are in UTF-8; empty if they are no valid UTF-8} */
    public Optional<String> toText() {
        String text = decodeUtf8(latin1);
        return ofText(text).equals(this) ? Optional.of(text) : Optional.empty(); // invalid bytes were replaced
    }

    /** {@return the UTF-8 of a text, with one byte in each character} */
    public static String encodeUtf8(String text) {
        return new String(text.getBytes(UTF_8), ISO_8859_1);
    }

    /** {@return the text of UTF-8 that has one byte in each character} Invalid bytes become U+FFFD. */
    public static String decodeUtf8(String latin1) {
        return new String(latin1.getBytes(ISO_8859_1), UTF_8);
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
