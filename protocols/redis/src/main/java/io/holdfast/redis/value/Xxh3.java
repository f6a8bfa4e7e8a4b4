package io.holdfast.redis.value;

import static java.lang.Long.rotateLeft;
import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.util.HexFormat;

/**
 * Computes the digest of a string as Redis does: the 64-bit hash XXH3, with the default secret and no seed. Constants
 * and steps are those of the specification of xxHash, which has one algorithm for each range of lengths.
 */
public final class Xxh3 {
    /** The length of a digest as text. */
    public static final int HEX_DIGITS = 16;

    private static final long PRIME32_1 = 0x9E3779B1L;
    private static final long PRIME32_2 = 0x85EBCA77L;
    private static final long PRIME32_3 = 0xC2B2AE3DL;
    private static final long PRIME64_1 = 0x9E3779B185EBCA87L;
    private static final long PRIME64_2 = 0xC2B2AE3D27D4EB4FL;
    private static final long PRIME64_3 = 0x165667B19E3779F9L;
    private static final long PRIME64_4 = 0x85EBCA77C2B2AE63L;
    private static final long PRIME64_5 = 0x27D4EB2F165667C5L;
    private static final long PRIME_MX1 = 0x165667919E3779F9L;
    private static final long PRIME_MX2 = 0x9FB21C651E98DF25L;

    private static final String SECRET = new String(
            HexFormat.of()
                    .parseHex("b8fe6c3923a44bbe7c01812cf721ad1cded46de9839097db7240a4a4b7b3671f"
                            + "cb79e64eccc0e578825ad07dccff7221b8084674f743248ee03590e6813a264c"
                            + "3c2852bb91c300cb88d0658b1b532ea371644897a20df94e3819ef46a9deacd8"
                            + "a8fa763fe39c343ff9dcbbc7c70b4f1d8a51e04bcdb45931c89f7ec9d9787364"
                            + "eac5ac8334d3ebc3c581a0fffa1363eb170ddd51b7f0da49d316552629d4689e"
                            + "2b16be587d47a1fc8ff8b8d17ad031ce45cb3a8f95160428afd7fbcabb4b407e"),
            ISO_8859_1);

    private static final int STRIPE_BYTES = 64;
    private static final int STRIPES_PER_BLOCK = 16;

    private Xxh3() {}

    /** {@return the digest of a string with one byte in each character, in lower-case hexadecimal digits} */
    public static String digest(String input) {
        int length = input.length();
        long hash;
        if (length <= 16) {
            hash = hashShort(input, length);
        } else if (length <= 240) {
            hash = hashMedium(input, length);
        } else {
            hash = hashLong(input, length);
        }
        return HexFormat.of().toHexDigits(hash);
    }

    private static long hashShort(String input, int length) {
        if (length == 0) {
            return avalancheOfXxh64(read64(SECRET, 56) ^ read64(SECRET, 64));
        }
        if (length <= 3) {
            long combined = input.charAt(length - 1)
                    | (long) length << 8
                    | (long) input.charAt(0) << 16
                    | (long) input.charAt(length >> 1) << 24;
            return avalancheOfXxh64(combined ^ read32(SECRET, 0) ^ read32(SECRET, 4));
        }
        if (length <= 8) {
            long value = (read32(input, length - 4) | read32(input, 0) << 32) ^ read64(SECRET, 8) ^ read64(SECRET, 16);
            value = (value ^ rotateLeft(value, 49) ^ rotateLeft(value, 24)) * PRIME_MX2;
            value = (value ^ ((value >>> 35) + length)) * PRIME_MX2;
            return value ^ (value >>> 28);
        }
        long low = read64(input, 0) ^ read64(SECRET, 24) ^ read64(SECRET, 32);
        long high = read64(input, length - 8) ^ read64(SECRET, 40) ^ read64(SECRET, 48);
        return avalanche(length + Long.reverseBytes(low) + high + foldedProduct(low, high));
    }

    private static long hashMedium(String input, int length) {
        long sum = length * PRIME64_1;
        if (length <= 128) {
            for (int i = 0; i <= (length - 1) / 32; i++) {
                sum += mix(input, 16 * i, 32 * i) + mix(input, length - 16 * (i + 1), 32 * i + 16);
            }
            return avalanche(sum);
        }
        for (int i = 0; i < 8; i++) {
            sum += mix(input, 16 * i, 16 * i);
        }
        sum = avalanche(sum);
        for (int i = 8; i < length / 16; i++) {
            sum += mix(input, 16 * i, 16 * (i - 8) + 3);
        }
        return avalanche(sum + mix(input, length - 16, 119));
    }

    private static long hashLong(String input, int length) {
        long[] lanes = {PRIME32_3, PRIME64_1, PRIME64_2, PRIME64_3, PRIME64_4, PRIME32_2, PRIME64_5, PRIME32_1};
        for (int stripe = 0; stripe < (length - 1) / STRIPE_BYTES; stripe++) {
            accumulate(lanes, input, stripe * STRIPE_BYTES, 8 * (stripe % STRIPES_PER_BLOCK));
            if (stripe % STRIPES_PER_BLOCK == STRIPES_PER_BLOCK - 1) {
                for (int i = 0; i < lanes.length; i++) {
                    lanes[i] = (lanes[i] ^ (lanes[i] >>> 47) ^ read64(SECRET, 128 + 8 * i)) * PRIME32_1;
                }
            }
        }
        accumulate(lanes, input, length - STRIPE_BYTES, 121);
        long sum = length * PRIME64_1;
        for (int i = 0; i < lanes.length; i += 2) {
            sum += foldedProduct(lanes[i] ^ read64(SECRET, 11 + 8 * i), lanes[i + 1] ^ read64(SECRET, 19 + 8 * i));
        }
        return avalanche(sum);
    }

    private static void accumulate(long[] lanes, String input, int offset, int secretOffset) {
        for (int i = 0; i < lanes.length; i++) {
            long value = read64(input, offset + 8 * i);
            long keyed = value ^ read64(SECRET, secretOffset + 8 * i);
            lanes[i ^ 1] += value;
            lanes[i] += (keyed & 0xFFFFFFFFL) * (keyed >>> 32);
        }
    }

    private static long mix(String input, int offset, int secretOffset) {
        return foldedProduct(
                read64(input, offset) ^ read64(SECRET, secretOffset),
                read64(input, offset + 8) ^ read64(SECRET, secretOffset + 8));
    }

    private static long foldedProduct(long one, long other) {
        return (one * other) ^ Math.unsignedMultiplyHigh(one, other);
    }

    private static long avalanche(long value) {
        long mixed = (value ^ (value >>> 37)) * PRIME_MX1;
        return mixed ^ (mixed >>> 32);
    }

    private static long avalancheOfXxh64(long value) {
        long mixed = (value ^ (value >>> 33)) * PRIME64_2;
        mixed = (mixed ^ (mixed >>> 29)) * PRIME64_3;
        return mixed ^ (mixed >>> 32);
    }

    private static long read32(String bytes, int offset) {
        long value = 0;
        for (int i = 3; i >= 0; i--) {
            value = value << 8 | bytes.charAt(offset + i);
        }
        return value;
    }

    private static long read64(String bytes, int offset) {
        return read32(bytes, offset) | read32(bytes, offset + 4) << 32;
    }
}
