package io.holdfast.examples.stage;

import io.holdfast.examples.subscriptions.RenewalWorker;
import io.holdfast.jepsen.process.ProgramProcess;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;

/**
 * Several messages order the renewal of each subscription, and several workers handle them at the same time. Workers
 * are killed at random times, and one is frozen until its leases have expired.
 *
 * @param subscriptions the number of subscriptions
 * @param workers the number of processes
 * @param workerKills how many workers are killed in each batch; others replace them
 * @param lease the lease time of their locks
 * @param leaderKills how often the leader is killed: once in each batch of work but the last
 */
public record SubscriptionRenewal(int subscriptions, int workers, int workerKills, Duration lease, int leaderKills)
        implements Story {
    private static final int COPIES = 3;
    private static final String LOCKS = "subscriptions/";

    @Override
    public Figures play(Stage stage) throws InterruptedException {
        StageDatabase database = stage.database();
        database.run("CREATE TABLE renewals (message_id serial PRIMARY KEY, subscription_id int, month text)");
        try (Gateway gateway = new Gateway()) {
            ProgramOutput first = new ProgramOutput();
            List<ProgramProcess> running = new ArrayList<>();
            running.add(worker(stage, gateway, first));
            while (running.size() < workers) {
                running.add(worker(stage, gateway, line -> {}));
            }
            stage.say(subscriptions + " subscriptions, " + COPIES + " messages for each, " + workers + " workers");
            Batches batches = new Batches(leaderKills + 1);
            for (int batch = 1; batch <= batches.count(); batch++) {
                database.run("INSERT INTO renewals (subscription_id, month) SELECT id, '2027-01' FROM (VALUES "
                        + batches.rows(subscriptions, batch) + ") AS due (id), generate_series(1, " + COPIES
                        + ") ORDER BY id / 10, random()");
                boolean isLast = batch == batches.count();
                Runnable trouble = () -> {
                    killSome(stage, gateway, running);
                    if (!isLast) {
                        stage.killLeader();
                    }
                };
                if (batch == 1) {
                    stage.await("the first is about to charge", () -> first.count("is due") > 0);
                    stage.freeze(running.get(0), lease.multipliedBy(2), trouble);
                } else {
                    trouble.run();
                }
                stage.await("all messages are handled", () -> isEmpty(database));
            }
            stage.say("all messages are handled");
            first.showRefusal(stage);
            stage.finish(running);
            return figures(stage, gateway);
        }
    }

    private ProgramProcess worker(Stage stage, Gateway gateway, Consumer<String> heard) {
        return stage.start(RenewalWorker.class, lease, Map.of("GATEWAY_URL", gateway.address()), heard);
    }

    /** Kills any workers except the first, which may be frozen, and replaces them. */
    private void killSome(Stage stage, Gateway gateway, List<ProgramProcess> running) {
        for (int i = 0; i < workerKills; i++) {
            awaitCharges(stage, gateway, ThreadLocalRandom.current().nextInt(1, 10));
            ProgramProcess victim = running.remove(ThreadLocalRandom.current().nextInt(1, running.size()));
            victim.close();
            stage.say("process " + victim.pid() + " is killed (SIGKILL)");
            running.add(worker(stage, gateway, line -> {}));
        }
    }

    private static void awaitCharges(Stage stage, Gateway gateway, long more) {
        long charged = gateway.charges();
        stage.await("charges", () -> gateway.charges() >= charged + more || !hasFreeMessage(stage.database()));
    }

    /** {@return whether there is a message that no worker handles. A frozen worker can keep the last ones} */
    private static boolean hasFreeMessage(StageDatabase database) {
        return database.number("SELECT count(*) FROM (SELECT 1 FROM renewals LIMIT 1 FOR UPDATE SKIP LOCKED) AS free")
                > 0;
    }

    private static boolean isEmpty(StageDatabase database) {
        return database.number("SELECT count(*) FROM renewals") == 0;
    }

    private Figures figures(Stage stage, Gateway gateway) {
        return new Figures()
                .count("messages", (long) subscriptions * COPIES)
                .count("workers killed", workerKills * (leaderKills + 1L))
                .count("attempts", stage.grants().count(LOCKS))
                .count("takeovers", stage.grants().takeovers(LOCKS).size())
                .count("refused stale requests", gateway.refused())
                .require("subscriptions charged", gateway.invoices(), subscriptions)
                .require("double charges", gateway.charges() - gateway.invoices(), 0);
    }
}
