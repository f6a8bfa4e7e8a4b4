package io.holdfast.core;

import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.OwnerKey;
import io.holdfast.core.view.HoldView;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.SequencedCollection;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The holds of one lock, at most one per owner, in the order of their tokens.
 *
 * <p>Most locks have one hold. To save memory, a {@link Hold} is itself the collection that contains only it.
 */
sealed interface Holders permits Hold, Holders.Sorted {
    /** {@return no holds} */
    static Holders none() {
        return Sorted.NONE;
    }

    /** In the order of their tokens. */
    SequencedCollection<Hold> all();

    /** The hold that commands of this owner refer to. Never the hold of a key, which only its keyspace changes. */
    default @Nullable Hold of(LeaseOwner owner) {
        return of(new OwnerKey("", owner));
    }

    @Nullable
    Hold of(OwnerKey owner);

    @Nullable
    Hold of(FencingToken token);

    /** The number of permits of all holds together. */
    int permits();

    /** {@return the holds with one more; this object must not be used any longer} */
    Holders with(Hold hold);

    /** {@return the holds without one of them; this object must not be used any longer} */
    Holders without(Hold hold);

    default int size() {
        return all().size();
    }

    default boolean isEmpty() {
        return this == Sorted.NONE;
    }

    /** The hold with the lowest token. */
    default @Nullable Hold first() {
        return isEmpty() ? null : all().getFirst();
    }

    /** The first hold that has expired, among those with at least this token. */
    default @Nullable Hold firstExpired(long clockNanos, FencingToken from) {
        for (Hold hold : this instanceof Sorted it ? it.byToken.tailMap(from).values() : all()) {
            if (hold.isExpired(clockNanos)) {
                return hold;
            }
        }
        return null;
    }

    /** The hold with the greatest token, without those that have expired. */
    default @Nullable Hold newest(long clockNanos) {
        for (Hold hold : all().reversed()) {
            if (!hold.isExpired(clockNanos)) {
                return hold;
            }
        }
        return null;
    }

    default List<HoldView> views(long clockNanos) {
        List<HoldView> views = new ArrayList<>(size());
        all().forEach(hold -> views.add(hold.view(clockNanos)));
        return views;
    }

    /**
     * Two or more holds, or none. Sorted maps instead of hash maps, because clients choose the owner names and could
     * cause hash collisions.
     */
    final class Sorted implements Holders {
        private static final Holders NONE = new Sorted();

        private final NavigableMap<FencingToken, Hold> byToken = new TreeMap<>();
        private final NavigableMap<OwnerKey, Hold> byOwner = new TreeMap<>();
        private int permits;

        private Sorted() {}

        static Holders of(Hold one, Hold two) {
            return new Sorted().add(one).add(two);
        }

        private Sorted add(Hold hold) {
            byToken.put(hold.token(), hold);
            byOwner.put(hold.lease.ownerKey(), hold);
            permits += hold.permits();
            return this;
        }

        @Override
        public SequencedCollection<Hold> all() {
            return byToken.sequencedValues();
        }

        @Override
        public @Nullable Hold of(OwnerKey owner) {
            return byOwner.get(owner);
        }

        @Override
        public @Nullable Hold of(FencingToken token) {
            return byToken.get(token);
        }

        @Override
        public int permits() {
            return permits;
        }

        /** Changes the sum after one hold has released some of its permits. */
        void subtractPermits(int count) {
            permits -= count;
        }

        @Override
        public Holders with(Hold hold) {
            return isEmpty() ? hold : add(hold);
        }

        @Override
        public Holders without(Hold hold) {
            byToken.remove(hold.token());
            byOwner.remove(hold.lease.ownerKey());
            permits -= hold.permits();
            return byToken.size() == 1 ? byToken.firstEntry().getValue() : this;
        }
    }
}
