package io.holdfast.jepsen.network;

import java.time.Duration;

/**
 * The conditions on a path.
 *
 * @param isCut whether no data passes; what is sent meanwhile passes afterwards, as TCP would send it again
 * @param delay of each piece of data
 * @param bytesPerSecond the bandwidth, which all connections on the path share; 0 if it is not limited
 * @param lossPercent how many of a hundred packets are lost. TCP sends each again after a pause
 */
public record PathConditions(boolean isCut, Duration delay, long bytesPerSecond, double lossPercent) {
    /** No disturbance. */
    public static final PathConditions CLEAR = new PathConditions(false, Duration.ZERO, 0, 0);

    /** No data passes. */
    public static final PathConditions CUT = new PathConditions(true, Duration.ZERO, 0, 0);

    /** {@return conditions with a delay} */
    public static PathConditions delayed(Duration delay) {
        return new PathConditions(false, delay, 0, 0);
    }

    /** {@return conditions with a limited bandwidth} */
    public static PathConditions throttled(long bytesPerSecond) {
        return new PathConditions(false, Duration.ZERO, bytesPerSecond, 0);
    }

    /** {@return conditions with packet loss} */
    public static PathConditions lossy(double percent) {
        return new PathConditions(false, Duration.ZERO, 0, percent);
    }
}
