package io.holdfast.jepsen.checker;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.jepsen.checker.Step.Effect;
import io.holdfast.jepsen.history.Action;
import io.holdfast.jepsen.history.Answer;
import io.holdfast.jepsen.history.Operation;
import io.holdfast.jepsen.history.RecordedCall;
import io.holdfast.jepsen.history.RecordedMode;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.statistics.Statistics;

/** Compares the search with one that tries all orders. It must find a valid order exactly if one exists. */
class SearchProperties {
    private static final int MOST_STEPS = 7;

    @Property
    void the_result_equals_that_of_a_search_through_all_orders(@ForAll long seed) {
        List<Step> steps = steps(new Random(seed));

        boolean explained = new Search(steps, Search.MOST_STATES).run() instanceof Search.Result.Explained;

        assertThat(explained).isEqualTo(anyOrder(Table.FREE, steps, told(steps)));
        // Else the property would hold for a search that always says the same.
        Statistics.collect(explained);
        Statistics.coverage(seen -> {
            seen.check(true).percentage(percent -> percent > 10);
            seen.check(false).percentage(percent -> percent > 10);
        });
    }

    private static boolean anyOrder(Table table, List<Step> left, Set<Long> told) {
        if (left.stream().noneMatch(Step::isCertain)) {
            return true;
        }
        long mustBeOver = left.stream()
                .filter(Step::isCertain)
                .mapToLong(Step::untilNanos)
                .min()
                .orElseThrow();
        return left.stream().filter(step -> step.fromNanos() <= mustBeOver).anyMatch(step -> {
            List<Step> others = new ArrayList<>(left);
            others.remove(step);
            return table.after(step.effect(), told)
                    .map(after -> anyOrder(after, others, told))
                    .orElse(false);
        });
    }

    private static Set<Long> told(List<Step> steps) {
        return steps.stream()
                .map(Step::effect)
                .flatMap(effect -> effect instanceof Effect.Grant grant && grant.token() > 0
                        ? List.of(grant.token()).stream()
                        : List.<Long>of().stream())
                .collect(Collectors.toSet());
    }

    private static List<Step> steps(Random random) {
        List<Step> steps = new ArrayList<>();
        int count = 2 + random.nextInt(MOST_STEPS - 1);
        for (int id = 1; id <= count; id++) {
            boolean isCertain = random.nextInt(4) != 0;
            long from = random.nextInt(12);
            long until = isCertain ? from + random.nextInt(8) : Operation.NEVER;
            RecordedCall call = new RecordedCall("c" + id, Action.READ, "lock", RecordedMode.EXCLUSIVE, 0);
            var of = new Operation(id, call, from, until, Answer.UNKNOWN, Optional.empty(), List.of(), "");
            steps.add(new Step(effect(random, id, isCertain), from, until, isCertain, of));
        }
        steps.sort(Comparator.comparingLong(Step::fromNanos));
        return steps;
    }

    private static Effect effect(Random random, long id, boolean isCertain) {
        long token = 1L + random.nextInt(3);
        return switch (random.nextInt(isCertain ? 8 : 5)) {
            case 0, 1, 2 -> new Effect.Grant(isCertain ? token : -id, mode(random));
            case 3, 4 -> new Effect.End(token);
            case 5 -> new Effect.Hold(token, random.nextBoolean());
            case 6 -> new Effect.Busy();
            default -> new Effect.Holders(random.nextBoolean() ? List.of() : List.of(token));
        };
    }

    private static RecordedMode mode(Random random) {
        return random.nextInt(3) == 0 ? RecordedMode.EXCLUSIVE : RecordedMode.SHARED;
    }
}
