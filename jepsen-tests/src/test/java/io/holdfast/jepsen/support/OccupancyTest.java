package io.holdfast.jepsen.support;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class OccupancyTest {
    private final Occupancy occupancy = new Occupancy();

    @Test
    void the_greatest_number_of_overlapping_intervals_is_found() {
        occupancy.add(0, 10);
        occupancy.add(10, 20); // only touches
        assertThat(occupancy.most()).isEqualTo(1);
        occupancy.add(5, 15);
        occupancy.add(12, 13);
        occupancy.add(30, 30);
        assertThat(occupancy.most()).isEqualTo(3);
    }
}
