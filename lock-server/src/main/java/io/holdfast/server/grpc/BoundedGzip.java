package io.holdfast.server.grpc;

import io.grpc.Decompressor;
import java.io.IOException;
import java.io.InputStream;
import java.util.zip.GZIPInputStream;

/**
 * Decompresses requests, but not to a large multiple of their size. A time slice is limited by the bytes that are read,
 * and gzip could put a thousand times the work into them (invariant I8).
 */
final class BoundedGzip implements Decompressor {
    /** A list of similar lock names expands to about half of this. */
    private static final int MAX_FACTOR = 64;

    /** Each request can have this size. */
    private static final int ALWAYS_ALLOWED_BYTES = 1 << 10;

    @Override
    public String getMessageEncoding() {
        return "gzip";
    }

    @Override
    public InputStream decompress(InputStream compressed) throws IOException {
        int size = compressed.available(); // gRPC has the whole request
        long maxBytes = Math.max(ALWAYS_ALLOWED_BYTES, (long) MAX_FACTOR * size);
        return new GZIPInputStream(compressed) {
            private long total;

            @Override
            public int read(byte[] into, int offset, int length) throws IOException {
                int count = super.read(into, offset, length);
                total += Math.max(0, count);
                if (total > maxBytes) {
                    throw new IOException("its " + size + " compressed bytes expand to more than " + maxBytes
                            + "; send it without compression");
                }
                return count;
            }
        };
    }
}
