package io.holdfast.server.membership;

import io.holdfast.internal.v1.AccessReport;
import io.holdfast.internal.v1.ClusterNote;
import io.holdfast.internal.v1.MemberRecord;
import io.holdfast.server.access.AccessKeyspace;
import io.holdfast.server.access.ClusterRecords;
import io.holdfast.server.error.OperationRefusedException;
import io.holdfast.server.error.OperationRefusedException.Why;
import io.holdfast.server.proposer.ReplicatedStore;
import io.holdfast.server.routing.Cluster;
import io.holdfast.statemachine.ratis.wire.PeerTls;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

/**
 * Adds and removes members on the leader, both in the Raft configuration and in the records of the replicated state.
 * Thread safe.
 *
 * <p>A removal has three steps. First the leader marks the member as removed; the mark has no effect while the node is
 * still a member. Then Raft removes the member. Finally the leader withdraws the member's keys. {@link MemberKeeper}
 * completes a removal that was interrupted, and deletes the mark if the removal has failed.
 */
public final class MemberChanges {
    private final Cluster cluster;
    private final ReplicatedStore store;
    private final RaftMembers operations;
    private final AccessReports reports;

    /** Creates it for one node. */
    public MemberChanges(Cluster cluster, ReplicatedStore store, RaftMembers operations, AccessReports reports) {
        this.cluster = cluster;
        this.store = store;
        this.operations = operations;
        this.reports = reports;
    }

    private ClusterRecords records() {
        return store.readStale(it -> AccessKeyspace.of(it).policy().cluster()).value();
    }

    /**
     * Adds a running node. If the node presents the withdrawn key of a removed member, that key becomes valid again.
     */
    public CompletionStage<List<Cluster.Member>> add(Cluster.Member member, Duration catchUp) {
        ClusterRecords records = records();
        CompletionStage<Optional<String>> shown = records.withdrawn().isEmpty()
                ? CompletableFuture.completedFuture(Optional.empty())
                : operations.keyAt(member.raftAddress());
        return shown.thenCompose(key -> key.filter(records.withdrawn()::contains)
                        .map(it -> note(ClusterNote.newBuilder().addReadmittedKeys(it))
                                .thenRun(operations::refreshKnownHosts))
                        .orElse(done()))
                .thenCompose(_ -> operations.addMember(member, catchUp))
                .thenCompose(members -> (isKnown(member, records) ? admit(member) : done()).thenApply(_ -> members));
    }

    private static boolean isKnown(Cluster.Member member, ClusterRecords records) {
        return records.members().containsKey(member.id())
                || !records.removedMembers().isEmpty();
    }

    /** Adds a node that has a record, unless its removal has begun meanwhile. */
    CompletionStage<?> addInvited(Cluster.Member member, Duration catchUp) {
        return MemberRecords.invited(records(), cluster.view().members()).contains(member)
                ? operations.addMember(member, catchUp)
                : CompletableFuture.failedFuture(new IllegalStateException(member.id() + " is no longer invited"));
    }

    /** Stores the record of a member, and deletes the marks that an earlier removal has left for its id and hosts. */
    CompletionStage<Void> admit(Cluster.Member member) {
        return note(ClusterNote.newBuilder().addAdmitted(MemberRecords.of(member)));
    }

    /**
     * Records that the leader adds a node as soon as it runs. A repetition changes nothing.
     *
     * @return the present members
     */
    public CompletionStage<List<Cluster.Member>> invite(Cluster.Member member, Optional<String> key) {
        if (!reports.hasAccessOnlyInState()) {
            throw new OperationRefusedException(
                    Why.NOT_READY, "a cluster invites members when all its nodes are upgraded; see 'holdfast doctor'");
        }
        ClusterRecords records = records();
        List<Cluster.Member> members = cluster.view().members();
        if (key.filter(records.withdrawn()::contains).isPresent()) {
            throw new OperationRefusedException(
                    Why.NOT_READY,
                    "the key of " + member.id() + " belongs to a removed member; give the host a new one");
        }
        for (Cluster.Member other : Stream.concat(members.stream(), MemberRecords.invited(records, members).stream())
                .toList()) {
            boolean hasId = other.id().equals(member.id());
            boolean hasAddress = other.endpoint().equals(member.endpoint())
                    || other.raftAddress().equals(member.raftAddress());
            if ((hasId || hasAddress) && !other.equals(member)) {
                throw new OperationRefusedException(
                        Why.ALREADY_MEMBER,
                        "the cluster has " + other.id() + " at " + other.endpoint() + "; remove that member first");
            }
        }
        MemberRecord record = MemberRecords.of(member).toBuilder()
                .addAllKeys(key.stream().toList())
                .build();
        return note(ClusterNote.newBuilder().addAdmitted(record)).thenApply(_ -> members);
    }

    /** Removes a member or an invited node. The repetition of a removal succeeds, and changes nothing. */
    public CompletionStage<List<Cluster.Member>> remove(String id) {
        ClusterRecords records = records();
        List<Cluster.Member> members = cluster.view().members();
        if (MemberRecords.has(members, id)) {
            return mark(id, members)
                    .thenCompose(_ -> operations.removeMember(id))
                    .thenCompose(staying -> complete(id, staying).thenApply(_ -> staying));
        }
        if (records.members().containsKey(id)) {
            List<Cluster.Member> all = new ArrayList<>(members);
            all.add(MemberRecords.memberOf(records.members().get(id)));
            return mark(id, all).thenCompose(_ -> complete(id, members)).thenApply(_ -> members);
        }
        return records.removedMembers().containsKey(id)
                ? CompletableFuture.completedFuture(members)
                : operations.removeMember(id);
    }

    private CompletionStage<?> mark(String id, List<Cluster.Member> members) {
        Set<String> staying =
                MemberRecords.hostsOf(members.stream().filter(it -> !it.id().equals(id)));
        return staying.isEmpty()
                ? done()
                : reports.submit(AccessReport.newBuilder()
                        .addWithdrawn(AccessKeyspace.markOfMember(id))
                        .addAllRemovedHosts(MemberRecords.hostsOf(members.stream()).stream()
                                .filter(it -> !staying.contains(it))
                                .toList())
                        .build());
    }

    /**
     * Completes a removal: deletes the record of the member, and withdraws its keys. The keys stay valid if the
     * member's certificate also names the host of a remaining member, which may use the same certificate.
     */
    CompletionStage<Void> complete(String id, List<Cluster.Member> staying) {
        MemberRecord record = records().members().get(id);
        if (record == null) {
            return done();
        }
        ClusterNote.Builder note = ClusterNote.newBuilder().addForgotten(id);
        if (!PeerTls.isFor(Set.copyOf(record.getCertifiedHostsList()), MemberRecords.hostsOf(staying.stream()))) {
            note.addAllWithdrawnKeys(record.getKeysList());
        }
        return note(note);
    }

    /**
     * Applies a change to the records of the members. Does nothing below feature level 14, where the cluster has no
     * such records.
     */
    private CompletionStage<Void> note(ClusterNote.Builder note) {
        return reports.hasAccessOnlyInState()
                ? reports.submit(AccessReport.newBuilder().setNote(note).build())
                        .thenAccept(_ -> {})
                : done();
    }

    private static CompletionStage<Void> done() {
        return CompletableFuture.allOf();
    }
}
