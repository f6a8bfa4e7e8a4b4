package io.holdfast.client;

import com.google.errorprone.annotations.CheckReturnValue;
import io.holdfast.client.internal.acquire.HoldCalls;
import io.holdfast.client.internal.acquire.LockAcquirer;
import io.holdfast.client.internal.acquire.ObserverGroup;
import io.holdfast.client.internal.admin.ClusterSurvey;
import io.holdfast.client.internal.connect.RequestTags;
import io.holdfast.client.internal.connect.Router;
import io.holdfast.client.internal.lease.CallbackExecutor;
import io.holdfast.client.internal.lease.HoldRegistry;
import io.holdfast.client.internal.lease.LeaseStream;
import io.holdfast.client.internal.lease.Watchdog;
import io.holdfast.client.internal.protocol.ResponseReader;
import io.holdfast.client.spi.ClientClock;
import io.holdfast.client.spi.ClientPorts;
import io.holdfast.v1.GetLockResponse;
import io.holdfast.v1.ListLocksResponse;
import io.holdfast.v1.LockServiceGrpc;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A client of a Holdfast cluster. Thread safe; a process needs only one.
 *
 * <p>{@link #tryLock(String, Duration)} is the usual way to take a lock:
 *
 * <pre>{@code
 * try (HeldLock lock = client.tryLock("orders/42", Duration.ofSeconds(5))) {
 *     if (lock != null) {
 *         write(order, lock.token());
 *     }
 * }
 * }</pre>
 *
 * <p>The client renews the lock until it is closed. {@link #lock} and {@link #locks} offer other forms: locks of
 * {@code java.util.concurrent}, read-write locks, semaphores, sets of locks and elections. With
 * {@link #acquire(LockRequest)} you renew and release a lock yourself.
 *
 * <p>Calls block. Each call finds the leader, and repeats its request until the cluster answers or
 * {@link ClientBuilder#timeout} is over. The cluster applies a repeated request only once. Errors are
 * {@link HoldfastException}s, which tell whether the request may have had an effect.
 */
public final class HoldfastClient implements AutoCloseable {
    private final Router router;
    private final ClientClock clock;
    private final LockAcquirer acquirer;
    private final Holds holds;
    private final Sessions sessions;
    private final Executor executor;
    private final Watchdog watchdog;
    private final TransactionLocks transactions;
    private final Locks locks;
    private final String namespace;

    HoldfastClient(
            Router router,
            ClientPorts ports,
            Executor executor,
            CallbackExecutor reports,
            double drift,
            ClientObserver observer,
            String namespace) {
        this.namespace = namespace;
        this.router = router;
        this.clock = ports.clock();
        this.executor = executor;
        RequestTags tags = new RequestTags(router);
        HoldRegistry registry = new HoldRegistry(clock, router.cluster()::clusterId);
        router.cluster().onClusterReplaced(registry::clusterReplaced);
        HoldCalls calls = new HoldCalls(router, tags, registry);
        this.acquirer = new LockAcquirer(router, tags, calls, clock, drift, observer);
        this.holds = new Holds(router, tags, calls, clock, drift);

        this.watchdog = new Watchdog(
                clock,
                ports.scheduler(),
                reports,
                LeaseStream.forAll(router, clock, ports.scheduler(), observer, reports),
                observer,
                registry);
        this.sessions = new Sessions(router, clock, drift, watchdog);
        this.transactions = new TransactionLocks();
        this.locks = new Locks(this, watchdog, transactions);
        if (observer instanceof ObserverGroup group) {
            group.listenToGuards();
        }
    }

    /**
     * Creates a client with default settings. It connects when it is first used.
     *
     * @param endpoints host:port of some nodes; the client finds the others
     * @return the client
     */
    public static HoldfastClient connect(String... endpoints) {
        return builder().endpoints(Arrays.asList(endpoints)).build();
    }

    /**
     * Creates a client from the variables {@code HOLDFAST_ENDPOINTS}, {@code HOLDFAST_TLS_CA} and so on; see
     * {@link ClientBuilder#fromEnvironment}.
     *
     * @return the client
     * @throws HoldfastException.InvalidArgument if a variable is invalid
     */
    public static HoldfastClient fromEnvironment() {
        return builder().fromEnvironment().build();
    }

    /** {@return a builder with default settings} */
    public static ClientBuilder builder() {
        return new ClientBuilder();
    }

    /**
     * Takes a lock, and renews it until it is closed.
     *
     * @param name the lock
     * @param maxWait how long to wait for it; zero does not wait, {@link LockRequest#FOREVER} has no limit
     * @return the lock, to be closed; null if another client holds it for longer than that. A try-with-resources
     *     statement accepts null
     * @throws HoldfastException if no leader answers in time, or the request is invalid
     * @throws InterruptedException if the thread is interrupted; the place in the queue is given up
     */
    @CheckReturnValue
    public @Nullable HeldLock tryLock(String name, Duration maxWait) throws InterruptedException {
        return tryLock(LockRequest.of(name).withMaxWait(maxWait));
    }

    /**
     * Takes a lock with other settings, such as a TTL, and renews it until it is closed.
     *
     * @param request the lock, how long to wait for it, and the settings; its owner must be a one-shot owner
     * @return as {@link #tryLock(String, Duration)}
     * @throws HoldfastException as {@link #tryLock(String, Duration)}
     * @throws InterruptedException as {@link #tryLock(String, Duration)}
     */
    @CheckReturnValue
    public @Nullable HeldLock tryLock(LockRequest request) throws InterruptedException {
        return tryLock(request, RenewalTerms.PLAIN, KeepAlive.NO_LISTENER);
    }

    /**
     * Takes a lock, and renews it as long as the terms permit.
     *
     * @param request as in {@link #tryLock(LockRequest)}
     * @param terms until when to renew the lock
     * @param listener is told about renewals and the loss of the lock
     * @return as {@link #tryLock(String, Duration)}
     * @throws HoldfastException as {@link #tryLock(String, Duration)}
     * @throws InterruptedException as {@link #tryLock(String, Duration)}
     */
    @CheckReturnValue
    public @Nullable HeldLock tryLock(LockRequest request, RenewalTerms terms, LeaseListener listener)
            throws InterruptedException {
        return locks.tryHold(request, terms, listener);
    }

    /**
     * Returns a lock as a {@link java.util.concurrent.locks.Lock}. This call does not lock it. See {@link Locks} for
     * other forms.
     *
     * @param name the lock
     * @return an object that uses no resources until it is locked
     */
    public HoldfastLock lock(String name) {
        return locks.lock(name);
    }

    /** {@return other forms of locks that are renewed while they are held} */
    public Locks locks() {
        return locks;
    }

    /** {@return the calls that can take long, as futures} */
    public AsyncCalls async() {
        return new AsyncCalls(this, executor);
    }

    /**
     * Acquires a lock that the caller renews and releases. Usually {@link #tryLock(String, Duration)} is the better
     * choice.
     *
     * @param request the lock, its owner, and how long to wait
     * @return granted, or why not
     * @throws HoldfastException if no leader answers in time, or the request is invalid. If the lock was granted
     *     nevertheless, it expires after its TTL
     * @throws InterruptedException if the thread is interrupted; the place in the queue is given up
     */
    @CheckReturnValue
    public Acquisition acquire(LockRequest request) throws InterruptedException {
        return acquire(request, holder -> {});
    }

    /**
     * Acquires a lock, and reports who holds it while the call waits.
     *
     * @param request as in {@link #acquire(LockRequest)}
     * @param waiting receives the present holder, about every 3 s
     * @return granted, or why not
     * @throws HoldfastException as {@link #acquire(LockRequest)}
     * @throws InterruptedException as {@link #acquire(LockRequest)}
     */
    @CheckReturnValue
    public Acquisition acquire(LockRequest request, Consumer<Holder> waiting) throws InterruptedException {
        return acquisition(send(request, router.timeout(), waiting, false));
    }

    /** Acquires a lock, and searches for a leader no longer than given. */
    Acquisition acquire(LockRequest request, Duration search, Consumer<Holder> waiting) throws InterruptedException {
        return acquisition(send(request, search, waiting, true));
    }

    /** Acquires a lock, with a result that can be undone. */
    LockAcquirer.Result send(LockRequest request, Duration search, Consumer<Holder> waiting, boolean isManaged)
            throws InterruptedException {
        return acquirer.acquire(request, transactions.idOfRequest(), atMostTimeout(search), waiting, isManaged);
    }

    static Acquisition acquisition(LockAcquirer.Result result) {
        return result instanceof LockAcquirer.Result.Granted granted
                ? new Acquisition.Granted(grants(granted).get(0))
                : ((LockAcquirer.Result.Refused) result).why();
    }

    /**
     * Acquires several locks, all or none. The caller renews and releases them.
     *
     * @param request the locks, their owner, and how long to wait
     * @return all granted with one token, or why not
     * @throws HoldfastException as {@link #acquire(LockRequest)}
     * @throws InterruptedException as {@link #acquire(LockRequest)}
     */
    @CheckReturnValue
    public LockSetAcquisition acquireAll(LockSetRequest request) throws InterruptedException {
        return acquireAll(request, holder -> {});
    }

    /**
     * Acquires several locks, all or none, and reports who holds one of them while the call waits.
     *
     * @param request as in {@link #acquireAll(LockSetRequest)}
     * @param waiting receives the present holder of the first lock that is not free, about every 3 s
     * @return all granted with one token, or why not
     * @throws HoldfastException as {@link #acquire(LockRequest)}
     * @throws InterruptedException as {@link #acquire(LockRequest)}
     */
    @CheckReturnValue
    public LockSetAcquisition acquireAll(LockSetRequest request, Consumer<Holder> waiting) throws InterruptedException {
        return setAcquisition(sendAll(request, router.timeout(), waiting, false));
    }

    /** Acquires several locks, and searches for a leader no longer than given. */
    LockSetAcquisition acquireAll(LockSetRequest request, Duration search, Consumer<Holder> waiting)
            throws InterruptedException {
        return setAcquisition(sendAll(request, search, waiting, true));
    }

    /** Acquires several locks, with a result that can be undone. */
    LockAcquirer.Result sendAll(LockSetRequest request, Duration search, Consumer<Holder> waiting, boolean isManaged)
            throws InterruptedException {
        return acquirer.acquireAll(request, transactions.idOfRequest(), atMostTimeout(search), waiting, isManaged);
    }

    static LockSetAcquisition setAcquisition(LockAcquirer.Result result) {
        return result instanceof LockAcquirer.Result.Granted granted
                ? new LockSetAcquisition.Granted(new LockSetGrant(granted.token(), grants(granted)))
                : new LockSetAcquisition.NotGranted(((LockAcquirer.Result.Refused) result).why());
    }

    private Duration atMostTimeout(Duration search) {
        return search.compareTo(router.timeout()) < 0 ? search : router.timeout();
    }

    private static List<Grant> grants(LockAcquirer.Result.Granted granted) {
        return IntStream.range(0, granted.holds().size())
                .mapToObj(i ->
                        new Grant(granted.holds().get(i), granted.local().get(i), granted.local(), granted.lease()))
                .toList();
    }

    /**
     * Releases a lock. {@link Grant#isHeld} returns false from now on, whatever the result is.
     *
     * @param grant the grant
     * @return released, or that it was no longer held
     * @throws IllegalStateException if a guard has written under this grant in a transaction that is still open; the
     *     lock then stays held
     * @throws HoldfastException if no leader answers in time; the lock becomes free when its lease expires
     * @throws InterruptedException if the thread is interrupted; the lock becomes free when its lease expires
     */
    public ReleaseResult release(Grant grant) throws InterruptedException {
        grant.end(); // before the request is sent: from then on, another client can get the lock
        return release(grant.name(), grant.owner(), OptionalLong.of(grant.token()));
    }

    /**
     * Releases a lock.
     *
     * @param name the lock
     * @param owner who holds it
     * @param token if present, the lock is released only if it has this token
     * @return released, or that it was not held
     * @throws IllegalStateException as {@link #release(Grant)}
     * @throws HoldfastException if no leader answers in time, or the request is invalid
     * @throws InterruptedException if the thread is interrupted
     */
    public ReleaseResult release(String name, Owner owner, OptionalLong token) throws InterruptedException {
        return holds.release(name, owner, token, 0);
    }

    /**
     * Releases some permits of a semaphore. When the last one is released, the hold ends.
     *
     * @param name the semaphore
     * @param owner who holds the permits
     * @param token if present, only permits with this token are released
     * @param permits how many, 1 to 1,000,000
     * @return released, in part or completely, or why not
     * @throws HoldfastException if no leader answers in time, or the request is invalid
     * @throws InterruptedException if the thread is interrupted
     */
    public ReleaseResult releasePermits(String name, Owner owner, OptionalLong token, int permits)
            throws InterruptedException {
        if (permits < 1) {
            throw new HoldfastException.InvalidArgument(
                    "permits", "permits is " + permits + "; it must be 1 to 1000000");
        }
        return holds.release(name, owner, token, permits);
    }

    /**
     * Releases several locks at once. Locks that the owner does not hold are ignored.
     *
     * @param names the locks, 1 to 128, each once
     * @param owner who holds them
     * @param token if present, only locks with this token are released
     * @return released, with the greatest token; or that none was held
     * @throws HoldfastException if no leader answers in time, or the request is invalid
     * @throws InterruptedException if the thread is interrupted
     */
    public ReleaseResult releaseAll(List<String> names, Owner owner, OptionalLong token) throws InterruptedException {
        return holds.releaseAll(names, owner, token);
    }

    /**
     * Renews the lease of a one-shot owner. Never shortens it.
     *
     * @param name the lock
     * @param ownerId its owner
     * @param token if present, the lock is renewed only if it has this token
     * @param ttl the new TTL; empty keeps the present one
     * @return renewed, or that the lock was not held
     * @throws HoldfastException if no leader answers in time, or the request is invalid
     * @throws InterruptedException if the thread is interrupted
     */
    @CheckReturnValue
    public Renewal renew(String name, String ownerId, OptionalLong token, Optional<Duration> ttl)
            throws InterruptedException {
        return holds.renew(name, ownerId, token, ttl);
    }

    /**
     * Renews a grant of a one-shot owner until the returned object is closed. The other locks of its set are renewed
     * too, and if one of them is lost, all are.
     *
     * @param grant the grant
     * @param listener is told about renewals and the loss of the lock
     * @return stops the renewal when it is closed, but does not release the lock
     */
    public KeepAlive keepAlive(Grant grant, LeaseListener listener) {
        return keepAlive(grant, RenewalTerms.PLAIN, listener);
    }

    /**
     * Renews a grant of a one-shot owner as long as the terms permit.
     *
     * @param grant the grant
     * @param terms until when to renew it
     * @param listener is told about renewals and the loss of the lock
     * @return stops the renewal when it is closed, but does not release the lock
     */
    public KeepAlive keepAlive(Grant grant, RenewalTerms terms, LeaseListener listener) {
        return KeepAlive.start(watchdog, grant, terms, listener);
    }

    /** {@return what precedes the names of this client's locks in the cluster; see {@link ClientBuilder#namespace}} */
    public String namespace() {
        return namespace;
    }

    /** {@return other operations on locks that are held: convert, publish a value, hand over, revoke} */
    public Holds holds() {
        return holds;
    }

    /**
     * Asks whether a fencing token is still valid, for resources that cannot compare tokens themselves.
     *
     * @param name the lock
     * @param token the token
     * @return current, stale, or that the lock is free
     * @throws HoldfastException if no leader answers in time, or the request is invalid
     * @throws InterruptedException if the thread is interrupted
     */
    @CheckReturnValue
    public TokenCheck check(String name, long token) throws InterruptedException {
        return holds.check(name, token);
    }

    /**
     * Returns the state of a lock.
     *
     * @param name the lock
     * @param stale whether any node may answer without asking the leader; its answer can be out of date
     * @return the lock; empty if it is free
     * @throws HoldfastException if no node answers in time, or the request is invalid
     * @throws InterruptedException if the thread is interrupted
     */
    public Optional<LockInfo> get(String name, boolean stale) throws InterruptedException {
        GetLockResponse response = router.call(LockServiceGrpc.getGetLockMethod(), StaleReads.lockRequest(name, stale));
        return response.hasLock() ? Optional.of(ResponseReader.lock(response.getLock())) : Optional.empty();
    }

    /**
     * Lists the locks that are not free.
     *
     * @param prefix the start of their names; empty for all locks
     * @param stale as in {@link #get}
     * @return the locks, sorted by name
     * @throws HoldfastException if no node answers in time, or the request is invalid
     * @throws InterruptedException if the thread is interrupted
     */
    public List<LockInfo> list(String prefix, boolean stale) throws InterruptedException {
        List<LockInfo> all = new ArrayList<>();
        forEachPage(prefix, stale, all::addAll);
        return all;
    }

    /**
     * Reads the same locks as {@link #list} in pages, so that a large store needs little memory.
     *
     * @param prefix the start of their names; empty for all locks
     * @param stale as in {@link #get}
     * @param receiver gets at least one page, which can be empty, in the order of the names and in this thread
     * @throws HoldfastException if no node answers in time, or the request is invalid
     * @throws InterruptedException if the thread is interrupted
     */
    public void forEachPage(String prefix, boolean stale, Consumer<List<LockInfo>> receiver)
            throws InterruptedException {
        List<LockInfo> locks = List.of();
        ListLocksResponse page;
        do {
            page = router.call(LockServiceGrpc.getListLocksMethod(), StaleReads.pageRequest(prefix, locks, stale));
            locks = page.getLocksList().stream().map(ResponseReader::lock).toList();
            receiver.accept(locks);
        } while (page.getMore() && !locks.isEmpty());
    }

    /** {@return reads from one node that tell how old the answer can be, and work without a leader} */
    public StaleReads stale() {
        return new StaleReads(router);
    }

    /** {@return why a client waits, and who held a lock earlier} */
    public Inspection inspect() {
        return new Inspection(router);
    }

    /** {@return the record of jobs} */
    public Jobs jobs() {
        return new Jobs(router, acquirer);
    }

    /** {@return events of locks and sessions} */
    public Watches watches() {
        return new Watches(router, clock);
    }

    /** {@return sessions: one lease for many locks} */
    public Sessions sessions() {
        return sessions;
    }

    /**
     * Asks all members for their status. Members that do not answer within the timeout of this client are shown as
     * unreachable.
     *
     * @return the status of the cluster
     * @throws InterruptedException if the thread is interrupted
     */
    public ClusterStatus clusterStatus() throws InterruptedException {
        return new ClusterSurvey(router, clock).withDigests();
    }

    /**
     * Asks all members for their status, like {@link #clusterStatus()}. Without digests this is cheap, so programs can
     * repeat it.
     *
     * @param withDigests whether each node computes the hash of its state, for which it reads all leases
     * @return the status of the cluster
     * @throws InterruptedException if the thread is interrupted
     */
    public ClusterStatus clusterStatus(boolean withDigests) throws InterruptedException {
        return withDigests ? clusterStatus() : new ClusterSurvey(router, clock).withoutDigests();
    }

    /** {@return operations for administrators} */
    public ClusterAdmin admin() {
        return new ClusterAdmin(router, clock);
    }

    /**
     * Ends all renewals and connections. Calls that wait for a lock give up; this method waits for them, 2 s at most.
     * Locks and sessions that are still being renewed are reported as lost. The cluster keeps them until their leases
     * expire, so close locks before the client.
     */
    @Override
    public void close() {
        acquirer.close();
        watchdog.holds().close();
        watchdog.scheduler().close();
        router.close();
        if (watchdog.observer() instanceof ObserverGroup group) {
            group.stopListening();
        }
    }
}
