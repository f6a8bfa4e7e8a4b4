package io.holdfast.server.error;

import com.google.protobuf.Any;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.rpc.BadRequest;
import com.google.rpc.ErrorInfo;
import com.google.rpc.Status;

/**
 * Shortens errors that do not fit into the trailers of a response.
 *
 * <p>By default, clients refuse trailers above 8 KiB and report {@code INTERNAL} instead of the error. The trailers
 * contain the message twice: as text, where each byte of a character outside of ASCII takes three bytes, and in Base64
 * as part of the details.
 */
final class ErrorTrailers {
    /** Limit for message and details together. The rest is for header names and for headers that proxies add. */
    private static final int MAX_BYTES = 6_000;

    private static final int MAX_MESSAGE_BYTES = 1_000;
    private static final int MAX_TEXT_BYTES = 600;

    private ErrorTrailers() {}

    /**
     * Shortens an error if necessary.
     *
     * @return an error with the same code and reason; long texts end with an ellipsis, and the last of many violations
     *     are omitted
     */
    static Status fitting(Status error) {
        return bytes(error) <= MAX_BYTES ? error : shortened(error);
    }

    private static Status shortened(Status error) {
        Status.Builder shorter = Status.newBuilder()
                .setCode(error.getCode())
                .setMessage(shortened(error.getMessage(), MAX_MESSAGE_BYTES));
        for (Any detail : error.getDetailsList()) {
            addShortened(detail, shorter);
        }
        return shorter.build();
    }

    private static void addShortened(Any detail, Status.Builder to) {
        try {
            if (detail.is(ErrorInfo.class)) {
                to.addDetails(Any.pack(shortened(detail.unpack(ErrorInfo.class))));
            } else if (detail.is(BadRequest.class)) {
                addViolations(detail.unpack(BadRequest.class), to);
            }
        } catch (InvalidProtocolBufferException e) {
            // A detail that another node sent and that no client could parse either.
        }
    }

    private static ErrorInfo shortened(ErrorInfo info) {
        ErrorInfo.Builder shorter = info.toBuilder();
        info.getMetadataMap().forEach((key, value) -> shorter.putMetadata(key, shortened(value, MAX_TEXT_BYTES)));
        return shorter.build();
    }

    /** Adds as many violations as fit. */
    private static void addViolations(BadRequest bad, Status.Builder to) {
        BadRequest.Builder some = BadRequest.newBuilder();
        for (BadRequest.FieldViolation violation : bad.getFieldViolationsList()) {
            some.addFieldViolations(
                    violation.toBuilder().setDescription(shortened(violation.getDescription(), MAX_TEXT_BYTES)));
            if (bytes(to.clone().addDetails(Any.pack(some.build())).build()) > MAX_BYTES) {
                some.removeFieldViolations(some.getFieldViolationsCount() - 1);
                break;
            }
        }
        if (some.getFieldViolationsCount() > 0) {
            to.addDetails(Any.pack(some.build()));
        }
    }

    /** {@return the size of an error in the trailers} */
    private static int bytes(Status error) {
        int base64 = (error.getSerializedSize() + 2) / 3 * 4;
        return base64 + encodedBytes(error.getMessage(), Integer.MAX_VALUE).bytes();
    }

    private static String shortened(String text, int maxBytes) {
        Measure measure = encodedBytes(text, maxBytes);
        return measure.chars() == text.length() ? text : text.substring(0, measure.chars()) + "…";
    }

    /**
     * The size of the beginning of a text.
     *
     * @param chars its length
     * @param bytes its size in a header
     */
    private record Measure(int chars, int bytes) {}

    /** Measures the longest beginning of a text that fits into the given number of bytes. */
    private static Measure encodedBytes(String text, int maxBytes) {
        int bytes = 0;
        int at = 0;
        while (at < text.length()) {
            int character = text.codePointAt(at);
            int more = encodedBytes(character);
            if (bytes + more > maxBytes) {
                break;
            }
            bytes += more;
            at += Character.charCount(character);
        }
        return new Measure(at, bytes);
    }

    private static int encodedBytes(int character) {
        if (character < 0x80) {
            return character < ' ' || character == '%' || character == 0x7f ? 3 : 1;
        }
        return character < 0x800 ? 6 : character < 0x10000 ? 9 : 12;
    }
}
