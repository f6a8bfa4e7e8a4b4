package io.holdfast.server.ports.mixed;

import static io.holdfast.support.port.KeyspaceTable.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.model.HoldMode;
import io.holdfast.core.view.HoldView;
import io.holdfast.server.ports.mixed.ProtocolClients.Claim;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.RandomDistribution;
import net.jqwik.api.Tag;

/**
 * One name is one lock: clients of all protocols use the same locks in random order, on the real lock table and the
 * real keyspaces. The system property {@code holdfast.variants} sets how many histories each try runs.
 */
@Tag("slow")
class OneLockProperties {
    private static final List<String> LOCKS = List.of("a", "b");
    private static final int HISTORIES =
            Integer.getInteger("holdfast.variants", Boolean.getBoolean("holdfast.nightly") ? 50 : 1);

    /** Each step is the seed of its choices, so that jqwik can shrink a history by leaving steps out. */
    @Provide
    Arbitrary<List<Long>> steps() {
        return Arbitraries.randomValue(Random::nextLong)
                .withoutEdgeCases()
                .list()
                .ofMaxSize(200)
                .withSizeDistribution(RandomDistribution.uniform());
    }

    @Property(tries = 100)
    void a_client_of_any_protocol_sees_itself_as_the_holder_exactly_when_it_is(@ForAll("steps") List<Long> steps) {
        for (int variant = 0; variant < HISTORIES; variant++) {
            History history = new History();
            for (long step : steps) {
                history.step(new Random(step + variant * 0x9E37_79B9_7F4A_7C15L));
                LOCKS.forEach(history::check);
            }
            history.end();
        }
    }

    private static final class History {
        private final SharedTable table = new SharedTable();
        private final List<ProtocolClients> protocols = List.of(
                new HoldfastClients(table, LOCKS),
                new RedisClients(table),
                new EtcdClients(table),
                new ZooKeeperClients(table));

        /** How often each protocol acts. Most cases need waiters of Holdfast and of a protocol with queues. */
        private final List<Integer> turns = List.of(0, 0, 0, 1, 2, 2, 2, 2, 3, 3, 3, 3);

        /** The tokens of the holds whose number was checked, and the greatest number, for each lock. */
        private final Map<String, Set<Long>> checkedHolds = new HashMap<>();

        private final Map<String, Long> greatestNumber = new HashMap<>();

        void step(Random random) {
            switch (random.nextInt(16)) {
                case 0 -> table.restore(random.nextBoolean() ? 0 : 1L << 34);
                case 1, 2 -> table.pass(random.nextLong(4 * SECOND));
                default ->
                    protocols
                            .get(turns.get(random.nextInt(turns.size())))
                            .act(LOCKS.get(random.nextInt(4) / 3), random);
            }
        }

        void check(String lock) {
            List<HoldView> holders = table.holders(lock);
            assertThat(holders.size() < 2
                            || holders.stream().allMatch(it -> it.terms().mode().equals(HoldMode.SHARED)))
                    .isTrue();
            Map<Long, Long> numbersByToken = new TreeMap<>();
            for (ProtocolClients protocol : protocols) {
                List<Claim> claims = protocol.claims(lock).stream()
                        .sorted(Comparator.comparing(Claim::owner))
                        .toList();
                List<HoldView> holds = holders.stream()
                        .filter(protocol::owns)
                        .sorted(Comparator.comparing(it -> it.owner().toString()))
                        .toList();
                assertThat(claims.stream().map(Claim::owner).toList())
                        .as("the claims on %s", lock)
                        .isEqualTo(
                                holds.stream().map(it -> it.owner().toString()).toList());
                for (int i = 0; i < holds.size(); i++) {
                    numbersByToken.put(
                            holds.get(i).token().value(), claims.get(i).number());
                }
            }
            numbersByToken.forEach((token, number) -> {
                if (checkedHolds.computeIfAbsent(lock, it -> new HashSet<>()).add(token)) {
                    assertThat(number)
                            .as("the number of a new holder")
                            .isGreaterThan(greatestNumber.getOrDefault(lock, 0L));
                }
                greatestNumber.merge(lock, number, Math::max);
            });
            if (table.isFree(lock)) {
                protocols.forEach(it -> assertThat(it.remains(lock))
                        .as("what remains of the free lock %s", lock)
                        .isEmpty());
            }
        }

        /** When all leases and lock-delays have ended, nothing remains (invariant I7). */
        void end() {
            table.pass(2 * SharedTable.TTL * SECOND);
            table.pass(SharedTable.TTL * SECOND);
            table.restore(0);
            assertThat(LOCKS).allMatch(table::isFree).allSatisfy(this::check);
        }
    }
}
