package io.holdfast.examples.stage;

import io.holdfast.examples.video.RenderWorker;
import io.holdfast.jepsen.process.ProgramProcess;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;

/**
 * Many workers render videos that take 30 s to 15 min each. One render in ten hangs just before its end, and some
 * processes are killed.
 *
 * @param videos the number of videos
 * @param processes the number of processes; one of them is killed in each batch, and another one replaces it
 * @param workers the number of workers in each process
 * @param speed how many times faster a render runs than in reality
 * @param lease the lease time of their locks, and the longest time without progress
 * @param leaderKills how often the leader is killed: once in each batch of work but the last
 */
public record VideoPipeline(int videos, int processes, int workers, int speed, Duration lease, int leaderKills)
        implements Story {
    private static final String LOCKS = "videos/";
    private static final String TABLES = """
            CREATE TABLE renders (video_id int PRIMARY KEY, seconds int, file text, last_fencing_token bigint);
            CREATE TABLE files (video_id int);
            CREATE FUNCTION see_file() RETURNS trigger LANGUAGE plpgsql AS
              $$ BEGIN INSERT INTO files VALUES (NEW.video_id); RETURN NULL; END $$;
            CREATE TRIGGER see_file AFTER UPDATE OF file ON renders FOR EACH ROW EXECUTE FUNCTION see_file();
            """;

    /** The time for a commit and until an idle worker looks for work again, on a busy machine. */
    private static final Duration SLACK = Duration.ofSeconds(3);

    /** A render that hangs while it holds a lock. */
    private record Hang(String lock, long atNanos) {}

    @Override
    public Figures play(Stage stage) throws InterruptedException {
        StageDatabase database = stage.database();
        database.run(TABLES);
        Queue<Hang> hangs = new ConcurrentLinkedQueue<>();
        ProgramOutput output = new ProgramOutput();
        Consumer<String> heard = line -> {
            if (line.startsWith("hangs ")) {
                hangs.add(new Hang(LOCKS + line.substring("hangs ".length()), System.nanoTime()));
            }
            output.accept(line);
        };
        List<ProgramProcess> running = new ArrayList<>();
        for (int i = 0; i < processes; i++) {
            running.add(process(stage, heard));
        }
        stage.say(videos + " videos, " + processes * workers + " workers in " + processes + " processes");
        Batches batches = new Batches(leaderKills + 1);
        for (int batch = 1; batch <= batches.count(); batch++) {
            long some =
                    stage.grants().count(LOCKS) + batches.numbers(videos, batch).count() / 2;
            database.run("INSERT INTO renders (video_id, seconds) SELECT id, 30 + random() * 870 FROM (VALUES "
                    + batches.rows(videos, batch) + ") AS batch (id)");
            stage.await("some are in work", () -> stage.grants().count(LOCKS) > some);
            ProgramProcess victim = running.remove(0);
            victim.close();
            stage.say("process " + victim.pid() + " is killed (SIGKILL), with " + workers + " workers");
            running.add(process(stage, heard));
            if (batch < batches.count()) {
                stage.killLeader();
            }
        }
        stage.await("all are rendered", () -> database.number("SELECT count(*) FROM renders WHERE file IS NULL") == 0);
        stage.say("all are rendered; those that hang wake up");
        stage.finish(running);
        output.showRefusal(stage);
        return figures(stage, hangs, output.refusals());
    }

    private ProgramProcess process(Stage stage, Consumer<String> heard) {
        Map<String, String> settings = Map.of("WORKERS", Integer.toString(workers), "SPEED", Integer.toString(speed));
        return stage.start(RenderWorker.class, lease, settings, heard);
    }

    private Figures figures(Stage stage, Queue<Hang> hangs, long refused) {
        StageDatabase database = stage.database();
        long files = database.number("SELECT count(*) FROM files");
        Duration limit = lease.multipliedBy(2).plus(SLACK).plus(stage.standstill());
        List<Long> delays =
                hangs.stream().map(hang -> takeoverMillis(stage.grants(), hang)).toList();
        return new Figures()
                .count("attempts", stage.grants().count(LOCKS))
                .count("renders that hung", hangs.size())
                .count("processes killed", leaderKills + 1L)
                .count("takeovers", stage.grants().takeovers(LOCKS).size())
                .count(
                        "slowest after a hang, ms",
                        delays.stream().max(Long::compare).orElse(0L))
                .require(
                        "hung, taken over too late",
                        delays.stream().filter(it -> it > limit.toMillis()).count(),
                        0)
                .count("refused late results", refused)
                .require("videos with a result", database.number("SELECT count(DISTINCT video_id) FROM files"), videos)
                .require("results stored twice", files - videos, 0);
    }

    /** {@return how long after the hang another worker got the lock} */
    private static long takeoverMillis(GrantLog grants, Hang hang) {
        return grants.takeovers(hang.lock()).stream()
                .filter(it -> it.name().equals(hang.lock()) && it.atNanos() > hang.atNanos())
                .mapToLong(it -> (it.atNanos() - hang.atNanos()) / 1_000_000)
                .min()
                .orElse(Long.MAX_VALUE);
    }
}
