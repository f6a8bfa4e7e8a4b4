package io.holdfast.server.leadership;

import io.holdfast.server.health.Trouble;
import io.holdfast.server.health.Trouble.Kind;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.function.BooleanSupplier;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides on the leader whether a follower could serve the cluster in its place. Each transfer asks it. Thread safe.
 *
 * <p>The follower must answer at its client port, be ready, and have applied the log. It must reach the Raft ports of
 * the members that the leader reaches, and those of them that serve clients must reach its client port.
 */
public final class Successors {
    private static final Logger LOG = LoggerFactory.getLogger(Successors.class);

    /**
     * A follower must apply within this time what the leader had applied before. As the leader, it would pause so long.
     */
    static final Duration MAX_APPLY_LAG = Duration.ofSeconds(1);

    private static final Duration POLL = Duration.ofMillis(10);

    /** The questions to other members. No method blocks, and each result ends within a few seconds. */
    public interface Questions {
        /** {@return the state of a member; fails with the cause if it does not answer at its client port} */
        CompletionStage<MemberState> stateOf(String nodeId);

        /** {@return a clause for each of these members whose Raft port a member cannot reach} */
        CompletionStage<List<String>> tryRaftPorts(String nodeId, Set<String> members);

        /** {@return a clause if a member serves clients, and cannot reach the client port of another one} */
        CompletionStage<List<String>> tryClientPort(String nodeId, String member);
    }

    private final String leaderId;
    private final LongSupplier appliedIndex;
    private final BooleanSupplier isServing;
    private final IntSupplier memberCount;
    private final Questions questions;
    private final LongSupplier nanoTime;

    /**
     * Creates it for one node.
     *
     * @param leaderId the id of this node
     * @param appliedIndex returns the log index of its lock table
     * @param isServing tells whether it is ready
     * @param memberCount returns the number of members of the cluster
     */
    public Successors(
            String leaderId,
            LongSupplier appliedIndex,
            BooleanSupplier isServing,
            IntSupplier memberCount,
            Questions questions,
            LongSupplier nanoTime) {
        this.leaderId = leaderId;
        this.appliedIndex = appliedIndex;
        this.isServing = isServing;
        this.memberCount = memberCount;
        this.questions = questions;
        this.nanoTime = nanoTime;
    }

    /**
     * Examines a follower. This takes a few round trips, or seconds if a port does not answer.
     *
     * @param otherFollowers the other followers that answer the leader
     * @return why it cannot lead now, as a clause; empty if it can
     */
    public Optional<String> objection(String nodeId, Set<String> otherFollowers) throws InterruptedException {
        long goal = appliedIndex.getAsLong();
        long beganNanos = nanoTime.getAsLong();
        // All questions leave at once, because a leader that stops has time for only a few round trips.
        Set<String> reached = new TreeSet<>(otherFollowers);
        if (mustReachLeader(otherFollowers)) {
            reached.add(leaderId);
        }
        CompletionStage<List<String>> ofTarget = questions.tryRaftPorts(nodeId, reached);
        List<CompletionStage<List<String>>> ofOthers = otherFollowers.stream()
                .sorted()
                .map(other -> questions.tryClientPort(other, nodeId))
                .toList();
        MemberState state;
        try {
            state = await(questions.stateOf(nodeId));
            if (!state.isServing() && !isUnreadyBecauseOfLeader(state, otherFollowers)) {
                return Optional.of(nodeId + " is not ready"
                        + state.troubles().stream()
                                .findFirst()
                                .map(it -> ": " + it.message())
                                .orElse(""));
            }
            while (state.appliedIndex() < goal) {
                if (nanoTime.getAsLong() - beganNanos > MAX_APPLY_LAG.toNanos()) {
                    return Optional.of(nodeId + " has applied only log index " + state.appliedIndex() + " of " + goal);
                }
                Thread.sleep(POLL);
                state = await(questions.stateOf(nodeId));
            }
        } catch (ExecutionException e) {
            return Optional.of(
                    "the leader " + leaderId + " gets no answer at the client port of " + nodeId + ": " + cause(e));
        }
        return unreachablePorts(nodeId, ofTarget, ofOthers);
    }

    /**
     * A leader that is not ready, for example because its certificate has expired, has no clients to lose. Its own
     * fault must not keep the leadership with it, so it counts only if the next leader needs its vote.
     */
    private boolean mustReachLeader(Set<String> otherFollowers) {
        boolean areFollowersMajority = otherFollowers.size() + 1 > memberCount.getAsInt() / 2;
        return isServing.getAsBoolean() || !areFollowersMajority;
    }

    /** If no follower gets its requests to the leader, a transfer is the remedy, so it must stay possible. */
    private boolean isUnreadyBecauseOfLeader(MemberState state, Set<String> otherFollowers)
            throws InterruptedException {
        List<Kind> kinds = state.troubles().stream().map(Trouble::kind).toList();
        if (!(kinds.contains(Kind.REQUESTS_FAIL) || kinds.contains(Kind.OUT_OF_TOUCH))
                || kinds.contains(Kind.PORT_STALLED)
                || state.hasExpiredCertificate()) {
            return false;
        }
        return answers(otherFollowers.stream().map(questions::stateOf).toList()).stream()
                .noneMatch(MemberState::isServing);
    }

    private static Optional<String> unreachablePorts(
            String nodeId, CompletionStage<List<String>> ofTarget, List<CompletionStage<List<String>>> ofOthers)
            throws InterruptedException {
        List<String> failures = new ArrayList<>();
        try {
            failures.addAll(await(ofTarget));
        } catch (ExecutionException e) {
            failures.add(nodeId + " has not said which members it reaches: " + cause(e));
        }
        if (failures.isEmpty()) {
            answers(ofOthers).forEach(failures::addAll);
        }
        return failures.isEmpty() ? Optional.empty() : Optional.of(String.join(", and ", failures));
    }

    /** {@return the answers that arrive} A further member that is silent is no objection. */
    private static <T> List<T> answers(List<CompletionStage<T>> asked) throws InterruptedException {
        List<T> answers = new ArrayList<>();
        for (CompletionStage<T> question : asked) {
            try {
                answers.add(await(question));
            } catch (ExecutionException e) {
                LOG.debug("A further member has not answered", e);
            }
        }
        return answers;
    }

    private static <T> T await(CompletionStage<T> answer) throws ExecutionException, InterruptedException {
        return answer.toCompletableFuture().get();
    }

    private static String cause(ExecutionException failure) {
        return String.valueOf((failure.getCause() == null ? failure : failure.getCause()).getMessage());
    }
}
