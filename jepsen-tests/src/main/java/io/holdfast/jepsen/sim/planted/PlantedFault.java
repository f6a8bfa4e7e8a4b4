package io.holdfast.jepsen.sim.planted;

import java.util.List;
import java.util.Locale;
import java.util.function.BiFunction;

/**
 * Errors of other lock stores, or errors that this one could have. The product does not contain them: each is added to
 * its byte code in a class loader of its own.
 */
public enum PlantedFault {
    ACKNOWLEDGES_BEFORE_COMMIT(
            "the leader answers as soon as its own disk has an entry",
            new Break("io.holdfast.jepsen.sim.raft.Followers", "onMajority", Advices.OwnDiskIsEnough.class)),
    CONFIRMS_BEFORE_FLUSH(
            "a node confirms an entry or a vote before it is on its disk",
            new Break("io.holdfast.jepsen.sim.raft.Disk", "write", Advices.DoesNotWait.class)),
    EXPIRES_BY_ITS_OWN_CLOCK(
            "each node ends leases by its own clock",
            new Break("io.holdfast.jepsen.sim.node.Server", "position", Advices.OwnClock.class)),
    COUNTS_TOKENS_IN_MEMORY(
            "tokens are counted in the memory of each node",
            new Break("io.holdfast.core.LockTable", "apply", Advices.NotesTable.class),
            new Break("io.holdfast.core.model.FencingToken", "next", Advices.CountedInMemory.class)),
    RELEASES_FOR_ANYBODY(
            "a release ends the hold of any owner",
            new Break("io.holdfast.core.LockTable", "run", Advices.ReleaseOfAnybody.class)),
    FORGETS_RENEWALS_WITH_ITS_LEADER(
            "only the leader applies renewals",
            new Break("io.holdfast.jepsen.sim.node.Server", "apply", Advices.NotesLeader.class),
            new Break("io.holdfast.core.LockTable", "run", Advices.LeaderRenews.class)),
    AGES_LEASES_WITH_ITS_LEADER(
            "under a new leader leases are five seconds older than before",
            new Break("io.holdfast.server.proposer.LeaseClock", "stamp", Advices.FiveSecondsAhead.class)),
    SNAPSHOT_FORGETS_LAST_TOKEN(
            "tokens do not follow the log index, and a snapshot does not contain the last one",
            new Break("io.holdfast.core.model.FencingToken", "next", Advices.OneMore.class),
            new Break("io.holdfast.core.LockTable", "restore", Advices.WithoutLastToken.class)),
    SNAPSHOT_FORGETS_REQUESTS(
            "a snapshot does not contain the finished requests",
            new Break("io.holdfast.core.LockTable", "restore", Advices.WithoutFinished.class)),
    FORGETS_REQUESTS(
            "a finished request is executed again when it arrives again",
            new Break("io.holdfast.core.history.ExpiringIdMap", "find", Advices.FindsNothing.class)),
    FORGETS_UNDATED_REQUESTS(
            "a store without room forgets a request that has no issue time, and executes its retry",
            new Break("io.holdfast.core.RequestHistory", "refusalOfUndated", Advices.FindsNothing.class)),
    TRUSTS_IDS(
            "an id that returns with another mode gets the answer of the first request",
            new Break("io.holdfast.core.RequestHistory", "isIdInUse", Advices.ReturnsFalse.class)),
    READS_WITHOUT_BARRIER(
            "a node that believes to be the leader answers reads from its own state",
            new Break("io.holdfast.jepsen.sim.node.SimulatedNode", "isServing", Advices.TrustsItself.class),
            new Break("io.holdfast.server.proposer.Proposer", "read", Advices.ReadsAtOnce.class)),
    QUEUES_RENEWALS_WITH_OTHERS(
            "a renewal waits in the same queue as all other commands",
            new Break("io.holdfast.server.overload.Classification", "isRenewal", Advices.ReturnsFalse.class)),
    LENGTHENS_REPEATED_REQUESTS(
            "a leader adds entries to a request that it repeats, and a follower takes it for the first",
            new Break("io.holdfast.statemachine.ratis.flow.AppendSequence", "withdraw", Advices.ForgetsRequest.class),
            new Break("io.holdfast.jepsen.sim.raft.RaftPeer", "mustWait", Advices.ReturnsFalse.class)),
    TAKES_A_REPLY_FOR_A_LATER_REQUEST(
            "a leader takes a reply for that to its newest request",
            new Break("io.holdfast.statemachine.ratis.flow.AppendSequence", "takeAnswered", Advices.NewestFirst.class)),
    STAMPS_WITH_THE_PREVIOUS_TIME(
            "an entry gets the lease time at which the previous one started",
            new Break("io.holdfast.server.proposer.LeaseClock", "stamp", Advices.PreviousStamp.class)),
    APPENDS_WITHOUT_A_MAJORITY(
            "a leader creates further entries although no majority answers",
            new Break("io.holdfast.server.proposer.EntryPipeline", "isOverdue", Advices.ReturnsFalse.class)),
    BELIEVES_FROM_THE_ANSWER_ON(
            "a client counts its deadline from the time of the answer",
            new Break("io.holdfast.client.internal.lease.LocalLease", "<init>", Advices.CountsFromNow.class)),
    FORGETS_LOST_ANSWERS(
            "a client reports that a request had no effect although only the answer was lost",
            new Break(
                    "io.holdfast.client.internal.connect.RetrySchedule", "mayHaveArrived", Advices.ReturnsFalse.class));

    private final String description;

    @SuppressWarnings("ImmutableEnumChecker") // List.of
    private final List<Break> breaks;

    /**
     * A method that is changed.
     *
     * @param type the name of its class
     * @param method its name in the class file; all methods with this name are changed
     * @param advice the change
     */
    record Break(String type, String method, Class<?> advice) {}

    PlantedFault(String description, Break... breaks) {
        this.description = description;
        this.breaks = List.of(breaks);
    }

    List<Break> breaks() {
        return breaks;
    }

    /** {@return its name in the command line} */
    public String title() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** {@return what is wrong} */
    public String description() {
        return description;
    }

    /**
     * Loads the simulation and the product again with this fault.
     *
     * @return simulates a seed and returns the violations, one line each. Its arguments are the seed, and whether to
     *     describe the failure, which takes longer
     */
    public BiFunction<Long, Boolean, List<String>> simulation() {
        return PlantedClassLoader.simulation(this);
    }
}
