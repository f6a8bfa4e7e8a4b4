package io.holdfast.server.watch;

import io.holdfast.core.command.Event;
import io.holdfast.core.model.LockName;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * Groups watchers by their filters, and finds the groups for an event without a search through all of them: by the name
 * of the lock, and by its beginnings that are as long as a watched prefix. For the thread of the hub.
 */
final class WatcherGroups {
    private final Map<EventFilter, Group> byFilter = new HashMap<>();

    // The number of groups for each length of a prefix.
    private final TreeMap<Integer, Integer> prefixLengths = new TreeMap<>();

    /** The watchers with the same filter. */
    static final class Group {
        final EventFilter filter;
        final Set<Watcher> members = new LinkedHashSet<>();

        /** The events for this group in the present round. */
        final List<PositionedEvent> newEvents = new ArrayList<>();

        Group(EventFilter filter) {
            this.filter = filter;
        }
    }

    Group join(Watcher watcher) {
        Group group = byFilter.computeIfAbsent(watcher.filter, filter -> {
            if (filter instanceof EventFilter.OfPrefix it) {
                prefixLengths.merge(it.prefix().length(), 1, Integer::sum);
            }
            return new Group(filter);
        });
        group.members.add(watcher);
        return group;
    }

    void leave(Group group, Watcher watcher) {
        group.members.remove(watcher);
        if (group.members.isEmpty()
                && byFilter.remove(group.filter, group)
                && group.filter instanceof EventFilter.OfPrefix it) {
            prefixLengths.computeIfPresent(it.prefix().length(), (length, count) -> count == 1 ? null : count - 1);
        }
    }

    /** {@return the groups that receive an event} */
    List<Group> of(Event event) {
        List<Group> groups = new ArrayList<>();
        Optional<LockName> name = event.lock();
        if (name.isEmpty()) {
            add(new EventFilter.OfPrefix(""), groups);
            return groups;
        }
        add(new EventFilter.OfName(name.get()), groups);
        String text = name.get().value();
        for (int length : prefixLengths.headMap(text.length(), true).keySet()) {
            add(new EventFilter.OfPrefix(text.substring(0, length)), groups);
        }
        return groups;
    }

    private void add(EventFilter filter, List<Group> groups) {
        Group group = byFilter.get(filter);
        if (group != null) {
            groups.add(group);
        }
    }
}
