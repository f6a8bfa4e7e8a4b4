package io.holdfast.examples.stage;

import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The stories, scaled down. */
@Tag("faults")
class StoriesIT extends OnStage {
    private static final Duration LEASE = Duration.ofSeconds(2);

    @Test
    void no_ticket_is_sold_twice_and_none_is_left() throws InterruptedException {
        play(new FlashSale(30, 10, 2, LEASE, 0));
    }

    @Test
    void nobody_is_charged_twice_and_nobody_is_skipped() throws InterruptedException {
        play(new SubscriptionRenewal(30, 2, 1, LEASE, 0));
    }

    @Test
    void a_paused_seller_oversells_unless_there_is_a_guard() throws InterruptedException {
        play(new FrozenWorkerStory(LEASE, LEASE, 0));
    }

    @Test
    void each_video_is_stored_once_though_renders_hang_and_workers_die() throws InterruptedException {
        play(new VideoPipeline(30, 2, 8, 600, LEASE, 0));
    }
}
