package io.holdfast.statemachine.ratis.folder;

/**
 * Checks whether a single changed byte explains why data does not match its CRC32C.
 *
 * <p>The checksum is linear: an error changes it by a value that depends only on the error and its distance from the
 * end. This class reverses the checksum byte by byte until the difference is one that a single byte causes.
 */
final class FlippedByte {
    private static final int POLYNOMIAL = 0x82f63b78; // of CRC32C, in reversed bit order

    // EFFECT is the checksum that a byte produces from 0. CAUSE finds this byte by the highest byte of the checksum.
    private static final int[] EFFECT = new int[256];
    private static final int[] CAUSE = new int[256];

    static {
        for (int b = 0; b < 256; b++) {
            int effect = b;
            for (int bit = 0; bit < 8; bit++) {
                effect = (effect >>> 1) ^ ((effect & 1) == 0 ? 0 : POLYNOMIAL);
            }
            EFFECT[b] = effect;
            CAUSE[effect >>> 24] = b;
        }
    }

    private FlippedByte() {}

    /**
     * Returns whether a single byte can be the cause. For other errors the result is wrong with a probability of 2^-24
     * for each byte.
     *
     * @param difference the calculated checksum XOR the stored one; not 0
     * @param length number of bytes that the checksum covers
     * @return whether a change of one of these bytes, or of one of the four checksum bytes, explains the difference
     */
    static boolean explains(int difference, int length) {
        for (int shift = 0; shift < 32; shift += 8) {
            if ((difference & ~(0xff << shift)) == 0) {
                return true; // the checksum itself has changed
            }
        }
        int remaining = difference;
        for (int i = 0; i < length; i++) {
            int cause = CAUSE[remaining >>> 24];
            if (remaining == EFFECT[cause]) {
                return true;
            }
            remaining = ((remaining ^ EFFECT[cause]) << 8) | cause;
        }
        return false;
    }
}
