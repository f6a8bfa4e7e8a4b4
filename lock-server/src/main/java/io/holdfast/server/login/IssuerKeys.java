package io.holdfast.server.login;

import com.nimbusds.jose.jwk.JWKSet;
import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The keys that this node knows of one issuer. Thread safe, and no method waits for the issuer.
 *
 * <p>At most one fetch runs at a time, in a thread of its own. If it fails, the known keys stay.
 */
final class IssuerKeys {
    /** The least time from the end of a fetch to the next one, however many tokens have unknown keys. */
    static final Duration MIN_PAUSE = Duration.ofSeconds(2);

    /** How often the keys are fetched again. A key that the issuer has withdrawn is refused after the next fetch. */
    static final Duration REFRESH = Duration.ofMinutes(5);

    private static final Duration RETRY = Duration.ofSeconds(15);
    private static final int MAX_WANTED = 256;
    private static final Logger LOG = LoggerFactory.getLogger(IssuerKeys.class);

    private final Issuer issuer;
    private final LongSupplier nanoTime;
    private volatile JWKSet known = new JWKSet();

    // Guarded by this.
    /** For each unknown key, the number of the fetches that had begun when a token first needed it. */
    private final SequencedMap<String, Long> wanted = new LinkedHashMap<>();

    private long begun;
    private long lastSuccess;
    private boolean isFetching;
    private boolean isAskedFor;
    private long endedNanos;
    private String problem = "";

    IssuerKeys(Issuer issuer, LongSupplier nanoTime) {
        this.issuer = issuer;
        this.nanoTime = nanoTime;
    }

    /** {@return the keys; a new object after each change} */
    JWKSet known() {
        return known;
    }

    /**
     * Requests a fetch because no known key verifies a token, and tells whether the key is certainly missing. That is
     * certain only after a successful fetch that began after the key was first requested.
     *
     * @param keyId identifies the missing key: the key id in the token if that id is unknown, and otherwise the hash of
     *     the token
     * @param searched the result of {@link #known} that lacks the key
     * @return why this node cannot tell yet whether the issuer has that key; empty if the issuer does not have it
     */
    synchronized Optional<String> lookFor(String keyId, JWKSet searched) {
        long before = wanted.computeIfAbsent(keyId, _ -> begun);
        if (wanted.size() > MAX_WANTED) {
            wanted.pollFirstEntry();
        }
        isAskedFor = true;
        fetchIfDue();
        if (lastSuccess > before && searched.equals(known)) {
            return Optional.empty();
        }
        return Optional.of(problem.isEmpty() ? "it is fetching the keys" : problem);
    }

    synchronized boolean hasFailed() {
        return !problem.isEmpty();
    }

    /** Begins a fetch if the keys are missing or old, or a token has asked for one. */
    synchronized void fetchIfDue() {
        Duration pause = isAskedFor ? MIN_PAUSE : problem.isEmpty() ? REFRESH : RETRY;
        if (!isFetching && (begun == 0 || nanoTime.getAsLong() - endedNanos >= pause.toNanos())) {
            long number = ++begun;
            Thread.ofPlatform().daemon().name("holdfast-keys " + issuer.url()).start(() -> fetch(number));
            isFetching = true;
            isAskedFor = false;
        }
    }

    private void fetch(long number) {
        String failure = "the fetch has ended unexpectedly";
        try {
            JWKSet fetched = issuer.fetchKeys();
            if (!fetched.equals(known)) {
                known = fetched;
            }
            failure = "";
        } catch (IOException | InterruptedException | RuntimeException e) {
            failure = e instanceof IOException ? String.valueOf(e.getMessage()) : e.toString();
        } finally {
            String before = end(number, failure);
            if (!failure.isEmpty() && before.isEmpty()) {
                LOG.warn("Cannot fetch the keys of the issuer {}: {}. Known keys stay valid", issuer.url(), failure);
            } else if (failure.isEmpty() && !before.isEmpty()) {
                LOG.info("The issuer {} answers again", issuer.url());
            }
        }
    }

    /** {@return the problem of the previous fetch} */
    private synchronized String end(long number, String failure) {
        String before = problem;
        problem = failure;
        lastSuccess = failure.isEmpty() ? number : lastSuccess;
        isFetching = false;
        endedNanos = nanoTime.getAsLong();
        return before;
    }
}
