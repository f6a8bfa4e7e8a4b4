package io.holdfast.jepsen.broken;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.holdfast.jepsen.checker.Rules;
import io.holdfast.jepsen.checker.Verdict;
import io.holdfast.jepsen.evidence.Evidence;
import io.holdfast.jepsen.nemesis.Nemeses;
import io.holdfast.jepsen.network.ClockedHosts;
import io.holdfast.jepsen.network.ProxyNetwork;
import io.holdfast.jepsen.process.ClassArchive;
import io.holdfast.jepsen.process.JavaCommand;
import io.holdfast.jepsen.run.FaultRun;
import io.holdfast.jepsen.run.RunSpec;
import io.holdfast.jepsen.spec.TraceCheck;
import io.holdfast.support.Checkout;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Plants known errors in the product. The harness must find each of them in one of three runs with 30 seconds of
 * faults, and the traces must show those that change what nodes do.
 */
@Tag("convictions")
class ConvictionIT {
    private static final int SECONDS = 30;

    /** Some errors show only under one form of a fault, and a run has time for one or two random forms. */
    private static final int TRIES = 3;

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path folder;

    /** {@return all variants, or those whose names match the property {@code holdfast.planted}} */
    static Stream<Variant> variants() {
        String names = System.getProperty("holdfast.planted", ".*");
        return Stream.of(Variant.values()).filter(variant -> variant.name().matches(names));
    }

    @ParameterizedTest
    @MethodSource("variants")
    void the_harness_detects_a_broken_store(Variant variant) throws IOException, InterruptedException {
        boolean needsClocks = variant.nemeses().contains(Nemeses.CLOCKS);
        assumeTrue(!needsClocks || ClockedHosts.library().isPresent(), "needs the package faketime");
        JavaCommand java =
                ClassArchive.quick(BrokenProduct.in(JavaCommand.likeThisJvm(), folder.resolve("broken.jar"), variant));
        if (!needsClocks) {
            java = FaultRun.tracing(java);
        }
        boolean isConvicted = false;
        boolean isRefused = false;
        for (int seed = 1; seed <= TRIES && !(isConvicted && (isRefused || !variant.isVisibleInTraces())); seed++) {
            Path run = folder.resolve("run-" + seed);
            RunSpec spec = new RunSpec(
                    List.of(variant.workload()),
                    variant.nemeses(),
                    SECONDS,
                    seed,
                    variant.nodes(),
                    variant.clients(),
                    Math.min(3, variant.clients() / 3),
                    Long.getLong("holdfast.election-timeout", 0),
                    false,
                    0);
            long began = System.nanoTime();
            Evidence evidence = new FaultRun(spec, run, java, java, new FaultRun.Progress() {}).run(new ProxyNetwork());
            List<Verdict> verdicts = new ArrayList<>(Rules.check(evidence));
            List<String> refused = List.of();
            if (!needsClocks) {
                Verdict ofTraces = new TraceCheck(Checkout.file("jepsen-tests/spec")).check(TraceCheck.traces(run));
                verdicts.add(ofTraces);
                refused = ofTraces.problems();
            }
            List<Verdict> broken = broken(verdicts, variant);
            isConvicted |= !broken.isEmpty();
            isRefused |= !refused.isEmpty();
            System.out.printf(
                    "%s, seed %d, %d s: %s; traces: %s%n",
                    variant.description(),
                    seed,
                    TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - began),
                    told(broken),
                    refused.isEmpty() ? "allowed" : refused.getFirst());
        }
        assertThat(isConvicted)
                .as("%s; the runs are in %s", variant.description(), folder)
                .isTrue();
        // The traces show that error only if a node applies an entry after it has loaded a snapshot.
        if (variant != Variant.SNAPSHOT_WITHOUT_TOKENS) {
            assertThat(isRefused).as("the specification refuses a trace").isEqualTo(variant.isVisibleInTraces());
        }
    }

    private static List<Verdict> broken(List<Verdict> verdicts, Variant variant) {
        return verdicts.stream()
                .filter(verdict -> !verdict.valid() && variant.convictedBy().contains(verdict.checker()))
                .toList();
    }

    private static List<String> told(List<Verdict> broken) {
        return broken.stream()
                .map(verdict ->
                        verdict.checker() + " broken " + verdict.problems().size() + " times")
                .toList();
    }
}
