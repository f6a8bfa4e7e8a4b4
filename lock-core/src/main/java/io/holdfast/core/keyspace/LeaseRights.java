package io.holdfast.core.keyspace;

import io.holdfast.core.model.LockName;
import java.util.Collection;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;

/** The sessions and holds that a principal may use. Immutable. */
public final class LeaseRights {
    /** The rights of a principal that does not exist. */
    public static final LeaseRights NONE = new LeaseRights(new TreeSet<>(), true);

    /** No prefix begins with another one, so only the nearest one below a name can cover it. */
    private final NavigableSet<String> prefixes = new TreeSet<>();

    private final boolean isBound;

    /**
     * Creates the rights.
     *
     * @param acquire the beginnings of the names that it may acquire; each is empty or a valid name
     * @param isBound whether it may not use the leases of other principals
     */
    public LeaseRights(Collection<String> acquire, boolean isBound) {
        for (String prefix : new TreeSet<>(acquire)) {
            if (prefixes.isEmpty() || !prefix.startsWith(prefixes.last())) {
                prefixes.add(prefix);
            }
        }
        this.isBound = isBound;
    }

    /** {@return whether the principal may not use the leases of other principals} */
    public boolean isBound() {
        return isBound;
    }

    /** {@return whether the principal may acquire a lock} */
    public boolean covers(LockName name) {
        String prefix = prefixes.floor(name.value());
        return prefix != null && name.value().startsWith(prefix);
    }

    /** {@return one of these locks that the principal may not acquire}. Takes one step for each prefix in use. */
    public Optional<LockName> uncovered(NavigableSet<LockName> names) {
        LockName name = names.isEmpty() ? null : names.last();
        while (name != null && covers(name)) {
            String prefix = prefixes.floor(name.value());
            name = prefix == null || prefix.isEmpty() ? null : names.lower(new LockName(prefix));
        }
        return Optional.ofNullable(name);
    }
}
