package io.holdfast.port;

import io.holdfast.core.model.ClientOrigin;

/**
 * An open connection of a port.
 *
 * @param id see {@link ClientActivity#id}
 * @param origin its client; all texts are printable ASCII
 * @param ageMillis the time since it was opened
 * @param requests the number of its requests
 */
public record ListedClient(long id, ClientOrigin origin, long ageMillis, long requests) {}
