package io.holdfast.statemachine.ratis.flow;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class PaceTest {
    private static final long ROUND_TRIP = 160;

    private static Pace after(long... steps) {
        Pace pace = new Pace();
        for (long took : steps) {
            pace.ended(took);
        }
        pace.started(1_000);
        return pace;
    }

    @Test
    void a_step_waits_for_the_work_of_the_previous_one_but_not_for_its_round_trip() {
        Pace pace = after(190, 190, 190);

        assertThat(pace.nanosToWait(1_000, 0, ROUND_TRIP)).isZero();
        assertThat(pace.nanosToWait(1_010, 1, ROUND_TRIP)).isEqualTo(20);
        assertThat(pace.nanosToWait(1_030, 1, ROUND_TRIP)).isZero();
    }

    @Test
    void the_steps_in_flight_are_limited_and_spread_over_the_round_trip() {
        Pace pace = after(160, 160, 160);

        assertThat(pace.nanosToWait(1_000, 1, ROUND_TRIP)).isEqualTo(ROUND_TRIP / Pace.MAX_IN_FLIGHT);
        assertThat(pace.nanosToWait(2_000, Pace.MAX_IN_FLIGHT, ROUND_TRIP)).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void steps_do_not_overlap_if_they_consist_mostly_of_work_or_the_round_trip_is_unknown() {
        assertThat(after(500, 500, 500).nanosToWait(2_000, 1, ROUND_TRIP)).isEqualTo(Long.MAX_VALUE);
        assertThat(after().nanosToWait(2_000, 1, 0)).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void a_single_pause_does_not_change_the_pace() {
        assertThat(after(190, 190, 190, 190, 9_000).nanosToWait(1_000, 1, ROUND_TRIP))
                .isEqualTo(30);
    }

    @Test
    void a_pause_that_lengthens_all_steps_in_flight_does_not_delay_later_ones_but_lasting_work_does() {
        Pace pace = after(190, 290, 280, 270, 260, 250);
        assertThat(pace.nanosToWait(1_000, 1, ROUND_TRIP)).isEqualTo(30);

        for (int i = 0; i < Pace.MAX_IN_FLIGHT; i++) {
            pace.ended(250);
        }
        assertThat(pace.nanosToWait(1_000, 1, ROUND_TRIP)).isEqualTo(90);
    }

    @Test
    void the_round_trip_is_the_shortest_of_the_recent_heartbeats() {
        RecentMinimum meter = new RecentMinimum();
        meter.add(90);
        meter.add(40);
        meter.add(70);
        assertThat(meter.nanos()).isEqualTo(40);

        for (int i = 0; i < 16; i++) {
            meter.add(150);
        }
        assertThat(meter.nanos()).isEqualTo(150);

        meter.clear();
        assertThat(meter.nanos()).isZero();
    }

    @Test
    void the_round_trip_to_a_majority_leaves_out_distant_followers_and_those_that_are_not_reached() {
        HeartbeatRounds rounds = new HeartbeatRounds();
        assertThat(rounds.roundTripNanos()).isZero();
        RecentMinimum near = new RecentMinimum();
        RecentMinimum distant = new RecentMinimum();
        rounds.addSender(new HeartbeatRounds.Sender(() -> {}, distant));
        rounds.addSender(new HeartbeatRounds.Sender(() -> {}, near));
        near.add(2);
        distant.add(150);
        assertThat(rounds.roundTripNanos()).isEqualTo(2);

        near.clear();

        assertThat(rounds.roundTripNanos()).isEqualTo(150);
    }
}
