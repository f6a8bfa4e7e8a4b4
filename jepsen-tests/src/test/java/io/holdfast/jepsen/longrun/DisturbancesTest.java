package io.holdfast.jepsen.longrun;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class DisturbancesTest {
    private final Disturbances disturbances = new Disturbances(2, 0);

    @Test
    void a_restart_explains_its_elections_and_the_errors_of_clients_that_ran_during_it() {
        disturbances.restartBegins();
        disturbances.clientFailed("closed", 5);
        disturbances.restartEnded(5, 100);
        disturbances.clientFailed("refused", 99);
        disturbances.sawTerm(5);

        assertThat(disturbances.problems()).isEmpty();
        assertThat(disturbances.errors()).isEqualTo(new DisturbanceCount(2, 0));
        assertThat(disturbances.elections()).isEqualTo(new DisturbanceCount(3, 0));
    }

    @Test
    void an_election_or_an_error_at_another_time_is_a_problem() {
        disturbances.sawTerm(3);
        disturbances.restartBegins();
        disturbances.restartEnded(3, 100);
        disturbances.clientFailed("refused", 101);

        assertThat(disturbances.problems())
                .containsExactly("the term rose from 2 to 3 without a restart", "error without a restart: refused");
        assertThat(disturbances.errors()).isEqualTo(new DisturbanceCount(0, 1));
        assertThat(disturbances.elections()).isEqualTo(new DisturbanceCount(0, 1));
    }
}
