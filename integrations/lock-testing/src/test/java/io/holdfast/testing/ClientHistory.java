package io.holdfast.testing;

import io.holdfast.client.Acquisition;
import io.holdfast.client.AsyncCalls;
import io.holdfast.client.Conversion;
import io.holdfast.client.Grant;
import io.holdfast.client.HeldLock;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.HoldfastLock;
import io.holdfast.client.Holds;
import io.holdfast.client.KeepAlive;
import io.holdfast.client.LockRequest;
import io.holdfast.client.LockSetAcquisition;
import io.holdfast.client.LockSetRequest;
import io.holdfast.client.Mode;
import io.holdfast.client.Owner;
import io.holdfast.client.Renewal;
import io.holdfast.client.RenewalTerms;
import io.holdfast.client.SessionInfo;
import io.holdfast.client.SessionKeepAlive;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/**
 * Two applications use every operation of the real client on a few locks, while operators revoke and restore, threads
 * are interrupted, futures are cancelled, calls overlap, and messages are slow or lost. One seed determines everything.
 *
 * <p>Everything runs on the thread of the test. A call overlaps another one by starting while that waits for its
 * response.
 */
final class ClientHistory {
    private static final int STEPS = 16;
    private static final long MILLI = 1_000_000;
    private static final List<String> LOCKS = List.of("a", "b", "c");
    private static final String SEMAPHORE = "s";
    private static final Duration LONGEST_TTL = Duration.ofSeconds(6);

    /** What an application or an operator does. Steps that occur several times are more frequent. */
    private final List<Step> steps = List.of(
            new Step("tryLock", this::tryLock),
            new Step("holdAll", this::holdAll),
            new Step("lock", this::threadLock),
            new Step("campaign", this::campaign),
            new Step("semaphore", this::semaphore),
            new Step("acquire", this::acquire),
            new Step("acquire", this::acquire),
            new Step("acquire", this::acquire),
            new Step("acquireAll", this::acquireAll),
            new Step("async", this::async),
            new Step("keepAlive", this::keepAlive),
            new Step("renew", this::renew),
            new Step("openSession", this::openSession),
            new Step("closeSession", this::closeSession),
            new Step("close", this::close),
            new Step("release", this::release),
            new Step("convert", this::convert),
            new Step("handOff", this::handOff),
            new Step("proclaim", this::proclaim),
            new Step("revoke", this::revoke),
            new Step("revoke", this::revoke));

    private final long seed;
    private final SplittableRandom random;
    private final InMemoryHoldfast holdfast;
    private final CountingThread holder;
    private final ContractCheck check;
    private final HoldfastClient operator;
    private final List<App> apps = new ArrayList<>();
    private final List<String> trace = new ArrayList<>();
    private final List<Claim.Reports> interrupting = new ArrayList<>();
    private final boolean hasFaults;
    private Optional<InMemoryBackup> backup = Optional.empty();
    private Optional<Throwable> failure = Optional.empty();

    private interface Action {
        void run(App app) throws InterruptedException;
    }

    private record Step(String name, Action action) {}

    /** A living thread that counts its interrupts. */
    static final class CountingThread extends Thread {
        private final CompletableFuture<Boolean> end = new CompletableFuture<>();
        private int interrupts;

        @Override
        public void run() {
            var unused = end.join();
        }

        @Override
        public void interrupt() {
            interrupts++;
        }

        void finish() {
            end.complete(true);
        }
    }

    /** An application with its client. */
    final class App {
        final String name = "app" + apps.size();
        final Queue<Runnable> asyncCalls = new ArrayDeque<>();
        final HoldfastClient client =
                holdfast.newClient(it -> it.timeout(Duration.ofSeconds(3)).executor(asyncCalls::add));
        final VirtualProcess process = holdfast.of(client);
        final List<Grant> grants = new ArrayList<>();
        final Map<Owner, Claim> sessions = new LinkedHashMap<>();
        boolean hasThreadLock;
        boolean isFrozen;
        boolean isClosed;

        long now() {
            return process.nanoTime();
        }

        @Override
        public String toString() {
            return name;
        }
    }

    ClientHistory(InMemoryHoldfast holdfast, CountingThread holder, long seed) {
        this.seed = seed;
        this.random = new SplittableRandom(seed);
        this.holdfast = holdfast;
        this.holder = holder;
        this.check = new ContractCheck(holdfast);
        this.operator = holdfast.newClient();
        this.hasFaults = random.nextInt(3) > 0;
    }

    /** {@return the number of claims} */
    int claims() {
        return check.claims().size();
    }

    /** {@return the number of reported losses} */
    long losses() {
        return check.claims().stream()
                .filter(it -> !it.reports.losses.isEmpty())
                .count();
    }

    void run() {
        holder.interrupts = 0;
        holdfast.of(operator).seed(seed);
        // The client passes on no error of a step that runs inside its call, so the first one is kept.
        holdfast.clock().watch(() -> guarded(check::checkHolds));
        guarded(() -> {
            addApp();
            addApp();
        });
        for (int i = 0; i < STEPS && failure.isEmpty(); i++) {
            guarded(this::next);
        }
        guarded(this::finish);
        holdfast.clock().watch(() -> {});
        failure.ifPresent(cause -> {
            throw new AssertionError(
                    cause.getMessage() + "\nseed " + seed + ":\n  " + String.join("\n  ", trace), cause);
        });
    }

    private void guarded(Runnable part) {
        try {
            if (failure.isEmpty()) {
                part.run();
            }
        } catch (AssertionError | RuntimeException e) {
            failure = failure.or(() -> Optional.of(e));
        }
    }

    private void addApp() {
        App app = new App();
        apps.add(app);
        app.process.seed(random.nextLong());
        app.process.spoil(1 + 0.0099 * (2 * random.nextDouble() - 1), this::latency);
        if (hasFaults) {
            app.process.loseResponses(() -> random.nextInt(12) == 0);
            check.disturbed(app);
        }
        if (random.nextBoolean()) {
            perform(new Step("openSession", this::openSession), app);
        }
    }

    private long latency() {
        return (hasFaults && random.nextInt(16) == 0 ? random.nextInt(2_500) : 1 + random.nextInt(20)) * MILLI;
    }

    private void next() {
        App app = any(apps);
        switch (random.nextInt(50)) {
            case 0 -> backup = Optional.of(note("backup", holdfast.backup()));
            case 1 -> backup.ifPresent(this::restore);
            case 2 -> closeClient(app);
            case 3 -> freeze(app);
            case 4 -> cutOff(app);
            case 5, 6, 7, 8, 9, 10, 11, 12 -> pass(note("pass ms", random.nextInt(2_500)));
            default -> performDisturbed(app);
        }
        pass(0);
        check.checkHolds();
        check.checkReports();
    }

    private void finish() {
        pass(LONGEST_TTL.toMillis());
        check.checkHolds();
        check.checkReports();
        long losses = interrupting.stream().filter(it -> !it.losses.isEmpty()).count();
        if (holder.interrupts != losses) {
            throw new AssertionError(losses + " losses caused " + holder.interrupts + " interrupts");
        }
    }

    // ---- faults

    private void performDisturbed(App app) {
        Thread caller = Thread.currentThread();
        Runnable cancel = switch (random.nextInt(6)) {
            case 0 ->
                soon(() -> {
                    note("interrupt", app);
                    caller.interrupt();
                });
            case 1 ->
                soon(() -> {
                    check.disturbed(app); // its first call returns only after the second one
                    perform(any(steps), random.nextInt(4) == 0 ? any(apps) : app);
                });
            default -> () -> {};
        };
        perform(any(steps), app);
        cancel.run();
        boolean unused = Thread.interrupted();
    }

    private Runnable soon(Runnable action) {
        return holdfast.clock()
                .after(random.nextInt(random.nextInt(4) == 0 ? 1_500 : 30) * MILLI, () -> guarded(action));
    }

    private void perform(Step step, App app) {
        if (app.isFrozen) {
            return;
        }
        note(step.name, app);
        try {
            step.action.run(app);
        } catch (HoldfastException.ServerFault | HoldfastException.InvalidArgument e) {
            throw e;
        } catch (HoldfastException | InterruptedException e) {
            note("  failed", e.getClass().getSimpleName());
        }
        check.checkHolds();
    }

    private void restore(InMemoryBackup from) {
        note("restore", "");
        apps.forEach(check::restored);
        holdfast.restore(from);
    }

    private void closeClient(App app) {
        if (random.nextBoolean()) {
            check.disturbed(note("close client", app));
            app.isClosed = true;
            app.client.close();
        }
    }

    private void freeze(App app) {
        check.disturbed(note("freeze", app));
        app.isFrozen = true;
        holdfast.freeze(app.client);
        pass(random.nextInt(5_000));
        app.isFrozen = false;
        holdfast.thaw(app.client);
    }

    private void cutOff(App app) {
        check.disturbed(note("cut off", app));
        holdfast.cutOff(app.client);
        var unused = holdfast.clock().after(random.nextInt(5_000) * MILLI, () -> holdfast.reconnect(app.client));
    }

    private void revoke(App app) throws InterruptedException {
        if (app.grants.isEmpty()) {
            return;
        }
        Grant grant = recent(app.grants);
        Duration grace = Duration.ofMillis(random.nextBoolean() ? 0 : random.nextInt(4_000));
        note("  " + grant.name() + "#" + grant.token() + " grace", grace);
        apps.forEach(it -> check.revoked(it, grant.name()));
        operator.holds().revoke(grant.name(), grant.token(), grace, "test", "");
    }

    // ---- locks that the client renews

    private void tryLock(App app) throws InterruptedException {
        Claim.Reports reports = new Claim.Reports();
        HeldLock lock = app.client.tryLock(request(Owner.random()), terms(app, reports), reports);
        if (lock != null) {
            claim("lock", app, lock, reports);
        }
    }

    private void holdAll(App app) throws InterruptedException {
        Claim.Reports reports = new Claim.Reports();
        claim(
                "set",
                app,
                app.client.locks().holdAll(setRequest(Owner.random()), terms(app, reports), reports),
                reports);
    }

    private void campaign(App app) throws InterruptedException {
        app.client
                .locks()
                .election(any(LOCKS))
                .tryCampaign(app.name, patience())
                .ifPresent(it -> claimByFuture("leadership", app, it));
    }

    private void semaphore(App app) throws InterruptedException {
        app.client
                .locks()
                .semaphore(SEMAPHORE, 3)
                .tryAcquire(1 + random.nextInt(2), patience())
                .ifPresent(it -> claimByFuture("permits", app, it));
    }

    private void threadLock(App app) throws InterruptedException {
        List<String> names = random.nextBoolean() ? List.of(any(LOCKS)) : twoLocks();
        HoldfastLock lock = names.size() == 1 && random.nextBoolean()
                ? (HoldfastLock)
                        app.client.locks().readWriteLock(names.getFirst()).readLock()
                : app.client.locks().multiLock(names.toArray(String[]::new));
        // Overlapping calls would share this thread, which real threads never do.
        if (app.hasThreadLock) {
            return;
        }
        app.hasThreadLock = true;
        boolean isLocked = false;
        try {
            isLocked = lock.tryLock(patience().toMillis(), TimeUnit.MILLISECONDS);
        } finally {
            app.hasThreadLock = isLocked;
        }
        if (!isLocked) {
            return;
        }

        // It shows no deadline, so the check allows it a whole TTL to learn of a revocation.
        Claim claim = new Claim("thread lock", app, lock::isHeldByCurrentThread, app::now, Duration.ofSeconds(10));
        names.forEach(name -> claim.parts.add(new Claim.Part(name, lock.token(), app.now())));
        var unused = lock.lostFuture()
                .thenAccept(lost -> claim.reports.losses.add(lost.reason().name()));
        claim.isRenewed = true;
        claim.close = lock::unlock;
        add(claim);
    }

    private RenewalTerms terms(App app, Claim.Reports reports) {
        interrupting.add(reports);
        RenewalTerms terms = RenewalTerms.PLAIN.withHolder(holder).interruptingHolder();
        if (random.nextInt(10) > 0) {
            return terms;
        }
        check.disturbed(app);
        Duration limit = Duration.ofMillis(1 + random.nextInt(3_000));
        return random.nextBoolean() ? terms.withMaxHold(limit) : terms.withProgressWithin(limit);
    }

    private void claimByFuture(String kind, App app, HeldLock lock) {
        Claim.Reports reports = new Claim.Reports();
        var unused = lock.lostFuture()
                .thenAccept(lost -> reports.losses.add(lost.reason().name()));
        claim(kind, app, lock, reports);
    }

    private void claim(String kind, App app, HeldLock lock, Claim.Reports reports) {
        Claim claim = new Claim(
                kind,
                app,
                lock::isHeld,
                lock::deadlineNanos,
                lock.grants().getFirst().ttl());
        lock.grants().forEach(grant -> claim.parts.add(part(app, grant)));
        claim.isRenewed = true;
        claim.reports = reports;
        claim.lostFuture = Optional.of(lock.lostFuture());
        claim.close = lock::close;
        app.grants.addAll(lock.grants());
        add(claim);
    }

    private void close(App app) {
        List<Claim> open = check.claims().stream()
                .filter(it -> it.app == app && it.isRenewed && !it.isClosed)
                .toList();
        if (open.isEmpty()) {
            return;
        }
        Claim claim = note("  of", any(open));
        claim.isClosed = true;
        boolean wasHeld = claim.isHeld.getAsBoolean();
        try {
            claim.close.run();
        } catch (HoldfastException.LeaseLost e) {
            if (wasHeld) {
                check.requireCause(claim, e.toString());
            }
        }
    }

    // ---- grants

    private void acquire(App app) throws InterruptedException {
        received(app, app.client.acquire(request(owner(app))));
    }

    private void acquireAll(App app) throws InterruptedException {
        received(app, app.client.acquireAll(setRequest(owner(app))));
    }

    private void async(App app) {
        Claim.Reports reports = new Claim.Reports();
        AsyncCalls async = app.client.async();
        CompletableFuture<?> future = switch (random.nextInt(4)) {
            case 0 -> async.acquireAll(setRequest(owner(app)));
            case 1 -> async.hold(request(Owner.random()), RenewalTerms.PLAIN, reports);
            default -> async.acquire(request(owner(app)));
        };
        Runnable cancel = random.nextBoolean() ? soon(() -> note("  cancel", future.cancel(true))) : () -> {};
        app.asyncCalls.remove().run();
        cancel.run();
        if (future.state() == Future.State.SUCCESS) {
            if (future.resultNow() instanceof HeldLock lock) {
                claim("lock", app, lock, reports);
            } else {
                received(app, future.resultNow());
            }
        }
    }

    private void received(App app, Object result) {
        List<Grant> grants = switch (result) {
            case Acquisition.Granted it -> List.of(it.grant());
            case LockSetAcquisition.Granted it -> it.grant().grants();
            case Conversion.Converted it -> List.of(it.grant());
            case Renewal.Renewed it -> List.of(it.grant());
            default -> List.of();
        };
        for (Grant grant : grants) {
            Claim session = app.sessions.get(grant.owner());
            Claim claim = new Claim(
                    session == null ? "grant" : "session's grant",
                    app,
                    grant::isHeld,
                    grant::deadlineNanos,
                    grant.ttl());
            claim.parts.add(part(app, grant));
            if (session != null && grant.isHeld()) {
                session.parts.add(part(app, grant));
            }
            app.grants.add(grant);
            add(claim);
        }
    }

    private void keepAlive(App app) {
        anyGrant(app)
                .filter(it -> it.owner() instanceof Owner.OneShot && it.isHeld())
                .ifPresent(grant -> {
                    Claim.Reports reports = new Claim.Reports();
                    if (grant.remaining().toMillis() < 500) {
                        check.disturbed(app); // the first renewal can come too late
                    }
                    KeepAlive renewal = app.client.keepAlive(grant, terms(app, reports), reports);
                    Claim claim = new Claim("renewed grant", app, grant::isHeld, grant::deadlineNanos, grant.ttl());
                    claim.parts.add(part(app, grant));
                    claim.reports = reports;
                    claim.lostFuture = Optional.of(renewal.lostFuture());
                    claim.close = renewal::close;
                    // Closing a lock with the same grant releases it, which is no loss.
                    claim.isRenewed = check.claims().stream()
                            .noneMatch(it -> it.app == app && !it.kind.endsWith("grant") && shares(it, grant));
                    add(claim);
                });
    }

    private void renew(App app) throws InterruptedException {
        Optional<Grant> grant = anyGrant(app);
        if (grant.isEmpty()) {
            return;
        }
        switch (grant.get().owner()) {
            case Owner.Session session -> note("  exists", app.client.sessions().renew(session.id()));
            case Owner.OneShot owner ->
                received(
                        app,
                        app.client.renew(
                                grant.get().name(),
                                owner.id(),
                                token(grant.get()),
                                random.nextBoolean() ? Optional.empty() : Optional.of(ttl())));
        }
    }

    private void proclaim(App app) throws InterruptedException {
        for (Grant grant : anyGrant(app).stream().toList()) {
            app.client.holds().proclaim(grant.name(), grant.owner(), token(grant), "value");
        }
    }

    private void release(App app) throws InterruptedException {
        for (Grant grant : anyGrant(app).stream().toList()) {
            int form = random.nextInt(5);
            List<String> names = form == 0 ? LOCKS : List.of(grant.name());
            givingUp(app, grant.owner(), names);
            if (form >= 3) {
                // A release through the grant is no loss.
                check.claims().stream()
                        .filter(it -> it.app == app && shares(it, grant))
                        .forEach(it -> it.isRenewed = false);
            }
            switch (form) {
                case 0 -> app.client.releaseAll(names, grant.owner(), token(grant));
                case 1 -> app.client.release(grant.name(), grant.owner(), token(grant));
                case 2 -> app.client.releasePermits(grant.name(), grant.owner(), token(grant), 1);
                case 3 -> app.client.release(grant);
                default -> {
                    var unused = app.client.async().release(grant);
                    app.asyncCalls.remove().run();
                }
            }
        }
    }

    private void convert(App app) throws InterruptedException {
        for (Grant grant : anyGrant(app).stream().toList()) {
            givingUp(app, grant.owner(), List.of(grant.name()));
            Holds holds = app.client.holds();
            received(
                    app,
                    switch (random.nextInt(3)) {
                        case 0 -> holds.downgrade(grant);
                        case 1 -> holds.upgrade(grant);
                        default -> holds.convert(grant.name(), grant.owner(), OptionalLong.empty(), Mode.SHARED);
                    });
        }
    }

    private void handOff(App app) throws InterruptedException {
        for (Grant grant : anyGrant(app).stream().toList()) {
            givingUp(app, grant.owner(), List.of(grant.name()));
            var unused =
                    app.client.holds().handOff(grant.name(), grant.owner(), token(grant), owner(any(apps)), ttl(), "");
        }
    }

    /** An application that gives up locks no longer relies on them because its session is alive. */
    private void givingUp(App app, Owner owner, List<String> names) {
        check.disturbed(app);
        Claim session = app.sessions.get(owner);
        if (session != null) {
            session.parts.removeIf(it -> names.contains(it.name()));
        }
    }

    // ---- sessions

    private void openSession(App app) throws InterruptedException {
        SessionInfo session = app.client.sessions().open(ttl(), app.name);
        Claim.Reports reports = new Claim.Reports();
        SessionKeepAlive alive = app.client.sessions().keepAlive(session, reports);
        Claim claim = new Claim("session", app, alive::isAlive, alive::deadlineNanos, session.ttl());
        claim.isRenewed = true;
        claim.reports = reports;
        claim.close = alive::close;
        app.sessions.put(new Owner.Session(session.id()), claim);
        add(claim);
    }

    private void closeSession(App app) throws InterruptedException {
        if (!app.sessions.isEmpty() && random.nextBoolean()) {
            check.disturbed(app);
            app.client.sessions().close(((Owner.Session) any(List.copyOf(app.sessions.keySet()))).id());
        }
    }

    // ---- choices

    private Owner owner(App app) {
        if (!app.sessions.isEmpty() && random.nextInt(4) > 0) {
            return recent(List.copyOf(app.sessions.keySet()));
        }
        return random.nextBoolean() ? new Owner.OneShot(app.name) : Owner.random();
    }

    private LockRequest request(Owner owner) {
        LockRequest request = switch (random.nextInt(6)) {
            case 0 -> LockRequest.of(SEMAPHORE).withPermits(2, 3);
            case 1, 2 -> LockRequest.of(any(LOCKS)).shared();
            default -> LockRequest.of(any(LOCKS));
        };
        return note(
                "  of " + request.name() + (owner instanceof Owner.Session ? " in a session" : ""),
                request.withOwner(owner).withTtl(ttl()).withMaxWait(patience()),
                "");
    }

    private LockSetRequest setRequest(Owner owner) {
        return LockSetRequest.of(note("  of", twoLocks()).toArray(String[]::new))
                .withOwner(owner)
                .withTtl(ttl())
                .withMaxWait(patience());
    }

    private List<String> twoLocks() {
        String without = any(LOCKS);
        return LOCKS.stream().filter(it -> !it.equals(without)).toList();
    }

    private Duration ttl() {
        return Duration.ofMillis(random.nextLong(2_000, LONGEST_TTL.toMillis()));
    }

    private Duration patience() {
        return Duration.ofMillis(random.nextBoolean() ? 0 : random.nextInt(2_000));
    }

    private OptionalLong token(Grant grant) {
        return random.nextInt(3) == 0 ? OptionalLong.empty() : OptionalLong.of(grant.token());
    }

    private Optional<Grant> anyGrant(App app) {
        Optional<Grant> grant = app.grants.isEmpty() ? Optional.empty() : Optional.of(recent(app.grants));
        grant.ifPresent(it -> note("  of", it.name() + "#" + it.token()));
        return grant;
    }

    private <T> T recent(List<T> all) {
        return any(all.subList(Math.max(0, all.size() - 3), all.size()));
    }

    private <T> T any(List<T> all) {
        return all.get(random.nextInt(all.size()));
    }

    private static boolean shares(Claim claim, Grant grant) {
        return !claim.kind.equals("session") && claim.parts.stream().anyMatch(it -> it.token() == grant.token());
    }

    private static Claim.Part part(App app, Grant grant) {
        return new Claim.Part(grant.name(), grant.token(), app.now());
    }

    private void add(Claim claim) {
        check.claims().add(note("  got", claim));
    }

    private void pass(long millis) {
        holdfast.advance(Duration.ofMillis(millis));
    }

    private <T> T note(String what, T value) {
        return note(what, value, value instanceof InMemoryBackup ? "" : value);
    }

    private <T> T note(String what, T value, Object shown) {
        if (failure.isEmpty()) {
            trace.add((holdfast.clock().nanoTime() - VirtualClock.START_NANOS) / MILLI + " ms: " + what + " " + shown);
        }
        return value;
    }
}
