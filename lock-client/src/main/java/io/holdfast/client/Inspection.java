package io.holdfast.client;

import io.holdfast.client.internal.connect.Router;
import io.holdfast.client.internal.protocol.RequestFields;
import io.holdfast.client.internal.protocol.ResponseReader;
import io.holdfast.v1.GetHistoryRequest;
import io.holdfast.v1.GetHistoryResponse;
import io.holdfast.v1.GetPastHoldersRequest;
import io.holdfast.v1.GetPastHoldersResponse;
import io.holdfast.v1.GetWaitRequest;
import io.holdfast.v1.GetWaitResponse;
import io.holdfast.v1.InspectServiceGrpc;
import io.holdfast.v1.ListClientsRequest;
import io.holdfast.v1.ListClientsResponse;
import io.holdfast.v1.ListSessionKeysRequest;
import io.holdfast.v1.ListSessionKeysResponse;
import io.holdfast.v1.ListTopLocksRequest;
import io.holdfast.v1.ListUnknownRecipesRequest;
import io.holdfast.v1.ListUnknownRecipesResponse;
import io.holdfast.v1.ListWaitsRequest;
import io.holdfast.v1.ListWaitsResponse;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Tells why a client waits, and who held a lock earlier. Thread safe; calls block. */
public final class Inspection {
    private static final int MAX_PAGE = 1_000;

    private final Router router;

    Inspection(Router router) {
        this.router = router;
    }

    /**
     * Tells why an owner waits for a lock.
     *
     * @param name the lock
     * @param owner who waits
     * @return its place in the queue and who is ahead of it; empty if it does not wait for the lock
     * @throws HoldfastException if no leader answers in time, or the request is invalid
     * @throws InterruptedException if the thread is interrupted
     */
    public Optional<Wait> why(String name, Owner owner) throws InterruptedException {
        GetWaitRequest request = GetWaitRequest.newBuilder()
                .setName(RequestFields.text("name", name))
                .setOwner(RequestFields.owner(owner))
                .build();
        GetWaitResponse response =
                router.callLeader(InspectServiceGrpc.getGetWaitMethod(), request, GetWaitResponse::getHeader);
        return response.hasWaiter()
                ? Optional.of(new Wait(
                        ResponseReader.lock(response.getLock()),
                        ResponseReader.waiter(response.getWaiter()),
                        response.getPlace(),
                        response.getAheadList().stream()
                                .map(ResponseReader::waiter)
                                .toList(),
                        response.getOthersList()))
                : Optional.empty();
    }

    /**
     * Tells who held a lock just after a log entry.
     *
     * @param name the lock
     * @param logIndex the index of the entry, at least 1
     * @return who held the lock, and how that ended, as far as it is recorded
     * @throws HoldfastException if no leader answers in time, or the request is invalid
     * @throws InterruptedException if the thread is interrupted
     */
    public PastHolders heldAt(String name, long logIndex) throws InterruptedException {
        return ResponseReader.pastHolders(
                past(name, GetPastHoldersRequest.newBuilder().setLogIndex(logIndex)), Optional.empty());
    }

    /**
     * Tells who held a lock at a time, by the wall clocks of the leaders.
     *
     * @param name the lock
     * @param time the time, after 1970
     * @return who held the lock, and how that ended, as far as it is recorded
     * @throws HoldfastException if no leader answers in time, or the request is invalid
     * @throws InterruptedException if the thread is interrupted
     */
    public PastHolders heldAt(String name, Instant time) throws InterruptedException {
        GetPastHoldersRequest.Builder moment =
                GetPastHoldersRequest.newBuilder().setWallTimeMs(time.toEpochMilli());
        return ResponseReader.pastHolders(past(name, moment), Optional.of(time));
    }

    /**
     * Tells who held a lock some time ago.
     *
     * @param name the lock
     * @param ago how long ago, up to 365 days
     * @return who held the lock, and how that ended, as far as it is recorded
     * @throws HoldfastException if no leader answers in time, or the request is invalid
     * @throws InterruptedException if the thread is interrupted
     */
    public PastHolders heldAgo(String name, Duration ago) throws InterruptedException {
        GetPastHoldersResponse response =
                past(name, GetPastHoldersRequest.newBuilder().setAgoMs(ago.toMillis()));
        return ResponseReader.pastHolders(
                response, ResponseReader.time(response.getWallTimeMs()).map(now -> now.minus(ago)));
    }

    private GetPastHoldersResponse past(String name, GetPastHoldersRequest.Builder moment) throws InterruptedException {
        return router.callLeader(
                InspectServiceGrpc.getGetPastHoldersMethod(),
                moment.setName(RequestFields.text("name", name)).build(),
                GetPastHoldersResponse::getHeader);
    }

    /**
     * Tells which clients wait for which.
     *
     * @return the present wait-for graph, up to 1,000 edges
     * @throws HoldfastException if no leader answers in time
     * @throws InterruptedException if the thread is interrupted
     */
    public WaitGraph waits() throws InterruptedException {
        return waits("");
    }

    /**
     * Does the same as {@link #waits()}, but searches for a probable deadlock that passes through one lock.
     *
     * @param name the lock
     * @return the present wait-for graph, up to 1,000 edges
     * @throws HoldfastException if no leader answers in time
     * @throws InterruptedException if the thread is interrupted
     */
    public WaitGraph waits(String name) throws InterruptedException {
        ListWaitsResponse response = router.callLeader(
                InspectServiceGrpc.getListWaitsMethod(),
                ListWaitsRequest.newBuilder()
                        .setName(RequestFields.text("name", name))
                        .build(),
                ListWaitsResponse::getHeader);
        return new WaitGraph(
                response.getEdgesList().stream().map(ResponseReader::edge).toList(),
                response.getIsCut(),
                response.getProbableDeadlockList().stream()
                        .map(ResponseReader::edge)
                        .toList(),
                response.getHasAllDeadlocks() || !response.getIsCut());
    }

    /**
     * Returns the last events of a lock.
     *
     * @param name the lock
     * @param most how many events at most, 1 to 1,000
     * @return the events that are still recorded
     * @throws HoldfastException if no leader answers in time, or the request is invalid
     * @throws InterruptedException if the thread is interrupted
     */
    public History history(String name, int most) throws InterruptedException {
        GetHistoryRequest request = GetHistoryRequest.newBuilder()
                .setName(RequestFields.text("name", name))
                .setMaxEvents(most)
                .build();
        GetHistoryResponse response =
                router.callLeader(InspectServiceGrpc.getGetHistoryMethod(), request, GetHistoryResponse::getHeader);
        return new History(
                response.getEventsList().stream().map(ResponseReader::event).toList(), response.getFirstIndex());
    }

    /**
     * Returns the locks for which the most clients wait, by the state of one node. It can be a few seconds old, and
     * needs no leader.
     *
     * @param most how many locks at most, 1 to 100
     * @return the locks without their waiting clients, the longest queue first
     * @throws HoldfastException if no node answers in time
     * @throws InterruptedException if the thread is interrupted
     */
    public List<LockInfo> longestQueues(int most) throws InterruptedException {
        return top(ListTopLocksRequest.Ranking.WAITERS, most);
    }

    /**
     * Returns the locks that have been held longest, like {@link #longestQueues}.
     *
     * @param most how many locks at most, 1 to 100
     * @return the locks without their waiting clients, the oldest holder first
     * @throws HoldfastException if no node answers in time
     * @throws InterruptedException if the thread is interrupted
     */
    public List<LockInfo> longestHeld(int most) throws InterruptedException {
        return top(ListTopLocksRequest.Ranking.HELD_LONGEST, most);
    }

    /**
     * Lists the open connections at all ports of all members. Needs no leader. Needs the permission to read all locks,
     * or the lock of the filter.
     *
     * @param filter selects the connections
     * @param by their order
     * @param most the maximum number of connections, at least 1; at most 1,000 unless the order is by node
     * @return the connections of the members that answer
     * @throws InterruptedException if the thread is interrupted
     */
    public Clients clients(Clients.Filter filter, Clients.Order by, int most) throws InterruptedException {
        ListClientsRequest.Builder request = ListClientsRequest.newBuilder()
                .setProtocol(RequestFields.text("protocol", filter.protocol()))
                .setPrincipal(RequestFields.text("principal", filter.principal()))
                .setContains(RequestFields.text("contains", filter.contains()))
                .setLock(RequestFields.text("lock", filter.lock()))
                .setNode(RequestFields.text("node", filter.node()))
                .setBy(ListClientsRequest.Order.valueOf(by.name()));
        List<Clients.Connection> connections = new ArrayList<>();
        Set<Clients.Gap> gaps = new LinkedHashSet<>();
        ListClientsResponse page;
        do {
            request.setSize(by == Clients.Order.NODE ? Math.min(MAX_PAGE, most - connections.size()) : most);
            page = router.call(InspectServiceGrpc.getListClientsMethod(), request.build());
            page.getConnectionsList().forEach(it -> connections.add(ResponseReader.connection(it)));
            page.getGapsList().forEach(it -> gaps.add(new Clients.Gap(it.getNode(), it.getReason())));
            request.setPage(page.getNextPage());
        } while (!page.getNextPage().isEmpty() && connections.size() < most);
        List<Clients.Total> totals = page.getTotalsList().stream()
                .map(it -> new Clients.Total(it.getProtocol(), it.getConnections(), it.getRequestsPerSecond()))
                .toList();
        return new Clients(connections, totals, List.copyOf(gaps));
    }

    /**
     * Lists what the ports for Redis, etcd and ZooKeeper clients have refused as unsupported. Needs no leader. Needs
     * the permission to read all locks.
     *
     * @return the kinds of requests, for each member that answers
     * @throws InterruptedException if the thread is interrupted
     */
    public List<Clients.Unsupported> unsupportedRequests() throws InterruptedException {
        ListClientsRequest request = ListClientsRequest.newBuilder().setSize(1).build();
        return router.call(InspectServiceGrpc.getListClientsMethod(), request).getUnsupportedList().stream()
                .map(ResponseReader::unsupported)
                .toList();
    }

    /**
     * Searches the state of one node for names that two protocols use with an unknown recipe or in two spellings. Needs
     * the permission to read all locks.
     *
     * @return the names that are in such use now
     * @throws HoldfastException if no node answers in time
     * @throws InterruptedException if the thread is interrupted
     */
    public UnknownRecipes unknownRecipes() throws InterruptedException {
        ListUnknownRecipesResponse response = router.call(
                InspectServiceGrpc.getListUnknownRecipesMethod(), ListUnknownRecipesRequest.getDefaultInstance());
        return new UnknownRecipes(
                response.getUsesList().stream()
                        .map(it -> new UnknownRecipes.Use(it.getName(), it.getDescription()))
                        .toList(),
                response.getIsCut());
    }

    /**
     * Tells what {@link Holds#revokeWithSession} would delete. Needs the permission to read all locks.
     *
     * @param name the lock
     * @param token the token of the hold
     * @return the nodes or keys; none if no ZooKeeper or etcd client has this hold
     * @throws HoldfastException if no leader answers in time, or the request is invalid
     * @throws InterruptedException if the thread is interrupted
     */
    public SessionKeys sessionKeys(String name, long token) throws InterruptedException {
        ListSessionKeysRequest request = ListSessionKeysRequest.newBuilder()
                .setName(RequestFields.text("name", name))
                .setToken(token)
                .build();
        ListSessionKeysResponse response = router.callLeader(
                InspectServiceGrpc.getListSessionKeysMethod(), request, ListSessionKeysResponse::getHeader);
        return new SessionKeys(response.getKeysList(), response.getKeyCount());
    }

    private List<LockInfo> top(ListTopLocksRequest.Ranking by, int most) throws InterruptedException {
        ListTopLocksRequest request =
                ListTopLocksRequest.newBuilder().setBy(by).setSize(most).build();
        return router.call(InspectServiceGrpc.getListTopLocksMethod(), request).getLocksList().stream()
                .map(it -> ResponseReader.lock(it.getLock()))
                .toList();
    }
}
