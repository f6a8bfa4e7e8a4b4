package io.holdfast.server.access;

import io.holdfast.server.tls.KnownHosts;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/** Keeps the calls that stay open, such as watches, and checks them again when the permissions change. Thread safe. */
final class OpenStreams {
    private final Set<CheckedCall<?, ?>> streams = ConcurrentHashMap.newKeySet();

    // Only for the thread that calls recheck.
    private Object checkedPolicy = AccessPolicy.NONE;
    private Object checkedTokens = "";
    private KnownHosts checkedHosts = KnownHosts.NONE;
    private long checkedNanos = System.nanoTime();

    private final AccessControl access;

    OpenStreams(AccessControl access) {
        this.access = access;
    }

    void opened(CheckedCall<?, ?> stream) {
        streams.add(stream);
    }

    void ended(CheckedCall<?, ?> stream) {
        streams.remove(stream);
    }

    /** Ends the streams whose callers have lost their permission. Must be called regularly, by one thread at a time. */
    void recheck() {
        AccessPolicy now = access.policy();
        Object content = access.tokenFile().<Object>map(it -> it).orElse("");
        KnownHosts hosts = access.knownHosts();
        // Check the streams periodically even if nothing has changed, because a check also updates the time at which
        // the token of a stream was last used.
        boolean isDue = System.nanoTime() - checkedNanos > TimeUnit.MILLISECONDS.toNanos(TokenUses.REPORT_MILLIS);
        if ((isDue && access.knowsPermissions())
                || now != checkedPolicy
                || content != checkedTokens
                || !hosts.equals(checkedHosts)) {
            checkedNanos = System.nanoTime();
            checkedHosts = hosts;
            checkedPolicy = now;
            checkedTokens = content;
            streams.forEach(CheckedCall::recheck);
        }
    }
}
