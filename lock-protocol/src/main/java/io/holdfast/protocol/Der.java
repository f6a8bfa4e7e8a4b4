package io.holdfast.protocol;

import java.io.ByteArrayOutputStream;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** Joins and splits values in DER, the binary form of keys and certificates. A value is a tag, a length and content. */
public final class Der {
    /** The tag of a list of values. */
    public static final int SEQUENCE = 0x30;

    /** The tag of the first optional field of a sequence. */
    public static final int FIELD_0 = 0xa0;

    private Der() {}

    /**
     * {@return a value}
     *
     * @param tag its type
     * @param parts its content
     */
    public static byte[] value(int tag, byte[]... parts) {
        int length = Arrays.stream(parts).mapToInt(part -> part.length).sum();
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        out.write(tag);
        if (length < 0x80) {
            out.write(length);
        } else {
            int bytes = Integer.BYTES - Integer.numberOfLeadingZeros(length) / 8;
            out.write(0x80 | bytes);
            for (int i = bytes - 1; i >= 0; i--) {
                out.write(length >>> (8 * i));
            }
        }
        Arrays.stream(parts).forEach(out::writeBytes);
        return out.toByteArray();
    }

    /**
     * {@return the values in a value, each with its tag and length}
     *
     * @param value a sequence, or an optional field
     * @throws GeneralSecurityException if the lengths do not fit
     */
    public static List<byte[]> children(byte[] value) throws GeneralSecurityException {
        Content all = content(value, 0);
        List<byte[]> children = new ArrayList<>();
        int at = all.start();
        while (at < all.end()) {
            int end = content(value, at).end();
            children.add(Arrays.copyOfRange(value, at, end));
            at = end;
        }
        return children;
    }

    private record Content(int start, int end) {}

    private static Content content(byte[] bytes, int at) throws GeneralSecurityException {
        if (at + 2 <= bytes.length) {
            int first = bytes[at + 1] & 0xff;
            int more = first < 0x80 ? 0 : first - 0x80;
            int start = at + 2 + more;
            if (more <= 3 && start <= bytes.length) {
                int length = first < 0x80 ? first : 0;
                for (int i = at + 2; i < start; i++) {
                    length = (length << 8) | (bytes[i] & 0xff);
                }
                if (length <= bytes.length - start) {
                    return new Content(start, start + length);
                }
            }
        }
        throw new GeneralSecurityException("its content is damaged");
    }
}
