package io.holdfast.guard;

import java.net.http.HttpResponse;
import java.util.OptionalLong;

/** The result of a guarded write. A guard throws an exception if it refuses a write, so each result is a success. */
public enum WriteResult {
    /** The write was done. */
    ACCEPTED;

    /**
     * Checks the response of a service that uses a {@link FencingFilter}.
     *
     * @param response the response of the service
     * @return {@link #ACCEPTED} if the filter has not refused the request, even if the response has an error status
     * @throws StaleTokenException if the filter has refused the token
     * @throws IllegalStateException if the filter has received no token (status 428), for example because a proxy
     *     removed the header; nothing was written
     */
    public static WriteResult of(HttpResponse<?> response) {
        String path = response.request().uri().getPath();
        if (response.statusCode() == FencingFilter.PRECONDITION_REQUIRED) {
            throw new IllegalStateException(
                    "write to " + path + " refused: the service received no header " + FencingFilter.HEADER);
        }
        OptionalLong newest = response.headers().firstValueAsLong(FencingFilter.NEWEST_HEADER);
        if (newest.isPresent()) {
            OptionalLong token = response.request().headers().firstValueAsLong(FencingFilter.HEADER);
            throw new StaleTokenException(path, token.orElse(0), newest.getAsLong());
        }
        return ACCEPTED;
    }

    /** Does nothing, because a refused write has thrown its exception already. */
    public void orElseThrow() {}
}
