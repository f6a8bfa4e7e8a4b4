package io.holdfast.examples.stage;

import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the stories, and kills the leader three times in each. */
@Tag("faults")
class StoriesUnderLeaderKillsIT extends OnStage {
    private static final Duration LEASE = Duration.ofSeconds(3);
    private static final int LEADER_KILLS = 3;

    @Test
    void no_ticket_is_sold_twice_and_none_is_left() throws InterruptedException {
        play(new FlashSale(60, 20, 2, LEASE, LEADER_KILLS));
    }

    @Test
    void nobody_is_charged_twice_and_nobody_is_skipped() throws InterruptedException {
        play(new SubscriptionRenewal(40, 2, 1, LEASE, LEADER_KILLS));
    }

    @Test
    void a_paused_seller_oversells_unless_there_is_a_guard() throws InterruptedException {
        play(new FrozenWorkerStory(LEASE, Duration.ofSeconds(4), LEADER_KILLS));
    }

    @Test
    void each_video_is_stored_once_though_renders_hang_and_workers_die() throws InterruptedException {
        play(new VideoPipeline(48, 2, 10, 400, LEASE, LEADER_KILLS));
    }
}
