package io.holdfast.etcd.server;

import io.holdfast.etcd.keyspace.EtcdCode;
import io.holdfast.etcd.keyspace.EtcdError;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;

/** Reads the header {@code grpc-timeout}: at most eight digits and a unit. */
final class GrpcTimeout {
    static final String HEADER = "grpc-timeout";

    private static final Pattern FORM = Pattern.compile("[0-9]{1,8}[HMSmun]");

    private GrpcTimeout() {}

    /** {@return the timeout, rounded up} Throws {@link EtcdError.Thrown} if it is malformed. */
    static long millis(String header) {
        if (!FORM.matcher(header).matches()) {
            throw EtcdError.own(
                            EtcdCode.INTERNAL,
                            "malformed grpc-timeout; it must have 1 to 8 digits and one of the units H, M, S, m, u, n")
                    .exception();
        }
        long amount = Long.parseLong(header, 0, header.length() - 1, 10);
        return switch (header.charAt(header.length() - 1)) {
            case 'H' -> TimeUnit.HOURS.toMillis(amount);
            case 'M' -> TimeUnit.MINUTES.toMillis(amount);
            case 'S' -> TimeUnit.SECONDS.toMillis(amount);
            case 'm' -> amount;
            case 'u' -> Math.ceilDiv(amount, 1_000);
            default -> Math.ceilDiv(amount, 1_000_000);
        };
    }
}
