package io.holdfast.statemachine.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class CatchUpTest {
    private long now = -5_000_000_000L;
    private long applied = 10;
    private final CatchUp catchUp = new CatchUp(() -> applied, () -> now);

    @Test
    void a_node_has_caught_up_when_it_has_applied_an_index_that_it_has_asked_for() {
        assertThat(catchUp.isComplete()).isFalse();

        ask(199, 0);
        applied = 198;
        assertThat(catchUp.isComplete()).isFalse();
        assertThat(catchUp.ageMillis()).isEmpty();
        assertThat(catchUp.progress()).hasValue(new ClusterProgress(199, 198));

        applied = 199;
        assertThat(catchUp.isComplete()).isTrue();
    }

    @Test
    void the_age_counts_from_the_question_however_late_its_answer_arrives() {
        ask(10, 3_000);

        assertThat(catchUp.ageMillis()).hasValue(3_000);
    }

    @Test
    void the_age_of_a_busy_node_follows_the_entries_that_it_has_applied() {
        for (long index = 20; index < 2_000; index += 10) {
            pass(250);
            applied = index - 5;
            ask(index, 0);
        }

        assertThat(catchUp.ageMillis()).hasValue(250);
        assertThat(catchUp.lagsAfterOutage()).isFalse();
    }

    @Test
    void a_node_that_was_far_behind_is_current_when_it_has_the_last_index() {
        for (int index = 20; index <= 2_000; index += 10) {
            pass(250);
            ask(index, 0);
        }
        assertThat(catchUp.ageMillis()).isEmpty();

        applied = 2_000;

        assertThat(catchUp.ageMillis()).hasValue(0);
    }

    @Test
    void a_node_lags_if_it_needs_long_for_what_it_has_missed_without_contact() {
        ask(10, 0);
        pass(CatchUp.LOST_CONTACT.toMillis() + 1);
        catchUp.failed("no answer");
        assertThat(catchUp.progress()).isEmpty();
        assertThat(catchUp.failure()).hasValue("no answer");
        assertThat(catchUp.lagsAfterOutage()).as("it knows of nothing newer").isFalse();

        ask(50, 0);
        assertThat(catchUp.lagsAfterOutage()).isFalse();
        pass(CatchUp.RETURN_GRACE.toMillis() + 1);
        ask(60, 0);
        assertThat(catchUp.lagsAfterOutage()).isTrue();

        applied = 50;
        assertThat(catchUp.lagsAfterOutage()).isFalse();
        assertThat(catchUp.failure()).isEmpty();
    }

    private void ask(long index, long answerMillis) {
        long asked = now;
        pass(answerMillis);
        catchUp.answered(asked, index);
    }

    private void pass(long millis) {
        now += Duration.ofMillis(millis).toNanos();
    }
}
