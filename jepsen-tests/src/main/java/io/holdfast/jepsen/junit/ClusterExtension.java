package io.holdfast.jepsen.junit;

import io.holdfast.jepsen.process.ClassArchive;
import io.holdfast.jepsen.process.RealCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.BlockingDeque;
import java.util.concurrent.LinkedBlockingDeque;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;

/**
 * Gives each test three healthy real nodes with all ports.
 *
 * <p>There are two such clusters, shared by all tests of a run, since a start costs seconds, and since a cluster that
 * has survived many faults reveals more errors than a fresh one. A class of tests has one for itself while it runs.
 * Tests use lock names of their own. If a test fails, its cluster is no longer used, its folder and logs are kept, and
 * the next test starts another.
 */
public final class ClusterExtension
        implements BeforeAllCallback, BeforeEachCallback, AfterEachCallback, ParameterResolver {
    private static final Namespace NAMESPACE = Namespace.create(ClusterExtension.class);
    private static final int NODES = 3;
    private static final int CLUSTERS = 2;
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final Duration POLL = Duration.ofMillis(50);

    @Override
    public void beforeAll(ExtensionContext context) {
        Clusters all = context.getRoot().getStore(NAMESPACE).computeIfAbsent(Clusters.class);
        context.getStore(NAMESPACE).put(Borrowed.class, all.borrow());
    }

    @Override
    public void beforeEach(ExtensionContext context) {
        // Conditions are met at once or after an election, which can be slow on a busy machine.
        Awaitility.setDefaultTimeout(PATIENCE);
        Awaitility.setDefaultPollInterval(POLL);
        Awaitility.setDefaultPollDelay(Duration.ZERO);
        shared(context).healthy();
    }

    @Override
    public void afterEach(ExtensionContext context) {
        Shared shared = shared(context);
        List<String> complaints = shared.complaints();
        if (context.getExecutionException().isPresent()) {
            System.getLogger(ClusterExtension.class.getName()).log(System.Logger.Level.ERROR, shared.setAside());
        } else if (!complaints.isEmpty()) {
            throw new AssertionError(String.join("\n", complaints) + "\n" + shared.setAside());
        }
    }

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        return parameter.getParameter().getType() == RealCluster.class;
    }

    @Override
    public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
        return shared(context).healthy();
    }

    private static Shared shared(ExtensionContext context) {
        return Objects.requireNonNull(context.getStore(NAMESPACE).get(Borrowed.class, Borrowed.class))
                .cluster();
    }

    /** The clusters that no test class uses at the moment. JUnit closes this pool after the last test. */
    private static final class Clusters implements AutoCloseable {
        /**
         * The cluster that was returned last comes first, so the second one starts only if two classes need one at a
         * time.
         */
        private final BlockingDeque<Shared> free = new LinkedBlockingDeque<>();

        Clusters() {
            for (int i = 1; i <= CLUSTERS; i++) {
                free.add(new Shared(String.valueOf(i)));
            }
        }

        Borrowed borrow() {
            try {
                return new Borrowed(free.take(), free);
            } catch (InterruptedException e) {
                throw new IllegalStateException(e);
            }
        }

        @Override
        public void close() {
            free.forEach(Shared::close);
        }
    }

    /** The cluster that one test class uses exclusively. JUnit closes it after the last test of the class. */
    private record Borrowed(Shared cluster, BlockingDeque<Shared> home) implements AutoCloseable {
        @Override
        public void close() {
            home.addFirst(cluster);
        }
    }

    /** Holds one cluster, and replaces it after a failed test. Only one thread uses it at a time. */
    private static final class Shared implements AutoCloseable {
        private final Path folder;
        private Optional<RealCluster> present = Optional.empty();
        private int started;

        Shared(String name) {
            String run = "run-" + System.currentTimeMillis() + "-"
                    + ProcessHandle.current().pid();
            folder = Path.of("target", "clusters", run, name).toAbsolutePath();
        }

        RealCluster healthy() {
            RealCluster cluster = present.orElseGet(() -> RealCluster.start(
                    folder.resolve("cluster-" + ++started),
                    NODES,
                    ClassArchive.quickJava(),
                    RealCluster.WITH_HTTP_PORT));
            present = Optional.of(cluster);
            cluster.heal();
            return cluster;
        }

        List<String> complaints() {
            return present.map(RealCluster::complaints).orElse(List.of());
        }

        String setAside() {
            String report = present.map(RealCluster::report).orElse("no cluster");
            present.ifPresent(RealCluster::keepFolder);
            close();
            present = Optional.empty();
            return report;
        }

        @Override
        public void close() {
            present.ifPresent(RealCluster::close);
        }
    }
}
