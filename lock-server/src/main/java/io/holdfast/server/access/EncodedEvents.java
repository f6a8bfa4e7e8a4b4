package io.holdfast.server.access;

/**
 * A response of a watch that is encoded already.
 *
 * @param bytes a {@code WatchResponse}, which other watchers share and which must not be changed
 * @param showsIds whether it contains the ids of owners and sessions, or their pseudonyms
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
public record EncodedEvents(byte[] bytes, boolean showsIds) {}
