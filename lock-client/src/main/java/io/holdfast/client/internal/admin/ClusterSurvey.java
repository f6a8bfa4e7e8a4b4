package io.holdfast.client.internal.admin;

import io.grpc.StatusRuntimeException;
import io.holdfast.client.ClusterStatus;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.NodeClock;
import io.holdfast.client.NodeHealth;
import io.holdfast.client.NodePriority;
import io.holdfast.client.NodeTrouble;
import io.holdfast.client.internal.connect.Router;
import io.holdfast.client.internal.protocol.CallFailure;
import io.holdfast.client.internal.protocol.ResponseReader;
import io.holdfast.client.spi.ClientClock;
import io.holdfast.v1.GetNodeStatusResponse;
import io.holdfast.v1.Member;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;

/** Asks all members for their status at the same time, and combines the responses. */
public final class ClusterSurvey {
    /** How often the members are asked until their digests can be compared. */
    private static final int MAX_ROUNDS = 5;

    private static final long ROUND_PAUSE_NANOS = 30_000_000;
    private static final long SEARCH_PAUSE_NANOS = 100_000_000;

    /** A node gets at least this time, also if the timeout of the client is nearly over when it is asked. */
    private static final long MIN_SLOW_NANOS = 1_000_000_000;

    private final Router router;
    private final ClientClock clock;

    public ClusterSurvey(Router router, ClientClock clock) {
        this.router = router;
        this.clock = clock;
    }

    /**
     * The status of one node, or why there is none.
     *
     * @param sent the clocks when the node was asked
     * @param receivedNanos the monotonic clock when the response arrived
     */
    private record Answer(
            Optional<GetNodeStatusResponse> status,
            Optional<NodeTrouble> failure,
            ClientClock.Reading sent,
            long receivedNanos) {
        boolean isLate() {
            return failure.filter(trouble -> trouble.kind().equals(UnreachableNode.NO_ANSWER))
                    .isPresent();
        }
    }

    /**
     * Returns the status with digests. Digests can only be compared at the same applied index, so the members of a busy
     * cluster are asked several times. A slow node has until the timeout of the client.
     */
    public ClusterStatus withDigests() throws InterruptedException {
        long end = clock.nanoTime() + router.timeout().toNanos();
        Map<String, Answer> answers = askAll(true);
        // On a busy machine, a node that works well can need much longer for its first response.
        List<String> late = endpoints(answers, Answer::isLate);
        if (!late.isEmpty() && end - clock.nanoTime() > 0) {
            List<String> early = endpoints(answers, it -> it.status().isPresent());
            answers.putAll(askUntil(end, late));
            // These responses may have named more members. Without them the cluster would seem complete.
            answers.putAll(askUntil(
                    end,
                    router.cluster().addresses().endpoints().stream()
                            .filter(endpoint -> !answers.containsKey(endpoint))
                            .toList()));
            answers.putAll(askAgain(early)); // the leader can have changed meanwhile
        }
        for (int round = 1; round < MAX_ROUNDS && !isComparable(answers) && end - clock.nanoTime() > 0; round++) {
            clock.sleep(ROUND_PAUSE_NANOS);
            answers.putAll(askAgain(endpoints(answers, it -> it.status().isPresent())));
        }
        return status(answers);
    }

    /** {@return the responses of those nodes that answer quickly} */
    private Map<String, Answer> askAgain(List<String> endpoints) {
        Map<String, Answer> answers = ask(endpoints, endpoint -> router.search().statusOf(endpoint, true));
        answers.values().removeIf(it -> it.status().isEmpty());
        return answers;
    }

    private static List<String> endpoints(Map<String, Answer> answers, Predicate<Answer> isWanted) {
        return answers.entrySet().stream()
                .filter(entry -> isWanted.test(entry.getValue()))
                .map(Map.Entry::getKey)
                .toList();
    }

    private Map<String, Answer> askUntil(long endNanos, List<String> endpoints) {
        Duration limit = Duration.ofNanos(Math.max(MIN_SLOW_NANOS, endNanos - clock.nanoTime()));
        return ask(endpoints, endpoint -> router.search().statusOf(endpoint, true, limit));
    }

    /** Returns the status without digests, which is faster. */
    public ClusterStatus withoutDigests() {
        return status(askAll(false));
    }

    /**
     * Finds the endpoint of a member.
     *
     * @throws HoldfastException.OperationRefused if nodes answer and no member has this id
     * @throws HoldfastException.Unavailable if the member does not answer
     */
    public String endpointOf(String nodeId) throws InterruptedException {
        return search("node " + nodeId + " did not answer", status -> {
            Optional<ClusterStatus.Node> node =
                    status.nodes().stream().filter(it -> it.id().equals(nodeId)).findFirst();
            if (node.isEmpty() && status.nodes().stream().anyMatch(ClusterStatus.Node::isReachable)) {
                throw new HoldfastException.OperationRefused("NO_SUCH_MEMBER", "no member has the id " + nodeId);
            }
            return node.filter(ClusterStatus.Node::isReachable);
        });
    }

    /**
     * Finds the follower with the highest applied index, or the leader if no follower answers.
     *
     * @throws HoldfastException.Unavailable if no node answers
     */
    public String endpointForBackup() throws InterruptedException {
        return search(
                "no node answered",
                status -> status.nodes().stream()
                        .filter(ClusterStatus.Node::isReachable)
                        .max(Comparator.comparing(
                                        (ClusterStatus.Node it) -> it.role().equals("FOLLOWER"))
                                .thenComparing(it -> it.role().equals("LEADER"))
                                .thenComparing(ClusterStatus.Node::appliedIndex)));
    }

    private String search(String failure, Function<ClusterStatus, Optional<ClusterStatus.Node>> choice)
            throws InterruptedException {
        long end = clock.nanoTime() + router.timeout().toNanos();
        for (long slowNanos = 2 * MIN_SLOW_NANOS;
                ;
                slowNanos = Math.min(2 * slowNanos, router.timeout().toNanos())) {
            Map<String, Answer> answers = askAll(false);
            if (choice.apply(status(answers)).isEmpty() && end - clock.nanoTime() > 0) {
                // The limit grows, so that a frozen node does not hide one that is starting.
                Duration limit = Duration.ofNanos(Math.min(slowNanos, end - clock.nanoTime()));
                answers.putAll(ask(
                        endpoints(answers, Answer::isLate),
                        it -> router.search().statusOf(it, false, limit)));
            }
            ClusterStatus status = status(answers);
            Optional<ClusterStatus.Node> found = choice.apply(status);
            if (found.isPresent()) {
                return found.get().endpoint();
            }
            if (clock.nanoTime() - end >= 0) {
                throw new HoldfastException.Unavailable(
                        false,
                        failure + " within " + router.timeout().toMillis() + " ms" + causes(status) + Router.NEXT_STEP);
            }
            clock.sleep(SEARCH_PAUSE_NANOS + clock.jitter(SEARCH_PAUSE_NANOS));
        }
    }

    /** {@return why nodes did not answer, in parentheses; each cause appears once} */
    private static String causes(ClusterStatus status) {
        Map<String, List<String>> endpoints = new LinkedHashMap<>();
        for (ClusterStatus.Node node : status.nodes()) {
            if (!node.isReachable()) {
                node.health()
                        .troubles()
                        .forEach(trouble -> endpoints
                                .computeIfAbsent(trouble.message(), message -> new ArrayList<>())
                                .add(node.endpoint()));
            }
        }
        StringJoiner causes = new StringJoiner("; ", " (", ")").setEmptyValue("");
        endpoints.forEach((cause, nodes) -> causes.add(String.join(", ", nodes) + ": " + cause));
        return causes.toString();
    }

    private Map<String, Answer> askAll(boolean withDigest) {
        Map<String, Answer> answers = ask(withDigest);
        // The first responses may have named more members.
        return answers.keySet().containsAll(router.cluster().addresses().endpoints()) ? answers : ask(withDigest);
    }

    private Map<String, Answer> ask(boolean withDigest) {
        return ask(
                router.cluster().addresses().endpoints(),
                endpoint -> router.search().statusOf(endpoint, withDigest));
    }

    private Map<String, Answer> ask(List<String> endpoints, Function<String, GetNodeStatusResponse> call) {
        Executor threads = command -> new Thread(command, "holdfast-survey").start();
        Map<String, CompletableFuture<Answer>> asked = new TreeMap<>();
        for (String endpoint : endpoints) {
            asked.put(endpoint, CompletableFuture.supplyAsync(() -> ask(endpoint, call), threads));
        }
        Map<String, Answer> answers = new TreeMap<>();
        try {
            asked.forEach((endpoint, answer) -> answers.put(endpoint, answer.join()));
        } catch (CompletionException e) {
            throw e.getCause() instanceof HoldfastException known ? known : e;
        }
        return answers;
    }

    private Answer ask(String endpoint, Function<String, GetNodeStatusResponse> call) {
        ClientClock.Reading sent = clock.read();
        try {
            GetNodeStatusResponse status = call.apply(endpoint);
            return new Answer(Optional.of(status), Optional.empty(), sent, clock.nanoTime());
        } catch (StatusRuntimeException e) {
            Duration waited = Duration.ofNanos(clock.nanoTime() - sent.nanos());
            NodeTrouble trouble = UnreachableNode.trouble(endpoint, e, waited);
            if (CallFailure.of(e).isBrokenConnection()) {
                trouble = router.diagnoseTls(endpoint)
                        .map(it -> new NodeTrouble(it.kind(), it.message()))
                        .orElse(trouble);
            }
            return new Answer(Optional.empty(), Optional.of(trouble), sent, sent.nanos());
        }
    }

    private static boolean isComparable(Map<String, Answer> answers) {
        return answers.values().stream()
                        .flatMap(answer -> answer.status().stream())
                        .mapToLong(GetNodeStatusResponse::getAppliedIndex)
                        .distinct()
                        .count()
                <= 1;
    }

    /** {@return one response for each node, although a node can have several endpoints} */
    private Map<String, Answer> onePerNode(Map<String, Answer> answers) {
        Map<String, Answer> distinct = new TreeMap<>();
        Set<String> ids = new HashSet<>();
        answers.forEach((endpoint, answer) -> answer.status().ifPresent(status -> {
            if (ids.add(status.getNodeId())) {
                distinct.put(endpoint, answer);
            }
        }));
        answers.forEach((endpoint, answer) -> {
            if (answer.status().isEmpty()
                    && ids.add(router.cluster().addresses().idOf(endpoint).orElse(endpoint))) {
                distinct.put(endpoint, answer);
            }
        });
        return distinct;
    }

    /**
     * {@return whether the addresses that the members announce are of no use to this client} That is so if no running
     * node answers at its own. Silence at the address of another member then does not mean that it is down.
     */
    private boolean isOutside(Map<String, Answer> answers) {
        Map<String, String> idByAnnounced = new TreeMap<>();
        for (Map.Entry<String, Answer> entry : answers.entrySet()) {
            for (GetNodeStatusResponse status :
                    entry.getValue().status().stream().toList()) {
                status.getMembersList().stream()
                        .filter(member -> member.getNodeId().equals(status.getNodeId()))
                        .forEach(member -> idByAnnounced.put(member.getEndpoint(), member.getNodeId()));
                if (status.getNodeId().equals(idByAnnounced.get(entry.getKey()))) {
                    return false;
                }
            }
        }
        try {
            return !idByAnnounced.isEmpty()
                    && ask(
                                    List.copyOf(idByAnnounced.keySet()),
                                    endpoint -> router.search().statusOf(endpoint, false))
                            .values()
                            .stream()
                            .allMatch(answer -> answer.status().isEmpty());
        } catch (HoldfastException.InvalidArgument e) {
            return true; // they lead to another cluster
        }
    }

    private ClusterStatus status(Map<String, Answer> all) {
        Map<String, Answer> answers = onePerNode(all);
        List<String> silentMembers = answers.entrySet().stream()
                .filter(entry -> entry.getValue().status().isEmpty()
                        && !router.cluster().addresses().isConfigured(entry.getKey()))
                .map(Map.Entry::getKey)
                .toList();
        Set<String> mayRun = new HashSet<>();
        if (!silentMembers.isEmpty() && (silentMembers.stream().noneMatch(router::mayUse) || isOutside(answers))) {
            for (String endpoint : silentMembers) {
                router.cluster().addresses().idOf(endpoint).ifPresent(mayRun::add);
                answers.computeIfPresent(
                        endpoint,
                        (key, answer) -> new Answer(
                                Optional.empty(),
                                Optional.of(UnreachableNode.otherAddress(endpoint)),
                                answer.sent(),
                                answer.receivedNanos()));
            }
        }
        endpoints(answers, Answer::isLate)
                .forEach(endpoint -> router.cluster().addresses().idOf(endpoint).ifPresent(mayRun::add));
        List<ClusterStatus.Node> nodes = new ArrayList<>();
        Optional<String> leader = Optional.empty();
        String cluster = "";
        String clusterId = "";
        long epoch = 0;
        long term = 0;
        for (Map.Entry<String, Answer> entry : answers.entrySet()) {
            nodes.add(node(entry.getKey(), entry.getValue()));
            if (entry.getValue().status().isPresent()) {
                GetNodeStatusResponse answer = entry.getValue().status().get();
                cluster = answer.getCluster();
                // A former leader may not know about the new one. The one with the greater term is right.
                if (answer.getLeaderReady() && answer.getTerm() >= term) {
                    leader = Optional.of(answer.getNodeId());
                }
                // A follower that serves has heard from its leader just now.
                if (answer.getServing() && mayRun.contains(answer.getLeaderId()) && answer.getTerm() >= term) {
                    leader = Optional.of(answer.getLeaderId());
                }
                if (clusterId.isEmpty() || leader.equals(Optional.of(answer.getNodeId()))) {
                    clusterId = answer.getClusterId();
                    epoch = answer.getEpoch();
                }
                term = Math.max(term, answer.getTerm());
            }
        }
        addHiddenMembers(all, nodes);
        nodes.sort(Comparator.comparing(ClusterStatus.Node::id));
        return new ClusterStatus(cluster, leader, term, nodes, clusterId, epoch);
    }

    /** Adds the members at whose address another node answers. Without them the cluster would seem complete. */
    private static void addHiddenMembers(Map<String, Answer> answers, List<ClusterStatus.Node> nodes) {
        List<Member> members = answers.values().stream()
                .flatMap(answer -> answer.status().stream())
                .filter(status -> !status.getLeaderId().isEmpty())
                .flatMap(status -> status.getMembersList().stream())
                .toList();
        for (Member member : members) {
            String endpoint = member.getEndpoint();
            boolean hasAnswer = answers.containsKey(endpoint)
                    && answers.get(endpoint).status().isPresent();
            if (hasAnswer && nodes.stream().noneMatch(it -> it.id().equals(member.getNodeId()))) {
                nodes.add(unknown(member.getNodeId(), endpoint, UnreachableNode.otherAddress(endpoint)));
            }
        }
    }

    private static ClusterStatus.Node unknown(String id, String endpoint, NodeTrouble why) {
        NodeHealth health = new NodeHealth(false, List.of(why));
        return new ClusterStatus.Node(
                id, endpoint, "UNKNOWN", false, -1, "", 0, "", 0, 0, "", health, Optional.empty());
    }

    private ClusterStatus.Node node(String endpoint, Answer answer) {
        if (answer.status().isEmpty()) {
            return unknown(
                    router.cluster().addresses().idOf(endpoint).orElse(endpoint),
                    endpoint,
                    answer.failure().orElseThrow());
        }
        GetNodeStatusResponse status = answer.status().get();
        return new ClusterStatus.Node(
                status.getNodeId(),
                endpoint,
                status.getRole().name(),
                true,
                status.getAppliedIndex(),
                status.getDigest(),
                status.getLeases(),
                status.getVersion(),
                status.getFeatureLevel(),
                status.getFeatureLevelKnown(),
                status.getWaiting(),
                health(status, answer),
                status.hasPriority() ? Optional.of(priority(status)) : Optional.empty());
    }

    private static NodePriority priority(GetNodeStatusResponse status) {
        return new NodePriority(
                status.getPriority(),
                status.hasLeadershipAttemptMs()
                        ? Optional.of(Duration.ofMillis(status.getLeadershipAttemptMs()))
                        : Optional.empty(),
                status.getLeadershipObstacle());
    }

    private static NodeHealth health(GetNodeStatusResponse status, Answer answer) {
        return new NodeHealth(
                status.getServing(),
                status.getTroublesList().stream()
                        .map(it -> new NodeTrouble(it.getKind().name(), it.getMessage()))
                        .toList(),
                status.getDataFolder(),
                status.hasDiskFreeBytes() ? OptionalLong.of(status.getDiskFreeBytes()) : OptionalLong.empty(),
                ResponseReader.time(status.getCertificateExpiresMs()),
                Optional.of(clock(status, answer)));
    }

    /** Assumes that the node read its clocks half way between the request and the response. */
    private static NodeClock clock(GetNodeStatusResponse status, Answer answer) {
        long half = (answer.receivedNanos() - answer.sent().nanos()) / 2;
        long wallMillis = answer.sent().wallMillis() + TimeUnit.NANOSECONDS.toMillis(half);
        return new NodeClock(
                Duration.ofMillis(status.getWallClockMs() - wallMillis),
                Duration.ofNanos(half),
                status.getMonotonicNs(),
                answer.sent().nanos() + half);
    }
}
