package io.holdfast.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.GenerationMode;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.ShrinkingMode;
import net.jqwik.api.Tag;
import net.jqwik.api.lifecycle.AfterProperty;
import net.jqwik.api.lifecycle.BeforeProperty;
import org.slf4j.LoggerFactory;

/**
 * A client reports a lock as held only while the cluster has it, and reports each loss once (invariant I10).
 *
 * <p>{@code -Dholdfast.histories=N} sets the number of histories, and {@code -Dholdfast.seed=S} the seed of the first.
 */
@Tag("slow")
class HoldContractTest {
    private static final long FIRST_SEED = Long.getLong("holdfast.seed", 1);
    private static final int HISTORIES =
            Integer.getInteger("holdfast.histories", Boolean.getBoolean("holdfast.nightly") ? 10_000 : 500);

    private final ClientHistory.CountingThread holder = new ClientHistory.CountingThread();
    private long histories;
    private long claims;
    private long losses;

    @BeforeProperty
    void start() {
        // Otherwise each loss logs a line. While another test initializes logging, the logger is a substitute.
        await().until(() -> LoggerFactory.getILoggerFactory() instanceof LoggerContext);
        ((Logger) await("the start of logging")
                        .pollInSameThread()
                        .until(() -> LoggerFactory.getLogger("io.holdfast"), Logger.class::isInstance))
                .setLevel(Level.ERROR);
        holder.start();
    }

    @AfterProperty
    void stop() {
        holder.finish();
        if (histories >= 100) { // otherwise the histories would prove nothing
            assertThat(claims).isGreaterThan(2 * histories);
            assertThat(losses).isGreaterThan(histories / 2);
        }
    }

    @Provide
    Arbitrary<Long> seeds() {
        return Arbitraries.longs().between(FIRST_SEED, FIRST_SEED + HISTORIES - 1);
    }

    @Property(tries = Integer.MAX_VALUE, generation = GenerationMode.EXHAUSTIVE, shrinking = ShrinkingMode.OFF)
    void a_lock_is_reported_as_held_only_while_the_cluster_has_it(@ForAll("seeds") long seed) {
        try (InMemoryHoldfast holdfast = InMemoryHoldfast.startWithBuffer(64)) {
            ClientHistory history = new ClientHistory(holdfast, holder, seed);
            history.run();
            histories++;
            claims += history.claims();
            losses += history.losses();
        }
    }
}
