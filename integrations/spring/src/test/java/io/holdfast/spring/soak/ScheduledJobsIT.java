package io.holdfast.spring.soak;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.jepsen.process.JavaCommand;
import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.process.RealCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ten jobs in three applications, which are killed and frozen at random while the cluster loses its leader again and
 * again.
 *
 * <p>{@code -Dsoak.duration=PT5M} runs it for longer. {@code -Dholdfast.seed=N} repeats the choice of faults.
 */
@Tag("nightly")
class ScheduledJobsIT {
    private static final Logger LOG = LoggerFactory.getLogger(ScheduledJobsIT.class);
    private static final Duration DURATION = Duration.parse(
            System.getProperty("soak.duration", Boolean.getBoolean("holdfast.nightly") ? "PT5M" : "PT15S"));
    private static final int APPLICATIONS = 3;

    /** Together with a run of a job, shorter than {@code lockAtMostFor}, which is 15 s. */
    private static final int MOST_FROZEN_MILLIS = 5_000;

    @TempDir
    Path folder;

    private final JobRuns runs = new JobRuns();
    private final List<ApplicationProcess> applications = new ArrayList<>();
    private final long[] startNanos = new long[APPLICATIONS];

    private void startApplications(Map<String, String> settings) {
        for (int i = 0; i < APPLICATIONS; i++) {
            int process = i;
            Map<String, String> environment = new HashMap<>(settings);
            environment.put("SPRING_TASK_SCHEDULING_POOL_SIZE", Integer.toString(TenJobsApplication.JOBS));
            applications.add(new ApplicationProcess(
                    TenJobsApplication.class,
                    environment,
                    folder.resolve("application-" + i + ".log"),
                    line -> runs.read(process, line)));
        }
        for (int i = 0; i < APPLICATIONS; i++) {
            start(i);
        }
        awaitJobs();
    }

    private void start(int process) {
        startNanos[process] = System.nanoTime();
        applications.get(process).start();
    }

    /** Waits until each job could have run once more. */
    private void awaitJobs() {
        int goal = runs.count() + TenJobsApplication.JOBS;
        Awaitility.await("jobs").atMost(Duration.ofMinutes(3)).until(() -> runs.count() >= goal);
    }

    private void kill(int process) {
        applications.get(process).close();
        // Its last output has been read.
        runs.killed(process, System.nanoTime());
    }

    private void killAll() {
        for (int i = 0; i < APPLICATIONS; i++) {
            kill(i);
        }
    }

    @Test
    void no_job_runs_twice_at_a_time() throws InterruptedException {
        long seed = Long.getLong("holdfast.seed", System.nanoTime());
        LOG.warn("Faults: -Dholdfast.seed={}", seed);
        Random random = new Random(seed);
        Duration leaderInterval = Duration.ofSeconds(Math.min(60, DURATION.toSeconds() / 2));
        int kills = 0;
        int freezes = 0;
        int leaders = 0;
        try (RealCluster cluster = RealCluster.start(folder.resolve("nodes"), 3, JavaCommand.likeThisJvm())) {
            startApplications(Map.of("HOLDFAST_ENDPOINTS", cluster.endpoints()));
            long start = System.nanoTime();
            long nextLeader = leaderInterval.toNanos() / 2;
            while (System.nanoTime() - start < DURATION.toNanos()) {
                Thread.sleep(random.nextInt(2_000, 5_000));
                int victim = random.nextInt(APPLICATIONS);
                // Each round makes the same choices, whatever the speed of the applications.
                boolean isKill = random.nextBoolean();
                int frozenMillis = random.nextInt(MOST_FROZEN_MILLIS);
                if (!runs.hasBegun(victim, startNanos[victim])) {
                    // It is still starting, which takes long on a busy machine.
                } else if (isKill) {
                    kill(victim);
                    start(victim);
                    kills++;
                } else {
                    applications.get(victim).freeze();
                    Thread.sleep(frozenMillis);
                    applications.get(victim).wake();
                    freezes++;
                }
                if (System.nanoTime() - start > nextLeader) {
                    nextLeader += leaderInterval.toNanos();
                    NodeProcess leader = cluster.leader();
                    leader.kill();
                    leader.start();
                    leaders++;
                }
            }
            awaitJobs();
            killAll();
        } finally {
            applications.forEach(ApplicationProcess::close);
        }

        LOG.warn(
                "{} runs of {} jobs in {} s; {} applications killed, {} frozen, {} leaders killed; at the same time: {};"
                        + " intervals of 2 s by runs of the job: {}",
                runs.count(),
                TenJobsApplication.JOBS,
                DURATION.toSeconds(),
                kills,
                freezes,
                leaders,
                runs.overlaps().size(),
                runs.intervalsByRuns());
        assertThat(runs.overlaps()).as("-Dholdfast.seed=%d", seed).isEmpty();
    }

    /** Shows that the test above finds jobs that run twice. */
    @Test
    void without_a_common_lock_jobs_run_twice_at_a_time() throws InterruptedException {
        try {
            startApplications(Map.of("JOBS_LOCKINPROCESS", "true"));
            Awaitility.await("a job that runs twice")
                    .atMost(Duration.ofMinutes(2))
                    .until(() -> !runs.overlaps().isEmpty());
        } finally {
            killAll();
        }
        LOG.warn(
                "Control: {} runs, at the same time: {}",
                runs.count(),
                runs.overlaps().size());
    }
}
