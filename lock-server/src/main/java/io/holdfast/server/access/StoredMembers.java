package io.holdfast.server.access;

import static io.holdfast.server.access.StoredTimes.MEMBER;
import static io.holdfast.server.access.StoredTimes.REMOVED_HOST;
import static io.holdfast.server.access.StoredTimes.WITHDRAWN;

import io.holdfast.internal.v1.ClusterNote;
import io.holdfast.internal.v1.MemberRecord;
import java.util.Collections;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** The members and their keys, as a part of the {@link AccessKeyspace}. */
final class StoredMembers {
    /** The prefix of the ids of the members' records in a snapshot. */
    static final String RECORD = "node:";

    /**
     * The most keys that are stored for one member; the oldest are dropped first. A limit is needed because a program
     * that renews certificates can create a new key each time. The certificates of the old keys expire by themselves.
     */
    private static final int MAX_KEYS = 16;

    private final NavigableMap<String, MemberRecord> members = new TreeMap<>();
    private final StoredTimes times;
    private final Consumer<String> onChange;

    /** Creates an instance without members. {@code onChange} receives the id of each record that changes. */
    StoredMembers(StoredTimes times, Consumer<String> onChange) {
        this.times = times;
        this.onChange = onChange;
    }

    void load(MemberRecord member) {
        members.put(member.getId(), member);
    }

    /** {@return all records by the id of their member} */
    NavigableMap<String, MemberRecord> all() {
        return Collections.unmodifiableNavigableMap(members);
    }

    void apply(ClusterNote note, long now) {
        for (String id : note.getForgottenList()) {
            if (members.remove(id) != null) {
                onChange.accept(RECORD + id);
            }
        }
        note.getWithdrawnKeysList().forEach(it -> times.raise(WITHDRAWN + it, now));
        note.getReadmittedKeysList().forEach(it -> times.remove(WITHDRAWN + it));
        note.getAdmittedList().forEach(this::admit);
        if (note.hasShown() && !times.has(WITHDRAWN + MEMBER + note.getShown().getId())) {
            admit(note.getShown());
        }
    }

    private void admit(MemberRecord member) {
        MemberRecord before = members.getOrDefault(member.getId(), member);
        List<String> keys = Stream.concat(before.getKeysList().stream(), member.getKeysList().stream())
                .distinct()
                .toList();
        MemberRecord.Builder merged = member.toBuilder()
                .clearKeys()
                .addAllKeys(keys.subList(Math.max(0, keys.size() - MAX_KEYS), keys.size()));
        if (member.getCertifiedHostsCount() == 0) {
            merged.addAllCertifiedHosts(before.getCertifiedHostsList());
        }
        members.put(member.getId(), merged.build());
        onChange.accept(RECORD + member.getId());
        times.remove(WITHDRAWN + MEMBER + member.getId());
        member.getHostsList().forEach(it -> times.remove(REMOVED_HOST + it));
    }
}
