package io.holdfast.examples.stage;

import io.holdfast.cli.demo.FrozenWorker;
import io.holdfast.cli.demo.Stock;
import java.time.Duration;

/**
 * The frozen worker of {@code holdfast demo}, with the stock in PostgreSQL, and with leaders that are killed while the
 * worker is frozen.
 *
 * @param lease the lease time of the workers
 * @param pause the shortest time for which the worker is frozen
 * @param leaderKills how often the leader is killed
 */
public record FrozenWorkerStory(Duration lease, Duration pause, int leaderKills) implements Story {
    private static final String LOCKS = "tickets/7";

    @Override
    public Figures play(Stage stage) throws InterruptedException {
        String database = stage.database().url();
        try (Stock stock = Stock.at(database)) {
            stock.create();
            try {
                FrozenWorker story = new FrozenWorker(stage.endpoints(), lease, database, stock, stage::say);
                story.play(false, pause, () -> killLeaders(stage, leaderKills / 2));
                int withoutGuard = stock.amount();
                story.play(true, pause, () -> killLeaders(stage, leaderKills - leaderKills / 2));
                return new Figures()
                        .count("grants", stage.grants().count(LOCKS))
                        .count("takeovers", stage.grants().takeovers(LOCKS).size())
                        .require("stock without the guard", withoutGuard, -1)
                        .require("stock with the guard", stock.amount(), 0);
            } finally {
                stock.drop();
            }
        }
    }

    private static void killLeaders(Stage stage, int count) {
        for (int i = 0; i < count; i++) {
            stage.killLeader();
        }
    }
}
