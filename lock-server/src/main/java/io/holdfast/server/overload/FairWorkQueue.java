package io.holdfast.server.overload;

import io.holdfast.core.keyspace.EntryBudget;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Orders the requests of many clients by the {@link RequestCost} that each client has used. The requests of one client
 * keep their order. Not thread safe.
 *
 * <p>This is weighted fair queuing with estimated costs: the next client is the one that would have used least after
 * its next request. A client is charged an estimate when its request is taken, and the real work when that is known.
 *
 * <p>A client without a backlog keeps only the work of its last request. A quiet client therefore passes busy ones,
 * however small a share is among thousands of them.
 *
 * <p>Half of all work goes to the client that has waited longest instead, and the earlier work of that client no longer
 * counts. So no client starves, also if a pause of the JVM was measured as its work.
 *
 * @param <T> the type of the requests
 */
public final class FairWorkQueue<T> {
    /** The queue remembers the work of this many idle clients, and of as many kinds of requests. */
    private static final int MAX_REMEMBERED = 4_096;

    private final Map<Object, Long> workOfKind = new HashMap<>();
    private final Map<String, Flow<T>> waiting = new HashMap<>();

    /** The client that has been idle longest comes first. */
    private final SequencedMap<String, Flow<T>> idle = new LinkedHashMap<>();

    private final NavigableSet<Flow<T>> byWork =
            new TreeSet<>(Comparator.<Flow<T>>comparingLong(it -> it.finishTag).thenComparingLong(it -> it.waitsSince));
    private final NavigableSet<Flow<T>> byAge = new TreeSet<>(Comparator.comparingLong(it -> it.waitsSince));

    /**
     * The work that each waiting client would have received from a perfectly fair server. A client starts with it after
     * an idle time, so idle time earns no credit.
     */
    private long virtualTime;

    /** The work served in the order of work, minus that in the order of age. If positive, the oldest client is next. */
    private long creditOfAge;

    /**
     * The client that was changed last. It is in no map or order, so consecutive requests of one client sort nothing.
     */
    private @Nullable Flow<T> selected;

    private long lastSequence;
    private int size;
    private boolean isExpensivePaused;

    /** The requests and the history of one client. */
    private static final class Flow<T> {
        final String client;
        Deque<Item<T>> requests = new ArrayDeque<>(0);
        long usedWork;

        /** The work of the client's recent requests. A client with cheap ones passes an unknown client. */
        long recentWork = RequestCost.UNKNOWN;

        /** The position in the order of work. */
        long finishTag;

        /** The position in the order of age: a sequence number from when its first request became the first. */
        long waitsSince;

        Flow(String client) {
            this.client = client;
        }
    }

    /**
     * A request that was taken from the queue.
     *
     * @param <T> the type of the request
     * @param client its client
     * @param item the request
     * @param charged the estimate with which the client was charged
     * @param waitedSince the position that the client had in the order of age
     * @param isByAge whether it was taken in the order of age
     */
    public record Taken<T>(String client, Item<T> item, long charged, long waitedSince, boolean isByAge) {
        public T request() {
            return item.request;
        }
    }

    /**
     * A request and what is known of its work.
     *
     * @param <T> the type of the request
     * @param request the request
     * @param bytes its size
     * @param kind equal for requests that probably need the same work; null if the size shows the work
     */
    public record Item<T>(T request, long bytes, @Nullable Object kind) {}

    public int size() {
        return size;
    }

    public boolean isEmpty() {
        return size == 0;
    }

    public boolean hasRequestOf(String client) {
        return (selected != null && selected.client.equals(client))
                ? !selected.requests.isEmpty()
                : waiting.containsKey(client);
    }

    public void add(String client, Item<T> request) {
        size++;
        Flow<T> flow = waiting.get(client);
        if (flow == null) {
            flow = select(client);
        }
        if (flow.requests.isEmpty()) {
            flow.usedWork = Math.max(flow.usedWork, virtualTime);
            flow.waitsSince = ++lastSequence;
        }
        flow.requests.add(request);
    }

    /**
     * Sets whether requests of a kind that has proved {@linkplain RequestCost#isExpensive expensive} stay in the queue.
     */
    public void setExpensivePaused(boolean isPaused) {
        isExpensivePaused = isPaused;
    }

    /** {@return the request that {@link #take} would return; null if there is none, or if it is paused} */
    public @Nullable T peek() {
        Flow<T> next = isEmpty() ? null : nextFlow();
        return next == null || isPaused(next) ? null : next.requests.element().request;
    }

    private boolean isPaused(Flow<T> flow) {
        return isExpensivePaused && RequestCost.isExpensive(workOfKind.getOrDefault(flow.requests.element().kind, 0L));
    }

    private boolean isOldestNext() {
        return creditOfAge > 0 && !isPaused(byAge.first());
    }

    /** Removes the next request. {@link #charge} or {@link #putBack} should follow. */
    public Taken<T> take() {
        String client = nextFlow().client;
        boolean isByAge = waiting.isEmpty() ? creditOfAge > 0 : isOldestNext();
        Flow<T> flow = select(client);
        Item<T> request = flow.requests.remove();
        size--;
        Taken<T> taken = new Taken<>(flow.client, request, estimate(request), flow.waitsSince, isByAge);
        addWork(flow, taken, taken.charged);
        flow.waitsSince = ++lastSequence;
        return taken;
    }

    /**
     * Replaces the estimate for a request by its real work.
     *
     * @param measuredWork what it has needed in addition to the work of its size
     */
    public void charge(Taken<T> taken, long measuredWork) {
        if (taken.item.kind != null) {
            if (workOfKind.size() >= MAX_REMEMBERED) {
                workOfKind.clear();
            }
            workOfKind.merge(taken.item.kind, measuredWork, RequestCost::nextEstimate);
        }
        long work = RequestCost.ofRequest(taken.item.bytes) + measuredWork;
        Flow<T> flow = select(taken.client);
        addWork(flow, taken, work - taken.charged);
        creditOfAge = Math.clamp(creditOfAge, -EntryBudget.MAX_WORK, EntryBudget.MAX_WORK);
        flow.recentWork = RequestCost.nextEstimate(flow.recentWork, work);
        if (taken.isByAge || flow.requests.isEmpty()) {
            flow.usedWork = Math.min(flow.usedWork, virtualTime + work);
        }
        virtualTime += work / (waiting.size() + 1);
    }

    /** Returns a request that has not run to the place that it had. Later requests must be put back first. */
    public void putBack(Taken<T> taken) {
        Flow<T> flow = select(taken.client);
        addWork(flow, taken, -taken.charged);
        flow.requests.addFirst(taken.item);
        size++;
        flow.waitsSince = taken.waitedSince;
    }

    /** Frees the memory for the history of the clients that have no request in the queue. */
    public void forgetIdleClients() {
        while (!idle.isEmpty()) {
            idle.pollFirstEntry();
        }
    }

    /** Removes all requests. */
    public List<T> takeAll() {
        deselect();
        List<T> all = new ArrayList<>(size);
        byAge.forEach(flow -> flow.requests.forEach(it -> all.add(it.request)));
        waiting.clear();
        byWork.clear();
        byAge.clear();
        size = 0;
        return all;
    }

    private void addWork(Flow<T> flow, Taken<T> taken, long work) {
        flow.usedWork += work;
        creditOfAge += taken.isByAge ? -work : work;
    }

    private Flow<T> nextFlow() {
        if (waiting.isEmpty()) {
            return Objects.requireNonNull(selected);
        }
        deselect();
        if (isOldestNext()) {
            return byAge.first();
        }
        // A request of another client can have shown that this kind of request is expensive.
        for (Flow<T> first = byWork.first(); first.finishTag < finishTag(first); first = byWork.first()) {
            byWork.remove(first);
            first.finishTag = finishTag(first);
            byWork.add(first);
        }
        return byWork.first();
    }

    private long estimate(Item<T> item) {
        return RequestCost.ofRequest(item.bytes)
                + (item.kind == null ? 0 : workOfKind.getOrDefault(item.kind, RequestCost.UNKNOWN));
    }

    private long finishTag(Flow<T> flow) {
        return flow.usedWork + flow.recentWork + estimate(flow.requests.element());
    }

    /** {@return a client whose fields can change, until another one is selected} */
    private Flow<T> select(String client) {
        if (selected == null || !selected.client.equals(client)) {
            deselect();
            selected = detach(client);
        }
        return selected;
    }

    private void deselect() {
        if (selected != null) {
            attach(selected);
            selected = null;
        }
    }

    private Flow<T> detach(String client) {
        Flow<T> flow = waiting.remove(client);
        if (flow != null) {
            byWork.remove(flow);
            byAge.remove(flow);
            return flow;
        }
        flow = idle.remove(client);
        return flow != null ? flow : new Flow<>(client);
    }

    private void attach(Flow<T> flow) {
        if (flow.requests.isEmpty()) {
            flow.requests = new ArrayDeque<>(0); // frees the array of a long backlog
            idle.put(flow.client, flow);
            if (idle.size() > MAX_REMEMBERED) {
                idle.pollFirstEntry();
            }
            return;
        }
        flow.usedWork = Math.max(flow.usedWork, virtualTime);
        flow.finishTag = finishTag(flow);
        waiting.put(flow.client, flow);
        byWork.add(flow);
        byAge.add(flow);
    }
}
