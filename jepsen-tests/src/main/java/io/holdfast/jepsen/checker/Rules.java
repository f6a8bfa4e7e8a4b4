package io.holdfast.jepsen.checker;

import io.holdfast.jepsen.evidence.Evidence;
import java.util.List;
import java.util.stream.Stream;

/** All rules that a run must keep. */
public final class Rules {
    /** Those that need nothing but the history of the clients. */
    public static final List<Checker> OF_HISTORIES = List.of(
            new FencingOrder(),
            new MutualExclusion(),
            new NoEarlyExpiry(),
            new Linearizability(),
            new FencedWrites(),
            new Leadership());

    /** All, in the order of reports. */
    public static final List<Checker> ALL = Stream.concat(
                    OF_HISTORIES.stream(),
                    Stream.of(
                            FencedWrites.STALE_WRITES_REFUSED,
                            new LogOrder(),
                            new FairQueue(),
                            new WatchAgreement(),
                            new TimelyExpiry(),
                            ClusterRule.NO_LEAKS,
                            ClusterRule.ONE_STATE,
                            new MemberAgreement(),
                            new Availability(),
                            new ReadyNodes(),
                            ClusterRule.DOCTOR,
                            ClusterRule.CATCH_UP,
                            ClusterRule.MEMBER_CHANGES,
                            ClusterRule.KEPT_DATA,
                            new KeptLeases(),
                            ClusterRule.PERMISSIONS,
                            ClusterRule.BOUNDED_STORE,
                            ClusterRule.QUIET_CLIENTS,
                            ClusterRule.SOUND_NODES,
                            ClusterRule.FAULTS_TOOK_EFFECT))
            .toList();

    private Rules() {}

    /** {@return the verdicts of all rules} */
    public static List<Verdict> check(Evidence evidence) {
        return ALL.stream().map(checker -> checker.check(evidence)).toList();
    }
}
