package io.holdfast.statemachine.ratis;

import static org.awaitility.Awaitility.await;

import io.holdfast.core.command.Command;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.RequestId;
import io.holdfast.core.model.RequestIdentity;
import io.holdfast.statemachine.codec.Entry;
import io.holdfast.statemachine.codec.EntryCodec;
import io.holdfast.statemachine.disk.DiskState;
import io.holdfast.statemachine.port.Ports;
import io.holdfast.statemachine.ratis.config.RaftNodeConfig;
import io.holdfast.statemachine.ratis.config.SnapshotPolicy;
import io.holdfast.statemachine.ratis.wire.PeerTls;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.awaitility.core.ConditionTimeoutException;

/** A cluster of real nodes in this JVM, each with a free port and its own data folder. */
public final class Replicas implements AutoCloseable {
    public static final Duration PATIENCE = Duration.ofSeconds(30);

    private final Path folder;
    private final List<RaftNodeConfig.Member> members;
    private final Map<String, Replica> running = new TreeMap<>();
    private final AtomicLong proposals = new AtomicLong();
    private final Set<String> withLongTimeout = new TreeSet<>();
    private SnapshotPolicy snapshots = SnapshotPolicy.DEFAULT;
    private Function<String, PeerTls> tls = id -> PeerTls.none();
    private long leaseTime;

    /** A running node and a record of all calls of its listeners. */
    public record Replica(String id, RaftNode node, LockStateMachine machine, Recorder recorder) {
        /** {@return applied index and digest of the same state} */
        String state() {
            return machine.read(table -> table.appliedIndex() + " " + table.digest());
        }

        long appliedIndex() {
            return machine.read(table -> table.appliedIndex());
        }

        public Optional<FencingToken> tokenOf(String lock) {
            return machine.read(table -> table.lock(new LockName(lock), 0)
                    .map(view -> view.holders().get(0).token()));
        }
    }

    private Replicas(Path folder, int size) {
        this.folder = folder;
        this.members = new ArrayList<>(members(size));
    }

    public static Replicas start(Path folder, int size) throws IOException {
        Replicas replicas = of(folder, size);
        replicas.startAll();
        return replicas;
    }

    /** Creates a cluster without starting it. */
    public static Replicas of(Path folder, int size) {
        return new Replicas(folder, size);
    }

    /** Sets the policy for nodes that are started later. */
    public Replicas withSnapshots(SnapshotPolicy policy) {
        snapshots = policy;
        return this;
    }

    /** Sets the TLS of nodes that are started later, by their id. */
    public Replicas withTls(Function<String, PeerTls> ofNode) {
        tls = ofNode;
        return this;
    }

    /** These nodes become candidates only after about an hour without a leader. */
    Replicas withLongElectionTimeout(String... ids) {
        withLongTimeout.addAll(List.of(ids));
        return this;
    }

    public static List<RaftNodeConfig.Member> members(int size) {
        return IntStream.rangeClosed(1, size)
                .mapToObj(i ->
                        new RaftNodeConfig.Member("n" + i, "127.0.0.1:" + Ports.free(), "client-of-n" + i + ":7400"))
                .toList();
    }

    public void startAll() throws IOException {
        for (RaftNodeConfig.Member member : members) {
            start(member.nodeId());
        }
    }

    void startAllBut(String id) throws IOException {
        for (RaftNodeConfig.Member member : members) {
            if (!member.nodeId().equals(id)) {
                start(member.nodeId());
            }
        }
    }

    public Replica start(String id) throws IOException {
        return start(id, new Recorder());
    }

    public Replica start(String id, Recorder recorder) throws IOException {
        return start(config(id), recorder);
    }

    public Replica start(RaftNodeConfig config, Recorder recorder) throws IOException {
        LockStateMachine machine = new LockStateMachine(recorder, recorder);
        Replica replica = new Replica(config.nodeId(), RaftNode.start(config, machine), machine, recorder);
        running.put(config.nodeId(), replica);
        return replica;
    }

    /** Starts another node, which waits to be added. */
    public RaftNodeConfig.Member startNew(String id) throws IOException {
        return startNew(id, "127.0.0.1");
    }

    /** Does the same with another name of this machine. */
    public RaftNodeConfig.Member startNew(String id, String host) throws IOException {
        RaftNodeConfig.Member member = configureNew(id, host);
        start(id);
        awaitWaiting(id, "it waits to be added");
        return member;
    }

    /** Adds a node to the configuration of those that are started later. */
    RaftNodeConfig.Member configureNew(String id, String host) {
        RaftNodeConfig.Member member =
                new RaftNodeConfig.Member(id, host + ":" + Ports.free(), "client-of-" + id + ":7400");
        members.add(member);
        return member;
    }

    /** Waits until a running node reports that it waits for this. */
    public void awaitWaiting(String id, String what) {
        await().pollInterval(Duration.ofMillis(10))
                .atMost(PATIENCE)
                .until(
                        () -> get(id).node().waiting(),
                        waiting -> waiting.filter(it -> it.contains(what)).isPresent());
    }

    /** Deletes the data of a stopped node. */
    void wipe(String id) throws IOException {
        try (var files = Files.walk(folder.resolve(id))) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        }
    }

    public static RaftNodeConfig.Member named(String id, RaftNodeConfig.Member member) {
        return new RaftNodeConfig.Member(id, member.raftAddress(), "client-of-" + id + ":7400");
    }

    public RaftNodeConfig.Member member(String id) {
        return members.stream().filter(it -> it.nodeId().equals(id)).findFirst().orElseThrow();
    }

    public RaftNodeConfig config(String id) {
        RaftNodeConfig usual = config("test", id, members, folder.resolve(id), snapshots, tls.apply(id));
        return withLongTimeout.contains(id) ? withLongElectionTimeout(usual) : usual;
    }

    /** {@return the same configuration, but the node becomes a candidate only after about an hour without a leader} */
    static RaftNodeConfig withLongElectionTimeout(RaftNodeConfig usual) {
        return new RaftNodeConfig(
                usual.cluster(),
                usual.nodeId(),
                usual.members(),
                usual.bindAddress(),
                usual.folder(),
                usual.electionTimeoutMin(),
                Duration.ofHours(1),
                usual.diskReserveBytes(),
                usual.snapshots(),
                usual.keyspaces(),
                usual.tls(),
                usual.deadPeerTimeout(),
                usual.newCluster());
    }

    /** {@return the same configuration, but the node begins a cluster only with a mark in its folder} */
    static RaftNodeConfig needingMark(RaftNodeConfig usual) {
        return new RaftNodeConfig(
                usual.cluster(),
                usual.nodeId(),
                usual.members(),
                usual.bindAddress(),
                usual.folder(),
                usual.electionTimeoutMin(),
                usual.electionTimeoutMax(),
                usual.diskReserveBytes(),
                usual.snapshots(),
                usual.keyspaces(),
                usual.tls(),
                usual.deadPeerTimeout(),
                RaftNodeConfig.NewCluster.IF_MARKED);
    }

    public static RaftNodeConfig config(String cluster, String id, List<RaftNodeConfig.Member> members, Path folder) {
        return config(cluster, id, members, folder, SnapshotPolicy.DEFAULT, PeerTls.none());
    }

    private static RaftNodeConfig config(
            String cluster,
            String id,
            List<RaftNodeConfig.Member> members,
            Path folder,
            SnapshotPolicy snapshots,
            PeerTls tls) {
        return new RaftNodeConfig(
                cluster,
                id,
                members,
                members.stream()
                        .filter(member -> member.nodeId().equals(id))
                        .findFirst()
                        .orElseThrow()
                        .raftAddress(),
                folder,
                Duration.ofMillis(500),
                Duration.ofMillis(750),
                DiskState.DEFAULT_RESERVE_BYTES,
                snapshots,
                List.of(),
                tls,
                Duration.ofMinutes(2),
                RaftNodeConfig.NewCluster.ALWAYS);
    }

    public List<Replica> all() {
        return List.copyOf(running.values());
    }

    public Replica get(String id) {
        return all().stream().filter(it -> it.id().equals(id)).findFirst().orElseThrow();
    }

    /** Waits until the listener of a running node reports that it is the leader. */
    public Replica leader() {
        return await().pollInterval(Duration.ofMillis(10))
                .atMost(PATIENCE)
                .until(() -> all().stream().filter(it -> it.recorder().leads()).findFirst(), Optional::isPresent)
                .orElseThrow();
    }

    /** Transfers the leadership to a node, unless it leads already. */
    void lead(String id) {
        await().atMost(PATIENCE).pollDelay(Duration.ZERO).until(() -> {
            Replica leader = leader();
            return leader.id().equals(id)
                    || leader.node().transferLeadership(id, PATIENCE).isDone();
        });
        await().atMost(PATIENCE).until(() -> leader().id().equals(id));
    }

    public List<Replica> followers() {
        Replica leader = leader();
        return all().stream().filter(it -> !it.id().equals(leader.id())).toList();
    }

    /** Stops a node. */
    public void stop(Replica replica) throws IOException {
        running.remove(replica.id());
        replica.node().close();
    }

    /** Stops nodes at the same time without waiting for them. */
    CompletableFuture<Void> stopLater(List<Replica> some) {
        return CompletableFuture.allOf(some.stream()
                .map(replica -> {
                    running.remove(replica.id());
                    return CompletableFuture.runAsync(() -> close(replica), Thread::startVirtualThread);
                })
                .toArray(CompletableFuture<?>[]::new));
    }

    private static void close(Replica replica) {
        try {
            replica.node().close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    public void stopAll() {
        stopLater(all()).join();
    }

    @Override
    public void close() {
        stopAll();
    }

    /** Commits an entry. If the leader changes meanwhile, the entry is sent again. */
    public void commit(Command... commands) {
        Entry entry = entry(commands);
        try {
            await().pollInterval(Duration.ofMillis(10))
                    .atMost(PATIENCE)
                    .until(() -> leader().node().append(entry).get(PATIENCE.toMillis(), TimeUnit.MILLISECONDS));
        } catch (ConditionTimeoutException e) {
            throw new AssertionError(
                    "nothing was committed: "
                            + all().stream().map(Replicas::describe).toList(),
                    e);
        }
    }

    private static String describe(Replica replica) {
        try {
            return replica.id() + ": " + replica.node().waiting().orElse("member") + ", "
                    + replica.node().status() + ", failures " + replica.recorder().fatal;
        } catch (IOException e) {
            return replica.id() + ": " + e;
        }
    }

    /** Commits an entry of about this size that changes nothing. */
    void commitBytes(int bytes) {
        String filler = "x".repeat(240);
        Command unknownHold =
                new Command.RenewHold(new LeaseOwner.OneShot(filler), new LockName(filler), Optional.empty(), 0);
        commit(Collections.nCopies(bytes / 500, unknownHold).toArray(Command[]::new));
    }

    Entry entry(Command... commands) {
        leaseTime += 1_000_000;
        return new Entry(proposals.incrementAndGet(), leaseTime, List.of(commands));
    }

    /** {@return the bytes of an entry that changes nothing but the lease time} */
    static byte[] emptyEntry(long leaseTimeNanos) {
        return EntryCodec.encode(new Entry(leaseTimeNanos, leaseTimeNanos, List.of()));
    }

    /**
     * Waits until all running nodes are members and have the same state, and returns it.
     *
     * <p>A node that starts late is removed from a new cluster and added again. It has the state before it is a member,
     * and until then the others cannot elect a leader with its vote.
     */
    public String agreement() {
        await().pollInterval(Duration.ofMillis(10))
                .atMost(PATIENCE)
                .until(() -> all().stream().map(Replica::state).distinct().count() == 1
                        && all().stream().allMatch(Replicas::isMember)
                        && all().stream().map(Replica::appliedIndex).allMatch(index -> index > 0));
        return all().get(0).state();
    }

    private static boolean isMember(Replica replica) {
        return replica.node().waiting().isEmpty();
    }

    public static Command.Acquire acquire(String lock, String owner) {
        return new Command.Acquire(
                new LeaseOwner.OneShot(owner),
                new LockName(lock),
                new RequestIdentity.Identified(new RequestId(lock.hashCode(), owner.hashCode()), 0),
                10_000_000_000L,
                0,
                "");
    }
}
