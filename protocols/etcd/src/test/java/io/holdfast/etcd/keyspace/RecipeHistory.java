package io.holdfast.etcd.keyspace;

import static io.holdfast.etcd.keyspace.EtcdCommands.revoke;
import static io.holdfast.support.port.KeyspaceTable.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.command.Command;
import io.holdfast.core.model.FeatureLevel;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.HoldMode;
import io.holdfast.core.model.HoldTerms;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import io.holdfast.core.view.HoldView;
import io.holdfast.core.view.TokenStatus;
import io.holdfast.etcd.keyspace.RecipeClient.Variation;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;

/**
 * One random history of etcd clients with generated recipes, beside clients of Holdfast. The rules are checked against
 * what each client believes by its own recipe, not against the lock table.
 */
final class RecipeHistory {
    /** No key follows those of the last lock, so a delete without an end removes only these. */
    static final List<String> LOCKS = List.of("a", "z");

    private static final int STEPS = 30;
    private static final int CLIENTS = 4;

    final EtcdTable store;
    final Random random;
    final Set<Variation> variations;

    /** Recipes with queue keys and with single keys do not exclude each other in etcd, so a history has one kind. */
    final boolean hasQueues;

    /** Such recipes are safe if each key is written once. */
    final boolean sortsByModRevision;

    final boolean hasOtherProtocol;
    final List<RecipeClient> clients = new ArrayList<>();

    /** The lock table does not know all keys yet, so it is not asked about tokens. */
    boolean isBeforeUpgrade;

    private final Map<String, Long> greatestToken = new HashMap<>();
    private final Set<String> knownHolds = new HashSet<>();

    RecipeHistory(long seed, int featureLevel, Set<Variation> variations) {
        this.store = new EtcdTable(featureLevel);
        this.random = new Random(seed * 0x9E37_79B9_7F4A_7C15L);
        this.variations = variations;
        this.hasQueues = random.nextInt(3) > 0;
        this.sortsByModRevision = random.nextInt(4) == 0;
        this.hasOtherProtocol = random.nextInt(4) > 0;
    }

    /** {@return the digest of the store at the end} Throws {@link AssertionError} if a rule is broken. */
    String run() {
        addClients();
        return continueToEnd();
    }

    private void addClients() {
        for (int i = 0; i < CLIENTS; i++) {
            clients.add(new RecipeClient(this, "client-" + i));
        }
    }

    private String continueToEnd() {
        for (int step = 0; step < STEPS; step++) {
            step();
            check();
            if (random.nextInt(8) == 0) {
                store.restart();
            }
        }
        store.restart();
        String digest = store.table.digest();
        finish();
        return digest;
    }

    /**
     * Runs some steps, raises the feature level, and runs the rest.
     *
     * @return false if the old rules have given a lock to two clients before that, so that nothing was checked
     */
    boolean runAcrossUpgrade() {
        isBeforeUpgrade = true;
        addClients();
        try {
            for (int step = random.nextInt(STEPS / 2); step > 0; step--) {
                step();
                clients.forEach(RecipeClient::lookAtAll); // so that each mistake of the old rules shows now
                check();
            }
        } catch (AssertionError e) {
            return false;
        }
        isBeforeUpgrade = false;
        store.apply(new Command.RaiseFeatureLevel(FeatureLevel.NEWEST));
        if (!store.table.conflicts(1).isEmpty()) {
            return false; // an operator must stop one of the clients
        }
        var unused = continueToEnd();
        return true;
    }

    private void step() {
        String lock = LOCKS.get(random.nextInt(4) == 0 ? 0 : 1);
        int choice = random.nextInt(20);
        if (choice == 0) {
            store.pass(random.nextLong(RecipeClient.TTL_SECONDS * SECOND));
            clients.forEach(RecipeClient::renewOrRestart);
        } else if (choice < 7 && hasOtherProtocol) {
            store.apply(otherProtocol(lock));
        } else {
            clients.get(random.nextInt(CLIENTS)).act(lock);
        }
    }

    private Command otherProtocol(String lock) {
        LeaseOwner owner = new LeaseOwner.OneShot("java-" + random.nextInt(2));
        LockName name = new LockName(lock);
        return switch (random.nextInt(8)) {
            case 0, 1 -> new Command.Release(owner, name, store.request(), Optional.empty());
            case 2 -> new Command.Proclaim(owner, name, store.request(), Optional.empty(), "host-" + random.nextInt(9));
            case 3 ->
                new Command.HandOff(
                        owner, name, store.request(), Optional.empty(), new LeaseOwner.OneShot("java-2"), SECOND, "");
            default -> {
                HoldMode mode = random.nextInt(4) == 0 ? HoldMode.SHARED : HoldMode.EXCLUSIVE;
                HoldTerms terms = new HoldTerms(mode, random.nextBoolean() ? "" : "host", random.nextInt(2) * SECOND);
                yield new Command.Acquire(owner, name, store.request(), 8 * SECOND, 8 * SECOND, "", terms, true, "");
            }
        };
    }

    /** Called when an etcd client starts to believe that it holds a lock. */
    void holds(String lock, long token) {
        assertThat(token).as("the token of the next holder of %s", lock).isGreaterThan(greatestToken(lock));
        greatestToken.put(lock, token);
    }

    private long greatestToken(String lock) {
        return greatestToken.getOrDefault(lock, 0L);
    }

    boolean isCurrent(String lock, long token) {
        return store.table.checkToken(new LockName(lock), new FencingToken(token)) instanceof TokenStatus.Current;
    }

    void check() {
        for (String lock : LOCKS) {
            List<HoldView> others = store.holders(lock).stream()
                    .filter(it -> it.owner().toString().startsWith("java"))
                    .toList();
            List<String> believers = new ArrayList<>();
            clients.stream().filter(it -> it.believes(lock)).forEach(it -> believers.add(it.toString()));
            others.stream().limit(1).forEach(it -> believers.add(it.owner().toString()));
            assertThat(believers).as("the holders of %s", lock).hasSizeLessThan(2);
            for (HoldView hold : others) {
                if (knownHolds.add(lock + hold.token())) {
                    holds(lock, hold.token().value());
                }
            }
        }
    }

    /** If all clients continue and release, each waiter gets its lock, and nothing remains (invariants I4 and I7). */
    private void finish() {
        for (int round = 0; round < 4 * CLIENTS + 12 && store.table.lockCount() > 0; round++) {
            for (RecipeClient client : clients) {
                client.finishStep();
                check();
            }
            store.pass(2 * SECOND);
            clients.forEach(RecipeClient::renewOrRestart);
            check();
        }
        assertThat(store.table.lockCount()).as("locks that are stuck").isZero();
        clients.forEach(it -> store.run(revoke(it.lease())));
        assertThat(store.keyspace().bytes()).as("bytes of gates that remain").isZero();
    }
}
