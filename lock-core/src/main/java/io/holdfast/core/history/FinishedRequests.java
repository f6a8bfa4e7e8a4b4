package io.holdfast.core.history;

import io.holdfast.core.image.Changes;
import io.holdfast.core.image.ComputedList;
import io.holdfast.core.image.Image;
import io.holdfast.core.image.ImageKey;
import io.holdfast.core.image.StoreImage;
import io.holdfast.core.model.FinishedRequest;
import io.holdfast.core.model.Limits;
import io.holdfast.core.model.ReplayLevels;
import io.holdfast.core.model.RequestId;
import io.holdfast.core.model.RequestIdentity;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The answers to finished requests that have an id (invariant I6).
 *
 * <p>From {@link ReplayLevels#UNDATED_REQUESTS} on, there are three memories, so that one kind of traffic does not
 * shorten the memory for another: for requests with an issue time, for requests without one, and for commands of
 * keyspaces. A full memory forgets its oldest answers. The issue time then shows which requests must be refused.
 * Requests without one are refused before their memory is full.
 */
public final class FinishedRequests {
    /** In snapshots, each memory has its own range of ordinals. */
    private static final int RANGE_SHIFT = 56;

    /** This part of the memory for undated requests is kept for holds and waits that end, which cannot be refused. */
    private static final int RESERVE_DIVISOR = 8;

    private final ExpiringIdMap<RequestId, FinishedRequest> dated;
    private final ExpiringIdMap<RequestId, FinishedRequest> undated;
    private final ExpiringIdMap<RequestId, FinishedRequest> ofKeyspaces;
    private final List<ExpiringIdMap<RequestId, FinishedRequest>> all;
    private final int maxUndated;

    /** Creates the memories with the values of the store record, but without answers. */
    public FinishedRequests(Limits limits, StoreImage store) {
        int size = limits.finishedRequests();
        dated = memory(0, size, limits, store.finished());
        undated = memory(1, size, limits, store.finishedUndated());
        // Nodes repeat these commands only for some seconds.
        ofKeyspaces = memory(2, Math.ceilDiv(size, 2), limits, store.finishedOfKeyspaces());
        all = List.of(dated, undated, ofKeyspaces);
        maxUndated = size - size / RESERVE_DIVISOR;
    }

    private static ExpiringIdMap<RequestId, FinishedRequest> memory(
            int range, int size, Limits limits, StoreImage.Memory image) {
        return new ExpiringIdMap<>(
                size,
                limits.dedupeWindowNanos(),
                image,
                new ExpiringIdMap.Form<>(
                        RequestId::new,
                        (ordinal, id, answer, at) -> new Image.OfFinished(inRange(range, ordinal), id, answer, at),
                        ordinal -> new ImageKey.OfFinished(inRange(range, ordinal)),
                        ValuePacking.FINISHED_REQUEST));
    }

    private static long inRange(long range, long ordinal) {
        return (range << RANGE_SHIFT) + ordinal;
    }

    /** Searches all memories, because a retry can come after the feature level has risen, or name another time. */
    public Optional<FinishedRequest> find(RequestId id) {
        for (ExpiringIdMap<RequestId, FinishedRequest> memory : all) {
            Optional<FinishedRequest> found = memory.size() == 0 ? Optional.empty() : memory.find(id);
            if (found.isPresent()) {
                return found;
            }
        }
        return Optional.empty();
    }

    /** {@return whether a request belongs to the memory for those without an issue time} */
    public static boolean isUndated(RequestIdentity.Identified request, int featureLevel) {
        return featureLevel >= ReplayLevels.UNDATED_REQUESTS
                && request.issuedAtNanos() == RequestIdentity.Identified.UNDATED;
    }

    /** {@return the memory for a request of a lock client} */
    public ExpiringIdMap<RequestId, FinishedRequest> of(RequestIdentity.Identified request, int featureLevel) {
        return isUndated(request, featureLevel) ? undated : dated;
    }

    /** {@return the memory for commands of keyspaces} */
    public ExpiringIdMap<RequestId, FinishedRequest> ofKeyspaces(int featureLevel) {
        return featureLevel >= ReplayLevels.KEYSPACE_ANSWER_MEMORY ? ofKeyspaces : dated;
    }

    /** {@return the number of answers to undated requests from which on new ones are refused} */
    public int maxUndated() {
        return maxUndated;
    }

    /** Removes the answers that are older than the time window. */
    public void forgetOld(long clockNanos) {
        all.forEach(memory -> memory.forgetOld(clockNanos));
    }

    public void addTo(Digest digest) {
        for (ExpiringIdMap<RequestId, FinishedRequest> memory : all) {
            // Older versions have only the first memory.
            if (memory == dated || !memory.image().equals(StoreImage.Memory.UNUSED)) {
                memory.addTo(digest, (d, id, value) -> d.add(id).add(value));
            }
        }
    }

    // ---- snapshots

    /** {@return the state of each memory: for dated requests, undated requests and keyspaces} */
    public List<StoreImage.Memory> states() {
        return all.stream().map(ExpiringIdMap::image).toList();
    }

    public Stream<Image> images() {
        return Stream.concat(dated.images(), Stream.concat(undated.images(), ofKeyspaces.images()));
    }

    /** {@return the number of records that the next snapshot writes or deletes individually} */
    public int changeCount() {
        return dated.changeCount() + undated.changeCount() + ofKeyspaces.changeCount();
    }

    /** Does what {@link ExpiringIdMap#take} does, for all memories. */
    public List<Image> take(List<ImageKey> deletedKeys) {
        return ComputedList.concat(
                all.stream().map(memory -> memory.take(deletedKeys)).toList());
    }

    /** {@return the keys of the records that are no longer remembered} */
    public List<Changes.Range> forgotten() {
        List<Changes.Range> ranges = new ArrayList<>();
        for (int range = 0; range < all.size(); range++) {
            ranges.add(new Changes.Range(
                    new ImageKey.OfFinished(inRange(range, 1)),
                    new ImageKey.OfFinished(inRange(range, all.get(range).firstOrdinal()))));
        }
        return ranges;
    }

    /**
     * Adds a record of a snapshot.
     *
     * @throws IllegalArgumentException as {@link ExpiringIdMap#restore} does
     */
    public void restore(Image.OfFinished record) {
        int range = (int) Math.min(record.ordinal() >> RANGE_SHIFT, all.size() - 1);
        all.get(range)
                .restore(record.ordinal() - inRange(range, 0), record.request(), record.answer(), record.atNanos());
    }
}
