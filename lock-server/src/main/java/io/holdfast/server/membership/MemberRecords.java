package io.holdfast.server.membership;

import io.holdfast.internal.v1.MemberRecord;
import io.holdfast.server.access.ClusterRecords;
import io.holdfast.server.routing.Cluster;
import io.holdfast.statemachine.ratis.wire.PeerTls;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Converts between members and their stored form. */
public final class MemberRecords {
    private MemberRecords() {}

    /** {@return the record of a member, without keys} */
    public static MemberRecord of(Cluster.Member member) {
        return MemberRecord.newBuilder()
                .setId(member.id())
                .setEndpoint(member.endpoint())
                .setRaftAddress(member.raftAddress())
                .addAllHosts(hostsOf(Stream.of(member)))
                .build();
    }

    /** {@return the member of a record} */
    public static Cluster.Member memberOf(MemberRecord record) {
        return new Cluster.Member(record.getId(), record.getEndpoint(), record.getRaftAddress());
    }

    /** {@return the invited nodes: those that have a record, are not members, and are not being removed} */
    public static List<Cluster.Member> invited(ClusterRecords records, List<Cluster.Member> members) {
        return records.members().values().stream()
                .filter(it ->
                        !has(members, it.getId()) && !records.removedMembers().containsKey(it.getId()))
                .map(MemberRecords::memberOf)
                .toList();
    }

    /** {@return the keys of the members with these ids, except for keys that another member also has} */
    public static Set<String> keysOnlyOf(List<String> ids, ClusterRecords records) {
        Set<String> keys = new TreeSet<>();
        Set<String> ofOthers = new TreeSet<>();
        records.members().forEach((id, it) -> (ids.contains(id) ? keys : ofOthers).addAll(it.getKeysList()));
        keys.removeAll(ofOthers);
        return keys;
    }

    static boolean has(List<Cluster.Member> members, String id) {
        return members.stream().anyMatch(it -> it.id().equals(id));
    }

    static Set<String> hostsOf(Stream<Cluster.Member> members) {
        return members.flatMap(it -> Stream.of(it.endpoint(), it.raftAddress()))
                .map(PeerTls::host)
                .collect(Collectors.toCollection(TreeSet::new));
    }
}
