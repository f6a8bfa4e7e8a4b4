package io.holdfast.bench.features;

import static io.holdfast.bench.system.SystemType.ETCD;
import static io.holdfast.bench.system.SystemType.HOLDFAST;
import static io.holdfast.bench.system.SystemType.HOLDFAST_ETCD;
import static io.holdfast.bench.system.SystemType.HOLDFAST_HTTP;
import static io.holdfast.bench.system.SystemType.HOLDFAST_REDIS;
import static io.holdfast.bench.system.SystemType.HOLDFAST_ZOOKEEPER;
import static io.holdfast.bench.system.SystemType.REDIS;
import static io.holdfast.bench.system.SystemType.ZOOKEEPER;

import io.holdfast.bench.features.FeatureRow.Probe;
import io.holdfast.bench.features.FeatureRow.Side;
import io.holdfast.bench.features.LanguageDrivers.Language;
import io.holdfast.bench.load.StepTimes;
import io.holdfast.bench.system.LockSystem;
import io.holdfast.bench.system.SystemType;
import io.holdfast.bench.system.Testbed;
import io.holdfast.client.Acquisition;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.JobResult;
import io.holdfast.client.JobStart;
import io.holdfast.client.LockRequest;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Function;
import java.util.stream.Stream;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/** Defines the rows, and prepares a lock service when a row first needs it. Used by one thread. */
final class FeatureRows implements AutoCloseable {
    private static final Map<String, Integer> STORED = Map.of("few", 10, "many", 10_000);
    private static final List<SystemType> QUIET_SYSTEMS = List.of(ETCD, ZOOKEEPER, HOLDFAST);

    private final Testbed testbed;
    private final LanguageDrivers drivers;
    private final Path launcher;
    private final double warmSeconds;
    private final Duration quietTime;

    private final List<FeatureRow> rows = new ArrayList<>();
    private final Set<SystemType> warm = EnumSet.noneOf(SystemType.class);
    private final Set<String> stored = new HashSet<>();
    private final Map<SystemType, Future<Histogram>> quiet = new EnumMap<>(SystemType.class);
    private int commands;
    private @Nullable Accounts accounts;

    FeatureRows(Testbed testbed, LanguageDrivers drivers, Path launcher, double warmSeconds, Duration quietTime) {
        this.testbed = testbed;
        this.drivers = drivers;
        this.launcher = launcher;
        this.warmSeconds = warmSeconds;
        this.quietTime = quietTime;
    }

    /**
     * {@return the rows in the order of their measurement} The first need new servers, and the last fill the stores and
     * restart them.
     */
    List<FeatureRow> all() {
        rows.clear();
        for (int percent : List.of(50, 99)) {
            Function<SystemType, Probe> acquire = type -> _ -> quiet(type).getValueAtPercentile(percent) / 1e6;
            add("java: quiet cluster, 1 minute after a start, p" + percent, "ms", acquire, HOLDFAST, ETCD, ZOOKEEPER);
        }
        addLocks("java", HOLDFAST, ETCD, ZOOKEEPER);
        addLocks("http", HOLDFAST_HTTP, ETCD);
        addLocks("etcd port", HOLDFAST_ETCD, ETCD);
        addLocks("zookeeper port", HOLDFAST_ZOOKEEPER, ZOOKEEPER);
        addLocks("redis port", HOLDFAST_REDIS, REDIS);
        Function<SystemType, Probe> read = type ->
                seconds -> StepTimes.reads((LockSystem.Reads) with("few", type), name("few", type) + 1, seconds);
        add("java: read a lock", "ms", read, HOLDFAST, ETCD);
        add("etcd port: read a key", "ms", read, HOLDFAST_ETCD, ETCD);
        addTransactions("1 caller", 1, 1);
        addTransactions(Accounts.ROWS + " callers", Accounts.ROWS, Accounts.ROWS);
        addTransactions(Accounts.ROWS + " callers, one row", Accounts.ROWS, 1);
        addScheduledJob();
        addLanguage(Language.PYTHON, 16);
        addLanguage(Language.NODE, 64);
        addLanguage(Language.GO, 64);
        addCommands();
        add("node process: memory", "MiB", type -> _ -> StepTimes.mebibytesPerServer(warm(type)), HOLDFAST, ETCD);
        addLists("few");
        addLists("many");
        add("node process: restart after a kill of all", "ms", type -> _ -> restart(type), HOLDFAST, ETCD);
        return List.copyOf(rows);
    }

    private void add(String name, String unit, Function<SystemType, Probe> probe, SystemType own, SystemType... peers) {
        Function<SystemType, Side> side = type -> new Side(type.id(), probe.apply(type));
        rows.add(new FeatureRow(
                name, unit, side.apply(own), Stream.of(peers).map(side).toList()));
    }

    private void addLocks(String via, SystemType own, SystemType... peers) {
        add(via + ": lock, 1 caller", "ms", locks(1, false), own, peers);
        add(via + ": lock, 64 callers", "ms", locks(64, false), own, peers);
        add(via + ": hand-off, 32 callers", "ms", locks(32, true), own, peers);
    }

    private Function<SystemType, Probe> locks(int callers, boolean isOneLock) {
        return type -> seconds -> StepTimes.locks(warm(type), type + "-", callers, isOneLock, seconds);
    }

    private void addTransactions(String feature, int callers, int rowCount) {
        Probe guarded = seconds -> {
            var _ = warm(HOLDFAST);
            HoldfastClient client = testbed.client();
            Accounts table = accounts();
            return StepTimes.steps(callers, seconds, caller -> table.debitWithGuard(client, caller % rowCount));
        };
        Probe advisory = seconds -> {
            Accounts table = accounts();
            return StepTimes.steps(callers, seconds, caller -> table.debitWithAdvisoryLock(caller % rowCount));
        };
        rows.add(new FeatureRow(
                "java: locked transaction, " + feature,
                "ms",
                new Side(HOLDFAST.id(), guarded),
                List.of(new Side("postgres advisory lock", advisory))));
    }

    private Accounts accounts() throws SQLException {
        if (accounts == null) {
            accounts = new Accounts();
        }
        return accounts;
    }

    /** The other lock services keep no record of a job, so they only take a lock. */
    private void addScheduledJob() {
        Function<SystemType, Probe> job = type -> type != HOLDFAST
                ? locks(1, false).apply(type)
                : seconds -> {
                    var _ = warm(type);
                    HoldfastClient client = testbed.client();
                    return medianMillis(seconds, () -> runScheduledJob(client, "scheduled/" + commands++));
                };
        add("java: scheduled job with its record", "ms", job, HOLDFAST, ETCD, ZOOKEEPER);
    }

    private static void runScheduledJob(HoldfastClient client, String name) throws InterruptedException {
        Instant now = Instant.now();
        Instant day = now.truncatedTo(ChronoUnit.DAYS);
        JobStart.Period period = new JobStart.Period(
                "0 0 * * *", "UTC", day, day.plus(Duration.ofDays(1)), now, Duration.ZERO, Duration.ZERO, "");
        JobStart start = client.jobs().start(name, "", Duration.ZERO).withPeriod(period, false);
        if (!(start.acquire(LockRequest.of(name), _ -> {}) instanceof Acquisition.Granted granted)) {
            throw new IllegalStateException("the job " + name + " has got no lock");
        }
        start.ended(granted.grant(), JobResult.SUCCESS, 0);
        var _ = client.release(granted.grant());
    }

    /** {@return the ms from the end of all servers until all serve again} */
    private double restart(SystemType type) throws Exception {
        LockSystem system = warm(type);
        List<ProcessHandle> servers = system.servers();
        servers.forEach(ProcessHandle::destroyForcibly);
        servers.forEach(it -> it.onExit().join());
        return medianMillis(0, ((LockSystem.Leader) system)::revive);
    }

    @Override
    public void close() {
        if (accounts != null) {
            accounts.close();
        }
    }

    private void addLanguage(Language language, int callers) {
        String via = language.name().toLowerCase(Locale.ROOT);
        add(via + ": lock, 1 caller", "ms", driver(language, "lock", 1), HOLDFAST, ETCD);
        add(via + ": lock, " + callers + " callers", "ms", driver(language, "lock", callers), HOLDFAST, ETCD);
        // The other clients of etcd have no queue for a lock.
        SystemType[] withQueue = language == Language.GO ? new SystemType[] {ETCD} : new SystemType[0];
        add(via + ": hand-off, 8 callers", "ms", driver(language, "hand-off", 8), HOLDFAST, withQueue);
        add(via + ": shared lock, 8 callers", "ms", driver(language, "shared", 8), HOLDFAST);
        add(via + ": set of 50 locks", "ms", driver(language, "set", 1), HOLDFAST);
    }

    private Function<SystemType, Probe> driver(Language language, String feature, int callers) {
        return type -> seconds -> {
            var unused = warm(type == HOLDFAST ? HOLDFAST_HTTP : type);
            return drivers.measure(language, type, feature, callers, seconds);
        };
    }

    /** In a command, {} stands for a new number. */
    private void addCommands() {
        addCommand("--help", "few", "--help", "--help");
        addCommand("cluster status", "few", "cluster status", "endpoint status");
        addCommand("acquire", "few", "acquire taken{} --ttl 10s", "put taken{} x");
        addCommand("get", "few", "get few-holdfast-1", "get few-etcd-1");
        addCommand("why", "few", "why few-holdfast-1", "get few-etcd-1");
        addCommand("run", "few", "run job{} true", "lock job{} true");
        addCommand("run --once-per", "few", "run job{} --once-per 1h true", "lock job{} true");
        addCommand("run --schedule", "few", "run job{} --schedule @daily true", "lock job{} true");
        addCommand("jobs", "few", "jobs", "get --prefix few-etcd-");
    }

    private void addLists(String size) {
        String feature = String.format(Locale.ROOT, "list %,d", STORED.get(size));
        Function<SystemType, Probe> list = type -> seconds -> {
            LockSystem.Listing system = (LockSystem.Listing) with(size, type);
            return medianMillis(seconds, () -> {
                int count = system.list(name(size, type));
                if (count != Objects.requireNonNull(STORED.get(size))) {
                    throw new IOException("the list has " + count + " names");
                }
            });
        };
        add("java: " + feature, "ms", list, HOLDFAST, ETCD);
        add("etcd port: " + feature + " in pages", "ms", list, HOLDFAST_ETCD, ETCD);
        add("redis port: " + feature + " in pages", "ms", list, HOLDFAST_REDIS, REDIS);
        add("zookeeper port: " + feature, "ms", list, HOLDFAST_ZOOKEEPER, ZOOKEEPER);
        addCommand(feature, size, "list " + name(size, HOLDFAST), "get --prefix " + name(size, ETCD));
    }

    private void addCommand(String feature, String size, String ofHoldfast, String ofEtcd) {
        Function<SystemType, Probe> command = type -> seconds -> {
            var unused = with(size, type);
            Map<String, String> environment = testbed.environment(type);
            String program = type == ETCD ? "etcdctl" : launcher.toString();
            return medianMillis(seconds, () -> run(program, type == ETCD ? ofEtcd : ofHoldfast, environment));
        };
        add("command: " + feature, "ms", command, HOLDFAST, ETCD);
    }

    private void run(String program, String words, Map<String, String> environment)
            throws IOException, InterruptedException {
        List<String> line = new ArrayList<>(List.of(program));
        line.addAll(List.of(words.replace("{}", Integer.toString(commands++)).split(" ", -1)));
        ProcessBuilder builder = new ProcessBuilder(line).redirectOutput(Redirect.DISCARD);
        builder.environment().putAll(environment);
        Process process = builder.start();
        process.getOutputStream().close();
        String said = new String(process.getErrorStream().readAllBytes(), StandardCharsets.UTF_8);
        if (process.waitFor() != 0) {
            throw new IOException(String.join(" ", line) + " ended with " + process.exitValue() + ": " + said.strip());
        }
    }

    @FunctionalInterface
    private interface TimedStep {
        void run() throws Exception;
    }

    private static double medianMillis(double seconds, TimedStep step) throws Exception {
        List<Double> millis = new ArrayList<>();
        long first = System.nanoTime();
        do {
            long began = System.nanoTime();
            step.run();
            millis.add((System.nanoTime() - began) / 1e6);
        } while ((System.nanoTime() - first) / 1e9 < seconds);
        return FeatureRow.median(millis);
    }

    private LockSystem warm(SystemType type) throws Exception {
        LockSystem system = testbed.get(type);
        if (warm.add(type) && warmSeconds > 0 && type != ETCD && type != REDIS) { // these two need no compiler
            var unused = StepTimes.locks(system, type + "-", 16, false, warmSeconds);
        }
        return system;
    }

    private static String name(String size, SystemType type) {
        return size + "-" + (type.isVariant() ? "port-" : "") + type + "-";
    }

    /** {@return a lock service that contains few or many names} */
    private LockSystem with(String size, SystemType type) throws Exception {
        LockSystem system = warm(type);
        if (stored.add(name(size, type))) {
            ((LockSystem.Listing) system).store(name(size, type), Objects.requireNonNull(STORED.get(size)));
        }
        return system;
    }

    /** Measures all lock services at the same time, which their light load allows. Holdfast starts last. */
    private Histogram quiet(SystemType wanted) throws Exception {
        if (quiet.isEmpty()) {
            Map<SystemType, LockSystem> systems = new EnumMap<>(SystemType.class);
            for (SystemType type : QUIET_SYSTEMS) {
                if (testbed.missing(type).isEmpty()) {
                    systems.put(type, testbed.get(type));
                }
            }
            try (ExecutorService threads = Executors.newCachedThreadPool()) {
                systems.forEach((type, system) -> quiet.put(
                        type, threads.submit(() -> StepTimes.quietAcquires(system, Duration.ofMinutes(1), quietTime))));
            }
        }
        var unused = testbed.get(wanted); // says what is missing
        return Objects.requireNonNull(quiet.get(wanted)).get();
    }
}
