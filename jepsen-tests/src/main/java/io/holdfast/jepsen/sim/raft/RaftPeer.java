package io.holdfast.jepsen.sim.raft;

import io.holdfast.jepsen.sim.world.SeededRandom;
import io.holdfast.jepsen.sim.world.SimulatedHost;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * One peer of a Raft group, from its start to its crash. It elects leaders, replicates the log, and sends snapshots to
 * peers that are too far behind.
 *
 * @see <a href="https://raft.github.io/raft.pdf">Ongaro and Ousterhout: In Search of an Understandable Consensus
 *     Algorithm</a>, figure 2, for the rules
 */
public final class RaftPeer {
    /** No peer. */
    public static final int NOBODY = -1;

    private enum Role {
        FOLLOWER,
        CANDIDATE,
        LEADER
    }

    private final RaftGroup group;
    private final int id;
    private final RaftTimes times;
    private final SimulatedHost host;
    private final Disk disk;
    private final SeededRandom random;
    private final Machine machine;
    private final int[] others;

    private long term;
    private int votedFor;
    private final RaftLog log;
    private long commit;

    private Role role = Role.FOLLOWER;
    private int leader = NOBODY;

    /** When it last received something from a leader or started an election, by its own clock. */
    private long heardAt;

    /** It starts an election after so long without a leader. */
    private long electionTimeout;

    private Runnable cancelTimer = () -> {};

    /** In the present election: one bit for each peer. */
    private long votes;

    // Used by a leader only.
    private final Followers followers;
    private final List<Sender> senders = new ArrayList<>();

    // The number of the latest round of heartbeats, and the rounds that have no majority yet.
    private long round;
    private final List<OpenRound> openRounds = new ArrayList<>();

    private record OpenRound(long number, Set<Integer> confirming, Runnable then) {}

    /** The requests that wait until earlier ones are written, as in a connection. */
    private final Queue<Message.Append> unread = new ArrayDeque<>();

    /** The first indexes of the requests whose entries are being written. */
    private final Set<Long> writing = new HashSet<>();

    /** Starts with the data on the disk. */
    RaftPeer(RaftGroup group, int id, SimulatedHost host, Disk disk, SeededRandom random, Machine machine) {
        this.group = group;
        this.times = group.times();
        this.id = id;
        this.host = host;
        this.disk = disk;
        this.random = random;
        this.machine = machine;
        this.others = IntStream.range(0, group.size()).filter(it -> it != id).toArray();
        this.followers = new Followers(id, group.size());
        Saved saved = disk.read();
        this.term = saved.term();
        this.votedFor = saved.votedFor();
        this.log = saved.log().copy();
        this.commit = log.base().index();
        waitForLeader();
        tick();
    }

    // ---- for the state machine

    /** {@return whether it is the leader of a term, as far as it knows} */
    public boolean leads(long inTerm) {
        return role == Role.LEADER && term == inTerm;
    }

    /** {@return the leader, as far as it knows} */
    public int leader() {
        return leader;
    }

    /** {@return the index up to which the log is committed, as far as it knows} */
    public long commitIndex() {
        return commit;
    }

    /** {@return a committed entry that the snapshot does not contain} */
    public LogEntry entry(long index) {
        return log.get(index);
    }

    /**
     * Appends an entry if it is the leader.
     *
     * @return its index; 0 if it was not appended
     */
    public long append(byte[] data) {
        if (role != Role.LEADER) {
            return 0;
        }
        LogEntry entry = new LogEntry(term, log.lastIndex() + 1, data, host.trueNow());
        log.add(entry);
        save(() -> {
            if (leads(entry.term())) {
                followers.has(id, entry.index());
                advance();
            }
        });
        for (int other : others) {
            sendTo(other);
        }
        return entry.index();
    }

    /** Runs an action when a majority has answered that it is still the leader. */
    public void confirmLeadership(Runnable then) {
        openRounds.add(new OpenRound(++round, new HashSet<>(), then));
        askForConfirmation();
        count(new Message.Confirmed(term, id, term, round));
    }

    /** {@return the shortest round trip to a majority, in ns} */
    public long roundTripNanos() {
        return others.length == 0 ? 0 : group.roundTripNanos();
    }

    private void askForConfirmation() {
        for (int other : others) {
            group.send(id, other, new Message.Confirm(term, id, round));
        }
    }

    private void count(Message.Confirmed answer) {
        for (OpenRound open : List.copyOf(openRounds)) {
            if (leads(answer.askedTerm()) && open.number <= answer.round()) {
                open.confirming.add(answer.from());
                if (2 * open.confirming.size() > others.length + 1 && openRounds.remove(open)) {
                    open.then.run();
                }
            }
        }
    }

    /** Replaces entries by a snapshot that contains them. */
    public void compact(Snapshot snapshot) {
        log.replaceBy(snapshot);
        save(() -> {});
    }

    /** If it is the leader, asks the follower with the longest log to take over. */
    public void transferLeadership() {
        if (role == Role.LEADER && others.length > 0) {
            group.send(id, followers.mostAdvanced(), new Message.TakeOver(term, id));
        }
    }

    // ---- time

    /** Sends heartbeats as a leader, and starts an election if there has been no leader for too long. */
    private void tick() {
        if (role == Role.LEADER) {
            if (times.stepsDown() && !hearsMajority()) {
                follow(term, NOBODY);
            } else {
                for (int other : others) {
                    group.send(id, other, senders.get(other).heartbeat(term, id, log, commit));
                    senders.get(other).tick();
                    sendTo(other);
                }
                if (!openRounds.isEmpty()) {
                    askForConfirmation();
                }
            }
            tickAfter(times.heartbeatNanos());
            return;
        }
        long left = heardAt + electionTimeout - host.nanoTime();
        if (left <= 0) {
            if (times.hasPreVote()) {
                role = Role.FOLLOWER;
                requestVotes(true);
            } else {
                startElection();
            }
            left = electionTimeout;
        }
        tickAfter(left);
    }

    private void tickAfter(long nanos) {
        cancelTimer.run();
        cancelTimer = host.after(nanos, this::tick);
    }

    private void waitForLeader() {
        heardAt = host.nanoTime();
        electionTimeout = random.between(times.electionMinNanos(), times.electionMaxNanos());
    }

    private boolean hearsMajority() {
        return followers.haveAnsweredSince(host.nanoTime() - times.electionMaxNanos());
    }

    // ---- elections

    private void startElection() {
        term++;
        votedFor = id;
        role = Role.CANDIDATE;
        requestVotes(false);
    }

    private void requestVotes(boolean isPreVote) {
        waitForLeader();
        leader = NOBODY;
        votes = 0;
        Message.RequestVote ask =
                new Message.RequestVote(isPreVote ? term + 1 : term, id, log.lastIndex(), log.lastTerm(), isPreVote);
        Runnable send = () -> {
            for (int other : others) {
                group.send(id, other, ask);
            }
            count(new Message.Vote(term, id, ask.term(), isPreVote, true));
        };
        if (isPreVote) {
            send.run();
        } else {
            save(send);
        }
    }

    private void answer(Message.RequestVote ask) {
        boolean isUpToDate = ask.lastTerm() > log.lastTerm()
                || (ask.lastTerm() == log.lastTerm() && ask.lastIndex() >= log.lastIndex());
        if (ask.isPreVote()) {
            boolean isGiven = ask.term() > term && isUpToDate && !hasLeader();
            group.send(id, ask.from(), new Message.Vote(term, id, ask.term(), true, isGiven));
            return;
        }
        learn(ask.term());
        boolean isGiven = ask.term() == term
                && isUpToDate
                && (votedFor == NOBODY || votedFor == ask.from())
                && role != Role.LEADER;
        if (isGiven) {
            votedFor = ask.from();
            waitForLeader();
        }
        // If a crash could make it forget the vote, it could vote twice.
        save(() -> group.send(id, ask.from(), new Message.Vote(term, id, ask.term(), false, isGiven)));
    }

    private boolean hasLeader() {
        return role == Role.LEADER
                ? hearsMajority()
                : leader != NOBODY && host.nanoTime() - heardAt < times.electionMinNanos();
    }

    private void count(Message.Vote vote) {
        boolean isOfThisElection = vote.isPreVote()
                ? role == Role.FOLLOWER && vote.askedTerm() == term + 1 && leader == NOBODY
                : role == Role.CANDIDATE && vote.askedTerm() == term;
        if (!vote.isGiven() || !isOfThisElection) {
            return;
        }
        votes |= 1L << vote.from();
        if (2 * Long.bitCount(votes) <= others.length + 1) {
            return;
        }
        if (vote.isPreVote()) {
            startElection();
        } else {
            lead();
        }
    }

    private void lead() {
        role = Role.LEADER;
        leader = id;
        followers.begin(log.lastIndex(), host.nanoTime());
        senders.clear();
        for (int peer = 0; peer <= others.length; peer++) {
            senders.add(new Sender(peer, followers));
        }
        machine.elected(term);
        // It may commit earlier entries only together with one of its own term.
        append(new byte[0]);
        tickAfter(times.heartbeatNanos());
    }

    private void learn(long newerTerm) {
        if (newerTerm > term) {
            follow(newerTerm, NOBODY);
        }
    }

    private void follow(long inTerm, int newLeader) {
        boolean isDeposed = role == Role.LEADER;
        if (inTerm > term) {
            term = inTerm;
            votedFor = NOBODY;
        }
        role = Role.FOLLOWER;
        leader = newLeader;
        if (isDeposed) {
            openRounds.clear();
            waitForLeader();
            machine.deposed();
        }
    }

    // ---- replication

    private void sendTo(int other) {
        Message next = senders.get(other).next(term, id, log, commit);
        if (next != null) {
            group.send(id, other, next);
        }
    }

    private void take(Message.Append append) {
        if (append.term() < term) {
            group.send(id, append.from(), new Message.Appended(term, id, false, 0, append.number()));
            return;
        }
        hear(append);
        boolean isHeartbeat = append.entries().isEmpty();
        if (!isHeartbeat && mustWait()) {
            unread.add(append);
            return;
        }
        if (!log.has(append.previousIndex(), append.previousTerm())) {
            long mayMatch = Math.min(append.previousIndex() - 1, log.lastIndex());
            group.send(id, append.from(), new Message.Appended(term, id, false, mayMatch, append.number()));
            return;
        }
        if (isHeartbeat) {
            commitUpTo(Math.min(append.commit(), append.previousIndex()));
            confirm(append);
        } else {
            store(append);
        }
    }

    /** A follower writes the entries of one request at a time, like {@code ReplicationGate} in the product. */
    private boolean mustWait() {
        return !writing.isEmpty();
    }

    private void store(Message.Append append) {
        long first = append.previousIndex() + 1;
        if (!writing.add(first)) {
            // Ratis 3.3.1 recognizes a repeated request by its first index alone.
            disk.afterAll(() -> confirm(append));
            return;
        }
        Runnable written = () -> {
            writing.remove(first);
            confirm(append);
            while (!mustWait() && !unread.isEmpty()) {
                take(unread.remove());
            }
        };
        if (log.merge(append.entries())) {
            save(written);
        } else {
            disk.afterAll(written);
        }
        commitUpTo(Math.min(
                append.commit(), append.previousIndex() + append.entries().size()));
    }

    private void take(Message.Install install) {
        if (install.term() < term) {
            group.send(id, install.from(), new Message.Installed(term, id, false, install.number()));
            return;
        }
        hear(install);
        Snapshot snapshot = install.snapshot();
        if (snapshot.index() > commit
                && snapshot.index() <= log.lastIndex()
                && log.termOf(snapshot.index()) == snapshot.term()) {
            commitUpTo(snapshot.index()); // as ReplicationGate does
        }
        boolean isNeeded = snapshot.index() > commit;
        Runnable stored = () -> {
            if (install.term() == term) {
                group.send(id, install.from(), new Message.Installed(term, id, isNeeded, install.number()));
            }
        };
        if (isNeeded) {
            log.replaceBy(snapshot);
            commit = snapshot.index();
            machine.install(snapshot);
            save(stored);
        } else {
            disk.afterAll(stored);
        }
    }

    private void hear(Message ofLeader) {
        follow(ofLeader.term(), ofLeader.from());
        waitForLeader();
    }

    /**
     * Tells the leader that its entries are on the disk, unless there is a later leader, whose entries may have
     * replaced them.
     */
    private void confirm(Message.Append append) {
        if (append.term() == term) {
            group.send(id, append.from(), new Message.Appended(term, id, true, 0, append.number()));
        }
    }

    /** Handles a reply, and sends the next request to the follower. */
    private void note(Message reply, Consumer<Sender> taking) {
        if (!leads(reply.term())) {
            return;
        }
        followers.heard(reply.from(), host.nanoTime());
        taking.accept(senders.get(reply.from()));
        advance();
        sendTo(reply.from());
    }

    /** Commits the entries that a majority has on disk, if they are from this term (section 5.4.2). */
    private void advance() {
        long index = followers.onMajority();
        if (index > commit && log.termOf(index) == term) {
            commitUpTo(index);
        }
    }

    private void commitUpTo(long index) {
        if (index > commit) {
            commit = index;
            machine.committed();
        }
    }

    private void save(Runnable then) {
        disk.write(new Saved(term, votedFor, log.copy()), then);
    }

    /** Handles a message. */
    void receive(Message message) {
        if (!(message instanceof Message.RequestVote)) {
            learn(message.term());
        }
        switch (message) {
            case Message.RequestVote ask -> answer(ask);
            case Message.Vote vote -> count(vote);
            case Message.Append append -> take(append);
            case Message.Install install -> take(install);
            case Message.Appended appended -> note(appended, sender -> sender.take(appended));
            case Message.Installed installed -> note(installed, sender -> sender.take(installed));
            case Message.Confirm ask ->
                group.send(id, ask.from(), new Message.Confirmed(term, id, ask.term(), ask.round()));
            case Message.Confirmed answer -> count(answer);
            case Message.TakeOver order -> {
                if (order.term() == term && role == Role.FOLLOWER) {
                    startElection();
                }
            }
        }
    }
}
