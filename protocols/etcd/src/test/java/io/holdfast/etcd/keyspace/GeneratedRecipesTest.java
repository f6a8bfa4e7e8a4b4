package io.holdfast.etcd.keyspace;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.core.model.FeatureLevel;
import io.holdfast.etcd.keyspace.RecipeClient.Variation;
import java.util.EnumSet;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs {@link RecipeHistory}. The system property {@code holdfast.histories} sets the number of histories. */
@Tag("slow")
class GeneratedRecipesTest {
    private static final int HISTORIES =
            Integer.getInteger("holdfast.histories", Boolean.getBoolean("holdfast.nightly") ? 20_000 : 500);

    private static void search(int histories, int featureLevel, Set<Variation> variations) {
        for (long seed = 1; seed <= histories; seed++) {
            try {
                var unused = new RecipeHistory(seed, featureLevel, variations).run();
            } catch (AssertionError | RuntimeException e) {
                throw new AssertionError("seed " + seed + ": " + e.getMessage(), e);
            }
        }
    }

    @Test
    void no_recipe_that_is_safe_on_etcd_holds_a_lock_beside_another_client() {
        search(HISTORIES, FeatureLevel.NEWEST, EnumSet.allOf(Variation.class));
    }

    @Test
    void the_keys_from_before_an_upgrade_keep_the_same_rules() {
        int checked = 0;
        for (long seed = 1; seed <= HISTORIES; seed++) {
            try {
                checked += new RecipeHistory(seed, 8, EnumSet.allOf(Variation.class)).runAcrossUpgrade() ? 1 : 0;
            } catch (AssertionError | RuntimeException e) {
                throw new AssertionError("seed " + seed + ": " + e.getMessage(), e);
            }
        }
        assertThat(checked).isGreaterThan(HISTORIES / 2);
    }

    @ParameterizedTest
    @CsvSource({
        "PLAIN_PUT, the holders of",
        "SPELLING, the holders of",
        "OTHER_COMPARISON, the holders of",
        "TAKEOVER, from before a takeover"
    })
    void the_generator_finds_what_feature_level_8_gets_wrong(Variation variation, String brokenRule) {
        assertThatThrownBy(() -> search(500, 8, EnumSet.of(variation))).hasMessageContaining(brokenRule);
    }

    /** The number is from the released version. Its logs are replayed, and its nodes run beside later ones. */
    @Test
    void feature_level_8_computes_the_same_in_every_version() {
        int digests = LongStream.rangeClosed(1, 200)
                .mapToObj(GeneratedRecipesTest::digestAtLevel8)
                .toList()
                .hashCode();

        assertThat(digests).isEqualTo(1_581_395_220);
    }

    private static String digestAtLevel8(long seed) {
        Set<Variation> variations = EnumSet.complementOf(EnumSet.of(Variation.TWO_LOCKS));
        RecipeHistory history = new RecipeHistory(seed, 8, variations);
        try {
            return history.run();
        } catch (AssertionError e) {
            return history.store.table.digest(); // these rules break many histories
        }
    }
}
