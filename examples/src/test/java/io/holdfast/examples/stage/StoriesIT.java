package io.holdfast.examples.stage;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The stories, scaled down, each on a new stage, because a story creates its tables. Prints them and their figures. */
@Tag("faults")
@Tag("extended") // CI has the fenced writers of FaultRunIT, and StockTest
class StoriesIT {
    private static final Duration LEASE = Duration.ofSeconds(2);

    /** Outlasts an election. */
    private static final Duration LONGER_LEASE = Duration.ofSeconds(3);

    private static final int LEADER_KILLS = 3;

    private Stage stage;

    @BeforeEach
    void open() {
        stage = Stage.open(Optional.empty(), System.out::println);
    }

    @AfterEach
    void close() {
        stage.close();
    }

    private void play(Story story) throws InterruptedException {
        Figures figures = stage.play(story);
        System.out.println(figures);
        assertThat(figures).matches(Figures::areRight);
    }

    @Test
    @Tag("nightly")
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

    @Test
    void no_ticket_is_sold_twice_and_none_is_left_while_leaders_die() throws InterruptedException {
        play(new FlashSale(60, 20, 2, LONGER_LEASE, LEADER_KILLS));
    }

    @Test
    @Tag("nightly")
    void nobody_is_charged_twice_and_nobody_is_skipped_while_leaders_die() throws InterruptedException {
        play(new SubscriptionRenewal(40, 2, 1, LONGER_LEASE, LEADER_KILLS));
    }

    @Test
    @Tag("nightly")
    void a_paused_seller_oversells_unless_there_is_a_guard_while_leaders_die() throws InterruptedException {
        play(new FrozenWorkerStory(LONGER_LEASE, Duration.ofSeconds(4), LEADER_KILLS));
    }

    @Test
    @Tag("nightly")
    void each_video_is_stored_once_though_renders_hang_and_workers_die_while_leaders_die() throws InterruptedException {
        play(new VideoPipeline(48, 2, 10, 400, LONGER_LEASE, LEADER_KILLS));
    }
}
