package io.holdfast.etcd.keyspace;

import com.google.protobuf.ByteString;
import io.holdfast.core.keyspace.Budget;
import io.holdfast.etcd.v1.Compare;
import io.holdfast.etcd.v1.HistoryRecord;
import io.holdfast.etcd.v1.KeyEvent;
import io.holdfast.etcd.v1.KeyValue;
import io.holdfast.etcd.v1.RangeRequest;
import io.holdfast.etcd.v1.RangeResponse;
import io.holdfast.etcd.v1.RevisionsRecord;
import io.holdfast.etcd.v1.StoredKeyValue;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/** Executes the ranges and comparisons of one command. */
final class KeyReads {
    private static final int BYTES_PER_RESULT = 32;
    private static final long WORK_PER_KEY = 2;
    private static final Comparator<ByteString> BYTE_ORDER = ByteString.unsignedLexicographicalComparator();

    private final EtcdRequest request;

    KeyReads(EtcdRequest request) {
        this.request = request;
    }

    /** {@return whether a comparison is true for each key of its range} */
    boolean isTrue(Compare compare) {
        List<KeyValue> found = current(KeyRange.of(compare.getKey(), compare.getRangeEnd()));
        if (found.isEmpty()) {
            // As in etcd, a missing key has the version and revisions 0, and no comparison of its value is true.
            return compare.getTarget() != Compare.Target.VALUE && isTrue(compare, KeyValue.getDefaultInstance());
        }
        return found.stream().allMatch(it -> isTrue(compare, it));
    }

    private boolean isTrue(Compare compare, KeyValue kv) {
        int order = switch (compare.getTarget()) {
            case CREATE -> Long.compare(kv.getCreateRevision(), compare.getCreateRevision());
            case MOD -> Long.compare(kv.getModRevision(), compare.getModRevision());
            case VALUE -> compare(kv.getValue(), compare.getValue());
            case LEASE -> Long.compare(kv.getLease(), compare.getLease());
            default -> Long.compare(kv.getVersion(), compare.getVersion());
        };
        return switch (compare.getResult()) {
            case GREATER -> order > 0;
            case LESS -> order < 0;
            case NOT_EQUAL -> order != 0;
            default -> order == 0;
        };
    }

    private int compare(ByteString one, ByteString other) {
        request.budget().chargeScan(4L * Math.min(one.size(), other.size()));
        return BYTE_ORDER.compare(one, other);
    }

    /** Refuses a range at a revision that is not kept. */
    void checkRevision(RangeRequest range) {
        RevisionsRecord kept = request.state().revisions();
        if (range.getRevision() > kept.getCurrent()) {
            throw EtcdError.FUTURE_REVISION.exception();
        }
        if (range.getRevision() > 0 && range.getRevision() < Math.min(kept.getCompacted(), kept.getCurrent())) {
            throw EtcdError.COMPACTED.exception();
        }
    }

    RangeResponse.Builder range(RangeRequest range) {
        KeyRange keys = KeyRange.of(range.getKey(), range.getRangeEnd());
        KeyTotals.Total total = request.state().total(keys);
        request.chargeSearch(keys.start());
        charge(keys, WORK_PER_KEY * total.keys(), key -> WORK_PER_KEY);
        NavigableMap<String, Optional<KeyValue>> earlier = new TreeMap<>();
        if (range.getRevision() > 0) {
            charge(keys, total.searchWork(), EtcdRequest::searchWork);
            revertTo(range.getRevision(), keys, earlier);
        }
        // As in etcd, the count ignores the limit and the filters by revision.
        long count = total.keys();
        for (Map.Entry<String, Optional<KeyValue>> key : earlier.entrySet()) {
            count += (key.getValue().isPresent() ? 1 : 0) - (request.state().key(key.getKey()) != null ? 1 : 0);
        }
        RangeResponse.Builder response = RangeResponse.newBuilder().setCount(count);
        if (range.getCountOnly()) {
            return response;
        }
        // One more key shows whether there are more.
        List<KeyValue> found = first(isPage(range) ? Math.min(range.getLimit(), count) + 1 : count, keys, earlier);
        found.removeIf(it -> isOutside(it.getModRevision(), range.getMinModRevision(), range.getMaxModRevision())
                || isOutside(it.getCreateRevision(), range.getMinCreateRevision(), range.getMaxCreateRevision()));
        int shown = range.getLimit() > 0 ? (int) Math.min(range.getLimit(), found.size()) : found.size();
        for (KeyValue kv : sorted(found, range, shown)) {
            response.addKvs(
                    output(range.getKeysOnly() ? kv.toBuilder().clearValue().build() : kv));
        }
        return response.setMore(shown < found.size());
    }

    /** {@return whether only the first keys of a range can be in its result} */
    private static boolean isPage(RangeRequest range) {
        return range.getLimit() > 0
                && range.getSortTarget() == RangeRequest.SortTarget.KEY
                && range.getSortOrder() != RangeRequest.SortOrder.DESCEND
                && (range.getMinModRevision()
                                | range.getMaxModRevision()
                                | range.getMinCreateRevision()
                                | range.getMaxCreateRevision())
                        == 0;
    }

    /**
     * Charges work for each key of a range, also if it is not visited. Stored logs depend on these amounts, and on the
     * key at which a command exceeds its budget.
     */
    private void charge(KeyRange range, long total, ToLongFunction<String> work) {
        if (total <= Budget.MAX_WORK - request.budget().work()) {
            request.budget().chargeWork(total);
        } else {
            request.state().keys(range).keySet().forEach(key -> request.budget().chargeWork(work.applyAsLong(key)));
        }
    }

    /** {@return the first keys of a range in their order, with the earlier state of those that have one} */
    private List<KeyValue> first(long limit, KeyRange range, NavigableMap<String, Optional<KeyValue>> earlier) {
        List<KeyValue> found = new ArrayList<>();
        for (Map.Entry<String, StoredKeyValue> key : request.state().keys(range).entrySet()) {
            if (found.size() >= limit) {
                return found;
            }
            boolean isUnchanged = !earlier.containsKey(key.getKey());
            while (!earlier.isEmpty() && earlier.firstKey().compareTo(key.getKey()) <= 0) {
                earlier.pollFirstEntry().getValue().ifPresent(found::add);
            }
            if (isUnchanged) {
                found.add(key.getValue().getKv());
            }
        }
        earlier.values().forEach(kv -> kv.ifPresent(found::add));
        return found;
    }

    /** Charges a key that becomes a part of the reply. */
    KeyValue output(KeyValue kv) {
        request.budget().chargeOutput(BYTES_PER_RESULT + kv.getSerializedSize());
        return kv;
    }

    private static boolean isOutside(long revision, long min, long max) {
        return revision < min || (max != 0 && revision > max);
    }

    /** Keys with equal targets stay in ascending order. */
    private List<KeyValue> sorted(List<KeyValue> byKey, RangeRequest range, int shown) {
        boolean isDescending = range.getSortOrder() == RangeRequest.SortOrder.DESCEND;
        if (range.getSortTarget() == RangeRequest.SortTarget.KEY) {
            return (isDescending ? byKey.reversed() : byKey).subList(0, shown);
        }
        Comparator<KeyValue> ascending = switch (range.getSortTarget()) {
            case VERSION -> Comparator.comparingLong(KeyValue::getVersion);
            case CREATE -> Comparator.comparingLong(KeyValue::getCreateRevision);
            case MOD -> Comparator.comparingLong(KeyValue::getModRevision);
            default -> Comparator.comparing(KeyValue::getValue, BYTE_ORDER);
        };
        Comparator<KeyValue> order = isDescending ? ascending.reversed() : ascending;
        // Charged in advance, because the number of comparisons can differ between Java versions.
        long rounds = shown == 1 ? 1 : Long.SIZE - Long.numberOfLeadingZeros(byKey.size());
        boolean isByValue = range.getSortTarget() == RangeRequest.SortTarget.VALUE;
        byKey.forEach(kv -> request.budget()
                .chargeScan(rounds * (64 + (isByValue ? 4L * kv.getValue().size() : 0))));
        if (shown == 1) {
            return List.of(Collections.min(byKey, order)); // what lock clients ask for
        }
        byKey.sort(order);
        return byKey.subList(0, shown);
    }

    /** {@return the keys of a range in their order} */
    List<KeyValue> current(KeyRange range) {
        request.chargeSearch(range.start());
        List<KeyValue> found = new ArrayList<>();
        for (StoredKeyValue stored : request.state().keys(range).values()) {
            request.budget().chargeWork(WORK_PER_KEY);
            found.add(stored.getKv());
        }
        return found;
    }

    /**
     * Finds the earlier state of the keys that have changed after a revision, from the newest change to the oldest. The
     * store keeps no old versions of a key, only the events that watches need.
     */
    private void revertTo(long revision, KeyRange range, Map<String, Optional<KeyValue>> found) {
        for (KeyWrites.Write write : request.writes().all().reversed()) {
            StoredKeyValue before = write.before();
            revert(found, range, write.key(), before == null ? null : before.getKv());
        }
        for (HistoryRecord later :
                request.state().historyFrom(revision + 1).descendingMap().values()) {
            request.budget()
                    .chargeScan(later.getFirstOmitted().size()
                            + later.getLastOmitted().size());
            if (range.lacksEventsOf(later)) {
                throw EtcdError.COMPACTED.exception();
            }
            for (KeyEvent event : later.getEventsList().reversed()) {
                revert(
                        found,
                        range,
                        KeyRange.latin1(event.getKv().getKey()),
                        event.hasPrevKv() ? event.getPrevKv() : null);
            }
        }
    }

    private void revert(Map<String, Optional<KeyValue>> found, KeyRange range, String key, @Nullable KeyValue before) {
        request.chargeSearch(key);
        if (range.contains(key)) {
            found.put(key, Optional.ofNullable(before));
        }
    }
}
