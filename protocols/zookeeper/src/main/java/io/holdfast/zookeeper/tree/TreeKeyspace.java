package io.holdfast.zookeeper.tree;

import io.holdfast.core.command.Outcome;
import io.holdfast.core.history.Digest;
import io.holdfast.core.keyspace.Budget;
import io.holdfast.core.keyspace.HostedKeyspace;
import io.holdfast.core.keyspace.KeyspaceLocks;
import io.holdfast.core.keyspace.KeyspaceType;
import io.holdfast.core.keyspace.LockChange;
import io.holdfast.core.keyspace.OverBudgetException;
import io.holdfast.core.model.Bounds;
import io.holdfast.core.model.Bytes;
import io.holdfast.core.model.FeatureLevel;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.ReplayLevels;
import io.holdfast.zookeeper.protocol.JuteReader;
import io.holdfast.zookeeper.protocol.KeeperError;
import io.holdfast.zookeeper.protocol.KeeperRequest;
import io.holdfast.zookeeper.protocol.ZnodeEvent;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The nodes and sessions of ZooKeeper clients as part of the replicated state. */
public final class TreeKeyspace implements HostedKeyspace {
    static final String ID = "zookeeper";

    // The prefixes of the ids of snapshot records.
    private static final String NODE = "n";
    private static final String SESSION = "s";

    /** One log entry ends no further session or container after it has removed this many sessions and nodes. */
    static final int EXPIRY_BATCH = 4_096;

    private static final int WORK_PER_STEP = 20;
    private static final int MAX_BYTES_FROM_HOLDER = 8 << 10;

    /** After a reconnect, a client sends its credentials and its watches before it can release a lock. */
    private static final int COMMANDS_TO_RESUME = 2;

    /** Creates the keyspace in a lock table. */
    public static final KeyspaceType TYPE = new KeyspaceType() {
        @Override
        public String id() {
            return ID;
        }

        @Override
        public int featureLevel() {
            return ReplayLevels.ZOOKEEPER;
        }

        @Override
        public Loader loader(KeyspaceLocks locks) {
            TreeKeyspace keyspace = new TreeKeyspace(locks);
            return Loader.of(keyspace::load, () -> keyspace);
        }
    };

    private final KeyspaceLocks locks;
    private final ZnodeTree tree;
    private final TreeSessions sessions;

    /** The messages about changes that no command of this keyspace has made. */
    private final List<Bytes> messages = new ArrayList<>();

    private TreeKeyspace(KeyspaceLocks locks) {
        this.locks = locks;
        this.tree = new ZnodeTree(locks::countBytes);
        this.sessions = new TreeSessions(locks);
    }

    /** {@return the events in a message of this keyspace} A changed list of children has no event of its own. */
    public static List<ZnodeEvent> decodeMessage(Bytes message) {
        return new JuteReader(message.latin1()).readList(in -> new ZnodeEvent(in.readByte(), in.readString()));
    }

    @Override
    public Outcome.KeyspaceReply execute(long leaseTimeNanos, Bytes encoded, Budget budget) {
        TreeCommand command;
        try {
            budget.chargeScan(4L * encoded.length());
            command = TreeCommand.decode(encoded);
            if (command instanceof TreeCommand.Steps it) {
                budget.chargeWork((long) WORK_PER_STEP * it.steps().size());
            }
        } catch (RuntimeException e) {
            return new Outcome.KeyspaceReply(TreeReply.REFUSED.encode()); // no port sends such a command
        }
        return switch (command) {
            case TreeCommand.Steps it -> {
                List<SessionStep.Result> results = new ArrayList<>();
                it.steps().forEach(step -> results.add(sessions.execute(step, leaseTimeNanos)));
                yield new Outcome.KeyspaceReply(
                        TreeReply.of(locks.lastToken(), results).encode());
            }
            case TreeCommand.OfSession it -> {
                TreeSession session = sessions.live(it.session(), leaseTimeNanos);
                // The id and password of a session do not suffice to use the locks of another principal.
                if (session != null
                        && !session.caller.isEmpty()
                        && !session.caller.equals(it.access().caller())) {
                    yield new Outcome.KeyspaceReply(TreeReply.OTHER_CALLER.encode());
                }
                yield session != null && sessions.accept(session, it, leaseTimeNanos)
                        ? execute(session, it, new TreeUpdate(tree, locks, leaseTimeNanos), budget)
                        : new Outcome.KeyspaceReply(TreeReply.REFUSED.encode());
            }
        };
    }

    private Outcome.KeyspaceReply execute(
            TreeSession session, TreeCommand.OfSession command, TreeUpdate update, Budget budget) {
        PathAccess access = command.access();
        String body = "";
        int error = KeeperError.OK;
        int errorOfPart = KeeperError.OK;
        Optional<RuntimeException> bug = Optional.empty();
        try {
            switch (KeeperRequest.read(new JuteReader(command.request()))) {
                case KeeperRequest.Read it ->
                    body = new TreeReads(tree, session.id, access, budget, locks.featureLevel()).answer(it);
                case KeeperRequest.Write it ->
                    body = new TreeWrites(tree, sessions, locks, update, session, access, budget).single(it);
                case KeeperRequest.Multi it -> {
                    TreeWrites writes = new TreeWrites(tree, sessions, locks, update, session, access, budget);
                    body = writes.multi(it.parts());
                    errorOfPart = writes.failureOfMulti();
                }
                case KeeperRequest.CloseSession it -> {
                    budget.chargeWork((long) TreeWrites.WORK_PER_NODE
                            * tree.ephemerals(session.id).size());
                    LockClaims claims = new LockClaims(tree, update, locks.queues());
                    end(session, claims, session.connection);
                    claims.commit(false);
                }
                case KeeperRequest.Ping it -> {}
                default -> error = KeeperError.UNIMPLEMENTED;
            }
        } catch (RuntimeException e) {
            // Also a bug, which happens on every node and must not stop all of them at this log entry.
            update.rollBack();
            error = e instanceof KeeperFailure it ? it.error() : KeeperError.SYSTEM_ERROR;
            bug = Optional.of(e).filter(it -> !(it instanceof KeeperFailure || it instanceof OverBudgetException));
        }
        int cause = error == KeeperError.OK ? errorOfPart : error;
        sessions.replied(session, locks.lastToken());
        return new Outcome.KeyspaceReply(
                new TreeReply(TreeReply.Status.EXECUTED, session.zxid, error, cause == KeeperError.NO_AUTH, body)
                        .encode(),
                update.messages(),
                cause == KeeperError.SYSTEM_ERROR && bug.isEmpty(),
                bug);
    }

    /** Answers a read of the connection and the caller that have sent the last command of their session. */
    @Override
    public Bytes query(long leaseTimeNanos, Bytes encoded, Budget budget) {
        TreeCommand.OfSession command = (TreeCommand.OfSession) TreeCommand.decode(encoded);
        TreeSession session = sessions.live(command.session(), leaseTimeNanos);
        if (session == null
                || session.connection != command.connection()
                || !session.caller.equals(command.access().caller())) {
            return TreeReply.REFUSED.encode();
        }
        String body = "";
        int error = KeeperError.OK;
        try {
            body = new TreeReads(tree, session.id, command.access(), budget, FeatureLevel.NEWEST)
                    .answer((KeeperRequest.Read) KeeperRequest.read(new JuteReader(command.request())));
        } catch (KeeperFailure e) {
            error = e.error();
        } catch (OverBudgetException e) {
            error = KeeperError.SYSTEM_ERROR;
        }
        return new TreeReply(TreeReply.Status.EXECUTED, locks.lastToken(), error, error == KeeperError.NO_AUTH, body)
                .encode();
    }

    private void end(TreeSession session, LockClaims claims, long closedBy) {
        for (String path : List.copyOf(tree.ephemerals(session.id))) {
            claims.delete(tree.existing(path));
        }
        sessions.remove(session, closedBy);
    }

    @Override
    public boolean isFromHolder(Bytes command) {
        try {
            // A large command is not decoded. A batch of session steps contains the renewals of many clients.
            if (command.length() > MAX_BYTES_FROM_HOLDER) {
                return command.latin1().charAt(0) == TreeCommand.STEPS;
            }
            return switch (TreeCommand.decode(command)) {
                case TreeCommand.Steps it ->
                    it.steps().stream()
                            .anyMatch(step -> !(step instanceof SessionStep.Handshake handshake)
                                    || sessions.get(handshake.session()) != null);
                case TreeCommand.OfSession it ->
                    switch (KeeperRequest.read(new JuteReader(it.request()))) {
                        case KeeperRequest.Delete delete ->
                            tree.ephemerals(it.session()).contains(delete.path());
                        case KeeperRequest.CloseSession close -> true;
                        case KeeperRequest.Ping ping ->
                            it.number() < COMMANDS_TO_RESUME
                                    && !tree.ephemerals(it.session()).isEmpty();
                        default -> false;
                    };
            };
        } catch (IllegalArgumentException e) {
            return false; // execute refuses it
        }
    }

    private long nextSessionDeadline() {
        return sessions.firstDue().map(it -> it.deadlineNanos).orElse(KeyspaceLocks.NO_DEADLINE);
    }

    private long nextContainerDeadline() {
        return tree.firstEmptyContainer()
                .map(it -> it.children().deleteAtNanos())
                .orElse(KeyspaceLocks.NO_DEADLINE);
    }

    @Override
    public OptionalLong nextDeadlineNanos() {
        long next = Math.min(nextSessionDeadline(), nextContainerDeadline());
        return next == KeyspaceLocks.NO_DEADLINE ? OptionalLong.empty() : OptionalLong.of(next);
    }

    /** Ends sessions before containers, because a session holds locks for which other clients wait. */
    @Override
    public void expireDue(long leaseTimeNanos) {
        if (Math.min(nextSessionDeadline(), nextContainerDeadline()) > leaseTimeNanos) {
            return;
        }
        TreeUpdate update = new TreeUpdate(tree, locks, leaseTimeNanos);
        LockClaims claims = new LockClaims(tree, update, locks.queues());
        // A long path counts as several nodes, so that the message stays small.
        long work = 0;
        while (work < EXPIRY_BATCH && nextSessionDeadline() <= leaseTimeNanos) {
            TreeSession session = sessions.firstDue().orElseThrow();
            work += 1 + tree.ephemerals(session.id).size() + tree.ephemeralPathBytes(session.id) / 512;
            end(session, claims, 0);
        }
        while (work < EXPIRY_BATCH && nextContainerDeadline() <= leaseTimeNanos) {
            Znode container = tree.firstEmptyContainer().orElseThrow();
            work += 1 + container.path().length() / 512;
            update.remove(container);
        }
        claims.commit(true);
        messages.addAll(update.messages());
    }

    @Override
    public void onLockChange(long leaseTimeNanos, LockChange change) {
        // These three arrive for the locks of all clients.
        boolean isForGates = change instanceof LockChange.Freed || change instanceof LockChange.LeaderChanged;
        if (change instanceof LockChange.UsedByOther || (isForGates && tree.gateCount() == 0)) {
            return;
        }
        TreeUpdate update = new TreeUpdate(tree, locks, leaseTimeNanos);
        new LockClaims(tree, update, locks.queues()).follow(change);
        messages.addAll(update.messages());
    }

    @Override
    public void onLevelRaised(int from, int to) {
        if (from < ReplayLevels.HIDDEN_OWNERS && to >= ReplayLevels.HIDDEN_OWNERS) {
            TreeUpdate update = new TreeUpdate(tree, locks, 0); // the lease time matters only for empty containers
            new GateData(tree, update, locks.queues()).hideOwners();
            messages.addAll(update.messages());
        }
    }

    @Override
    public List<Bytes> takeMessages() {
        sessions.takeMessage(messages::add);
        if (messages.isEmpty()) {
            return List.of();
        }
        List<Bytes> taken = List.copyOf(messages);
        messages.clear();
        return taken;
    }

    @Override
    public Optional<RequestLease> leaseOf(LockName name, LeaseOwner.OneShot owner) {
        return sessionOf(owner).map(session -> new RequestLease(session.timeoutNanos(), session.deadlineNanos));
    }

    private Optional<TreeSession> sessionOf(LeaseOwner.OneShot owner) {
        return tree.claimedBy(owner).stream()
                .flatMap(node -> Stream.ofNullable(sessions.get(node.session())))
                .findFirst();
    }

    @Override
    public Collection<String> keysOfSession(LockName name, LeaseOwner.OneShot owner) {
        return sessionOf(owner).map(it -> tree.ephemerals(it.id)).orElseGet(Collections::emptyNavigableSet);
    }

    @Override
    public void revokeSession(LockName name, LeaseOwner.OneShot owner, long deadlineNanos) {
        sessionOf(owner).ifPresent(session -> sessions.revoke(session, deadlineNanos));
    }

    @Override
    public boolean blocksThread(LockName name, LeaseOwner.OneShot owner) {
        return tree.claimedBy(owner).stream().anyMatch(NodeRecipes::blocksThread);
    }

    @Override
    public Optional<LockName> lockSpelled(LockName text) {
        if (!text.value().startsWith("/")) {
            return Optional.empty();
        }
        String path = Bytes.encodeUtf8(text.value());
        return tree.get(path) == null ? Optional.empty() : LockNodeNames.lockAt(path);
    }

    @Override
    public Optional<String> unknownRecipe(LockName name) {
        return NodeRecipes.unknownUse(tree, name);
    }

    /** The data of a node whose ACL hides it is no value, because all who can read the lock would see that. */
    @Override
    public Bytes valueOf(LockName name, LeaseOwner.OneShot owner) {
        return new Bytes(tree.claimedBy(owner).stream()
                .filter(node -> node.kind() != Znode.Kind.GATE)
                .min(Comparator.comparingLong(Znode::czxid))
                .filter(node -> node.creator().isEmpty())
                // The lock table ignores larger data, and copying it would make each grant expensive.
                .filter(node -> node.content().length() <= Bounds.MAX_VALUE_BYTES)
                .map(node -> node.content().data())
                .orElse(""));
    }

    /**
     * {@return whether a session can be waiting for the deletion of a node} Nothing shows who waits for a plain
     * ephemeral node, so only its owner does not. Those who wait for a gate have a node beside it.
     */
    public boolean contendsWith(long session, String path) {
        Znode node = tree.get(path);
        if (node == null || node.kind() != Znode.Kind.GATE) {
            return node == null || node.session() != session;
        }
        String start = path.substring(0, path.lastIndexOf('/') + 1);
        String next = tree.ephemerals(session).ceiling(start);
        return next != null && next.startsWith(start);
    }

    /**
     * The zxids at which a node has last changed.
     *
     * @param data its data, or its creation
     * @param children the list of its children
     */
    public record ChangeZxids(long data, long children) {}

    /**
     * {@return when a node has last changed for the watches of a session; empty if it does not exist} A contender does
     * not learn of {@link ZnodeEvent#CHANGED_BY_STORE} here either.
     */
    public Optional<ChangeZxids> changeZxids(long session, String path) {
        return Optional.ofNullable(tree.get(path)).map(it -> {
            boolean isByStore = (it.kind() == Znode.Kind.GATE && it.claim() != null)
                    || LockClaims.REVOKE.equals(it.content().data());
            boolean isHidden = isByStore && contendsWith(session, path);
            return new ChangeZxids(
                    isHidden ? it.czxid() : it.content().zxid(), it.children().zxid());
        });
    }

    /** The figures that ZooKeeper's monitoring commands show. */
    public record Figures(long zxid, int nodes, int sessions, int gates, long bytes) {}

    /** {@return the current figures} */
    public Figures figures() {
        return new Figures(locks.lastToken(), tree.size(), sessions.size(), tree.gateCount(), bytes());
    }

    @Override
    public long bytes() {
        return tree.bytes() + sessions.bytes();
    }

    @Override
    public int changeCount() {
        return tree.changeCount() + sessions.changeCount();
    }

    @Override
    public long deletedBytes() {
        return tree.deletedBytes();
    }

    @Override
    public SortedMap<String, Optional<String>> takeChanges() {
        SortedMap<String, Optional<String>> changes = new TreeMap<>();
        tree.takeChanges((key, content) -> changes.put(NODE + key, content));
        sessions.takeChanges((key, content) -> changes.put(SESSION + key, content));
        return changes;
    }

    @Override
    public Iterable<Map.Entry<String, String>> records() {
        return () -> Stream.concat(withPrefix(NODE, tree.records()), withPrefix(SESSION, sessions.records()))
                .iterator();
    }

    private static Stream<Map.Entry<String, String>> withPrefix(
            String prefix, Stream<Map.Entry<String, String>> records) {
        return records.map(it -> Map.entry(prefix + it.getKey(), it.getValue()));
    }

    private void load(String id, String content) {
        if (id.startsWith(NODE)) {
            tree.load(id.substring(NODE.length()), content);
        } else if (id.startsWith(SESSION)) {
            sessions.load(id.substring(SESSION.length()), content);
        } else {
            throw new IllegalArgumentException("a record of the ZooKeeper keyspace is neither a node nor a session");
        }
    }

    @Override
    public long digest() {
        Digest digest = new Digest();
        boolean isEmpty = true;
        for (Map.Entry<String, String> record : records()) {
            digest.add(record.getKey()).add(record.getValue());
            isEmpty = false;
        }
        return isEmpty ? 0 : digest.value();
    }
}
