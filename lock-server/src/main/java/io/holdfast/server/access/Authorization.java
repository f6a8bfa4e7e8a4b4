package io.holdfast.server.access;

/**
 * The decision that a request may run. Permissions can change while the request waits for a leader, so the decision is
 * confirmed before each attempt.
 */
@FunctionalInterface
public interface Authorization {
    /**
     * Checks the credentials and the permission again.
     *
     * @return the caller on whose behalf the request is forwarded
     * @throws RuntimeException an error of the API, if the request must not run now
     */
    Caller confirm();
}
