package io.holdfast.server.access;

import io.grpc.Context;

/**
 * The decision that a request may run. Permissions can change while the request waits for a leader, so the decision is
 * confirmed before each attempt.
 */
@FunctionalInterface
public interface Admission {
    /** The admission of the present request. A request without one has no credentials. */
    Context.Key<Admission> CURRENT = Context.key("holdfast-admission");

    /**
     * Checks the credentials and the permission again.
     *
     * @return the caller on whose behalf the request is forwarded
     * @throws RuntimeException an error of the API, if the request must not run now
     */
    Caller confirm();
}
