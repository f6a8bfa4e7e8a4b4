package io.holdfast.zookeeper.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.model.FeatureLevel;
import io.holdfast.core.model.ReplayLevels;
import java.util.OptionalInt;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Generated lock recipes beside native clients. {@code -Dholdfast.histories} sets the number of histories,
 * {@code -Dholdfast.seed} the seed of the first, and {@code -Dholdfast.level} the feature level.
 */
@Tag("slow")
class RecipeHistoriesTest {
    private static final int HISTORIES =
            Integer.getInteger("holdfast.histories", Boolean.getBoolean("holdfast.nightly") ? 10_000 : 200);
    private static final int FIRST_SEED = Integer.getInteger("holdfast.seed", 0);
    private static final int LEVEL = Integer.getInteger("holdfast.level", FeatureLevel.NEWEST);

    @Test
    void believers_never_conflict_their_tokens_grow_and_nobody_is_stuck() {
        for (int seed = FIRST_SEED; seed < FIRST_SEED + HISTORIES; seed++) {
            assertThat(new RecipeHistory(seed, LEVEL).run()).as("seed %d", seed).isEmpty();
        }
    }

    @Test
    void at_level_8_the_generator_finds_a_recipe_that_takes_a_gate_for_its_own_node() {
        assertThat(firstSeedAtLevel8(
                        RecipeHistory.CONFLICT,
                        it -> it.search() == Recipe.Search.ALWAYS_NAME
                                && it.order() == Recipe.Order.NUMBER
                                && it.readerMark().isEmpty()))
                .isPresent();
    }

    private static OptionalInt firstSeedAtLevel8(String failure, Predicate<Recipe> isCandidate) {
        OptionalInt found = IntStream.range(0, 2_000)
                .filter(seed -> {
                    RecipeHistory history = new RecipeHistory(seed, ReplayLevels.ZOOKEEPER);
                    return isCandidate.test(history.recipe)
                            && history.run().orElse("").startsWith(failure);
                })
                .findFirst();
        found.ifPresent(seed -> System.out.println("At level 8, " + failure + " with seed " + seed));
        return found;
    }
}
