package io.holdfast.guard;

import com.google.errorprone.annotations.CheckReturnValue;
import java.net.http.HttpResponse;
import java.util.OptionalLong;

/**
 * The result of a guarded write. Check it, or call {@link #orElseThrow}: a refused write does not throw an exception by
 * itself.
 */
public sealed interface WriteResult {
    /** The write was done: its token is the newest that the resource has seen. */
    record Accepted() implements WriteResult {}

    /**
     * The write was refused, and nothing has changed. The resource has seen a newer token, or, with
     * {@link WritesPerGrant#ONE}, this one.
     *
     * @param resource what was to be written
     * @param token the token of the write
     * @param newest the newest token that the resource has seen; empty if the transaction's isolation does not let it
     *     be seen
     */
    record Stale(String resource, long token, OptionalLong newest) implements WriteResult {}

    /**
     * The resource does not exist. The token was not checked.
     *
     * @param resource what was to be written
     */
    record Missing(String resource) implements WriteResult {}

    /**
     * Converts the response of a service that uses a {@link FencingFilter}.
     *
     * @param response the response of the service
     * @return stale if the filter refused the token; otherwise accepted, whatever the status is
     * @throws IllegalStateException if the filter has received no token (status 428), for example because a proxy
     *     removed the header; nothing was written
     */
    @CheckReturnValue
    static WriteResult of(HttpResponse<?> response) {
        if (response.statusCode() == FencingFilter.PRECONDITION_REQUIRED) {
            throw new IllegalStateException(
                    "write to " + response.request().uri().getPath() + " refused: the service received no header "
                            + FencingFilter.HEADER);
        }
        OptionalLong newest = response.headers().firstValueAsLong(FencingFilter.NEWEST_HEADER);
        return newest.isEmpty()
                ? new Accepted()
                : new Stale(
                        response.request().uri().getPath(),
                        response.request()
                                .headers()
                                .firstValueAsLong(FencingFilter.HEADER)
                                .orElse(0),
                        newest);
    }

    /**
     * Tells whether the write was done.
     *
     * @return false if it was refused, or the resource does not exist
     */
    @CheckReturnValue
    default boolean isAccepted() {
        return this instanceof Accepted;
    }

    /**
     * Throws an exception unless the write was done.
     *
     * @throws StaleTokenException if the token is stale
     * @throws java.util.NoSuchElementException if the resource does not exist
     */
    default void orElseThrow() {
        if (this instanceof Stale stale) {
            throw new StaleTokenException(stale);
        }
        if (this instanceof Missing missing) {
            throw new java.util.NoSuchElementException("there is no " + missing.resource());
        }
    }
}
