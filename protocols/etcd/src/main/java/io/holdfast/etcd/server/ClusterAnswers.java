package io.holdfast.etcd.server;

import com.google.protobuf.ByteString;
import io.holdfast.core.history.Digest;
import io.holdfast.core.keyspace.HostedKeyspace;
import io.holdfast.etcd.keyspace.EtcdKeyspace;
import io.holdfast.etcd.v1.AlarmRequest;
import io.holdfast.etcd.v1.Member;
import io.holdfast.etcd.v1.MemberListResponse;
import io.holdfast.etcd.v1.ResponseHeader;
import io.holdfast.etcd.v1.StatusResponse;
import io.holdfast.port.PortCluster;
import io.holdfast.port.PortContext;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.atomic.LongAccumulator;

/** Describes the cluster in the terms of etcd, from what this node knows. Thread safe. */
final class ClusterAnswers {
    /** From 3.5 on, clients expect that a waiter whose lease has ended gets an error. */
    static final String VERSION = "3.5.16";

    static final String CLUSTER_VERSION = "3.5.0";

    private final PortContext node;

    /** The newest revision in a response of this node. A follower can answer before it has applied that revision. */
    private final LongAccumulator answered = new LongAccumulator(Math::max, 0);

    ClusterAnswers(PortContext node) {
        this.node = node;
    }

    /**
     * Clusters and members have names, and etcd needs numbers. These are positive, so that every client can show them.
     */
    private static long id(String name) {
        return (new Digest().add(name).value() >>> 1) | 1;
    }

    /** Creates the header of a response, and notes its revision. */
    ResponseHeader header(long revision) {
        answered.accumulate(revision);
        PortCluster cluster = node.cluster();
        return ResponseHeader.newBuilder()
                .setClusterId(id(cluster.id()))
                .setMemberId(id(cluster.nodeId()))
                .setRevision(revision)
                .setRaftTerm(cluster.term())
                .build();
    }

    /** {@return the newest revision that this node has applied, or has shown to a client} */
    long localRevision() {
        long applied = node.readHere(keyspace -> ((EtcdKeyspace) keyspace).revision());
        return Math.max(applied, answered.get());
    }

    /** Answers also without credentials, because RabbitMQ asks before it logs in, but then without any sizes. */
    void status(EtcdCall call) {
        PortCluster cluster = node.cluster();
        StatusResponse.Builder status = StatusResponse.newBuilder()
                .setVersion(VERSION)
                .setLeader(cluster.leaderId().map(ClusterAnswers::id).orElse(0L))
                .setRaftTerm(cluster.term());
        if (call.isAnonymous()) {
            call.answer(0, status.build().toByteString());
            return;
        }
        var unused = call.caller(); // refuses an invalid token
        long bytes = node.readHere(HostedKeyspace::bytes);
        long appliedIndex = cluster.members().stream()
                .filter(it -> it.id().equals(cluster.nodeId()))
                .mapToLong(PortCluster.Member::appliedIndex)
                .sum();
        status.setDbSize(bytes).setDbSizeInUse(bytes).setRaftIndex(appliedIndex).setRaftAppliedIndex(appliedIndex);
        call.answer(localRevision(), status.build().toByteString());
    }

    /** There are no alarms: a full store accepts writes again as soon as it has room. */
    void alarms(EtcdCall call, AlarmRequest request) {
        if (request.getAction() != AlarmRequest.Action.GET) {
            call.connection().recordUnsupported("changing an alarm");
            throw EtcdMethods.unsupported("changing an alarm");
        }
        call.answer(localRevision(), ByteString.EMPTY);
    }

    /** Some clients replace their endpoints with this list, so it asks the members whose address is not known yet. */
    void members(EtcdCall call) {
        List<PortCluster.Member> known = node.cluster().members();
        if (known.stream().allMatch(it -> it.address().isPresent())) {
            answer(call, known);
        } else {
            var unused = node.cluster()
                    .askMembers()
                    .whenCompleteAsync(
                            (asked, failure) -> call.runIfOpen(() -> answer(call, failure == null ? asked : known)),
                            call.connection().thread());
        }
    }

    private static void answer(EtcdCall call, List<PortCluster.Member> members) {
        MemberListResponse.Builder response = MemberListResponse.newBuilder();
        for (PortCluster.Member member : members) {
            Member.Builder shown = Member.newBuilder().setID(id(member.id())).setName(member.id());
            member.address()
                    .ifPresent(
                            it -> shown.addClientURLs(url(it, call.connection().hasTls())));
            response.addMembers(shown);
        }
        call.answer(0, response.build().toByteString()); // as in etcd, without a revision
    }

    private static String url(InetSocketAddress address, boolean hasTls) {
        String host = address.getHostString();
        return (hasTls ? "https://" : "http://")
                + (host.contains(":") && !host.startsWith("[") ? "[" + host + "]" : host) + ":" + address.getPort();
    }
}
