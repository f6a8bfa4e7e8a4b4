package io.holdfast.cli.process;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.Renewal;
import java.time.Duration;
import java.util.HexFormat;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Renews the lease of a command that cannot be stopped, in case the holdfast process is killed or frozen, or gives up
 * the lease. The {@link JobWatchdog} starts this in a second JVM, with the command line of the first one, and kills it
 * when the command has ended.
 *
 * @param token the fencing token of the hold
 * @param owner the id of its owner
 */
public record StandbyRenewal(long token, String owner) {
    private static final String VARIABLE = "HOLDFAST_STANDBY";

    /** {@return one word that describes a hold; empty if this JVM cannot be started again} */
    public static Optional<String> describe(long token, String owner) {
        return JobWatchdog.current().map(it -> token + ":" + HexFormat.of().formatHex(owner.getBytes(UTF_8)));
    }

    /** {@return the renewal for which a watchdog has started this JVM} */
    public static Optional<StandbyRenewal> ofThisProcess() {
        return Optional.ofNullable(System.getenv(VARIABLE))
                .map(hold -> hold.split(":", -1))
                .map(parts -> new StandbyRenewal(
                        Long.parseLong(parts[0]), new String(HexFormat.of().parseHex(parts[1]), UTF_8)));
    }

    /** Renews the lease until the hold or the watchdog has ended. */
    public void run(HoldfastClient client, String name, Duration ttl) throws InterruptedException {
        Optional<ProcessHandle> watchdog = ProcessHandle.current().parent();
        while (ProcessHandle.current().parent().equals(watchdog)) {
            try {
                if (client.renew(name, owner, OptionalLong.of(token), Optional.empty()) instanceof Renewal.NotHeld) {
                    return;
                }
                Thread.sleep(ttl.dividedBy(3));
            } catch (HoldfastException e) {
                // Lease time stands still without a majority, so the hold can outlast any number of failures.
                Thread.sleep(ttl.dividedBy(10));
            }
        }
    }
}
