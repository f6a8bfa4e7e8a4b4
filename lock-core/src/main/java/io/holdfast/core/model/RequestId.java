package io.holdfast.core.model;

import java.util.HexFormat;

/**
 * The id of one request, a random 128-bit number that the client has chosen. All retries of the request have the same
 * id.
 *
 * @param high the upper 64 bits
 * @param low the lower 64 bits
 */
public record RequestId(long high, long low) implements Comparable<RequestId>, Id {
    @Override
    public int compareTo(RequestId other) {
        int byHigh = Long.compareUnsigned(high, other.high);
        return byHigh != 0 ? byHigh : Long.compareUnsigned(low, other.low);
    }

    /** {@return the id as 32 hexadecimal digits} */
    @Override
    public String toString() {
        return HexFormat.of().toHexDigits(high) + HexFormat.of().toHexDigits(low);
    }
}
