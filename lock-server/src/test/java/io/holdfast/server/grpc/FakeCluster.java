package io.holdfast.server.grpc;

import io.holdfast.server.routing.Cluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;

/** A node's view of the cluster, controlled by the test. Thread safe. */
public final class FakeCluster implements Cluster {
    private final String nodeId;
    private final List<Member> members = new ArrayList<>();
    private Optional<String> leaderId = Optional.empty();
    private Optional<String> waiting = Optional.empty();

    private volatile String clusterId = "";

    public final List<String> wrongPeers = new CopyOnWriteArrayList<>();

    /** The commit index for a follower, by its id and term, such as {@code n2@1}. */
    public final Map<String, Long> readIndexes = new ConcurrentHashMap<>();

    FakeCluster(String nodeId) {
        this.nodeId = nodeId;
    }

    public synchronized void add(Member member) {
        members.add(member);
    }

    public synchronized void isLedBy(String id) {
        leaderId = Optional.of(id);
    }

    public synchronized void hasNoLeader() {
        leaderId = Optional.empty();
    }

    public void hasId(String id) {
        clusterId = id;
    }

    @Override
    public String clusterId() {
        return clusterId;
    }

    @Override
    public void reportWrongPeer(String reason) {
        wrongPeers.add(reason);
    }

    @Override
    public OptionalLong readIndexFor(String followerId, long termOfFollower) {
        Long index = readIndexes.get(followerId + "@" + termOfFollower);
        return index == null ? OptionalLong.empty() : OptionalLong.of(index);
    }

    synchronized void waitsFor(String what) {
        waiting = Optional.of(what);
    }

    @Override
    public synchronized boolean isLeading() {
        return leaderId.filter(nodeId::equals).isPresent();
    }

    @Override
    public synchronized View view() {
        return new View(isLeading() ? Role.LEADER : Role.FOLLOWER, 7, leaderId, isLeading(), members, waiting);
    }

    /** The time that a forwarded command is in the network. */
    public volatile Duration forwardTrip = Duration.ZERO;

    @Override
    public long forwardTripNanos() {
        return forwardTrip.toNanos();
    }
}
