package io.holdfast.zookeeper.server;

import static io.holdfast.zookeeper.server.Recipe.oneOf;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.core.command.Command;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.HoldMode;
import io.holdfast.core.model.HoldTerms;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import io.holdfast.core.view.HoldView;
import io.holdfast.core.view.TokenStatus;
import io.holdfast.zookeeper.server.RecipeClient.Place;
import io.holdfast.zookeeper.tree.TreeKeyspace;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs.OpCode;
import org.apache.zookeeper.data.Stat;

/**
 * One random history of the clients of a {@link Recipe} beside native clients. It judges by what the clients believe,
 * not by the lock table.
 */
final class RecipeHistory {
    private static final int STEPS = 14;
    private static final int CLIENTS = 4;
    private static final List<String> LOCKS = List.of("mail", "bill");
    private static final List<String> NATIVES = List.of("java", "http");
    private static final Duration LOCK_DELAY = Duration.ofSeconds(2);

    static final String CONFLICT = "two clients believe that they hold";
    static final String TOKEN = "a token does not grow";

    final Recipe recipe;

    /** The manual tells not to use the names of sibling locks with another protocol. */
    final boolean hasNatives;

    private final Random random;
    private final MemoryNode node;
    private final List<RecipeClient> clients = new ArrayList<>();
    private final List<String> steps = new ArrayList<>();

    /** The believers so far: places and native holds. */
    private final Set<Object> known = new HashSet<>();

    private final Map<String, Long> greatestToken = new HashMap<>();
    private final Map<String, Long> greatestTokenOfWriter = new HashMap<>();

    private record Believer(Object identity, boolean isReader, long token) {}

    RecipeHistory(long seed, int featureLevel) {
        random = new Random(seed * 0x9E3779B97F4A7C15L); // similar seeds would start with similar numbers
        recipe = Recipe.generate(random);
        hasNatives = recipe.shape() != Recipe.Shape.SIBLINGS && random.nextInt(4) > 0;
        node = new MemoryNode(featureLevel);
    }

    /** {@return what went wrong; empty if nothing did} */
    Optional<String> run() {
        try {
            for (int i = 0; i < CLIENTS; i++) {
                clients.add(newClient(i));
            }
            clients.getFirst().wire.create("/locks", CreateMode.PERSISTENT);
            if (recipe.shape() == Recipe.Shape.QUEUE) {
                LOCKS.forEach(lock -> clients.getFirst().wire.create("/locks/" + lock, CreateMode.PERSISTENT));
            }
            for (int i = 0; i < STEPS; i++) {
                step(random.nextInt(4) == 0 || recipe.shape() == Recipe.Shape.SIBLINGS ? oneOf(random, LOCKS) : "mail");
                judge();
                node.reload();
            }
            releaseAll();
            return Optional.empty();
        } catch (AssertionError e) {
            return Optional.of(e.getMessage() + "\n" + recipe + "\n" + String.join("\n", steps));
        }
    }

    private RecipeClient newClient(int index) {
        WireClient wire = WireClient.of(node);
        return new RecipeClient(recipe, node, wire, recipe.newId(random, index, wire.session.getSessionId()));
    }

    private static void require(boolean condition, String otherwise) {
        if (!condition) {
            throw new AssertionError(otherwise);
        }
    }

    private String nameInTable(String lock) {
        return recipe.pathOfQueue(lock).substring(1);
    }

    private void step(String lock) {
        int kind = random.nextInt(20);
        if (kind < 6 && hasNatives) {
            stepOfNative(nameInTable(lock), oneOf(random, NATIVES));
        } else if (kind == 6) {
            revoke(nameInTable(lock));
        } else if (kind == 7) {
            endSession(random.nextInt(CLIENTS));
        } else {
            stepOfClient(oneOf(random, clients), lock);
        }
    }

    private void stepOfClient(RecipeClient client, String lock) {
        Place place = client.places.get(lock);
        int kind = random.nextInt(6);
        if (place == null) {
            boolean takesBoth = recipe.writing() == Recipe.Writing.TWO_LOCKS_IN_A_MULTI && client.places.isEmpty();
            boolean isReader = !recipe.readerMark().isEmpty() && random.nextBoolean();
            steps.add(client.id + " requests " + (takesBoth ? LOCKS : lock) + (isReader ? " to read" : "")
                    + (kind < 2 ? " and loses the reply" : ""));
            client.acquire(takesBoth ? LOCKS : List.of(lock), isReader, kind < 2);
        } else if (kind == 0 && !place.path.isEmpty()) {
            steps.add(client.id + " replaces " + place.path);
            client.replace(place);
        } else if (kind == 1 && place.believes && !recipe.wakesOnlyAtDeletion()) {
            steps.add(client.id + " writes to " + place.path);
            client.wire.setData(place.path, client.id.getBytes(UTF_8));
        } else {
            steps.add(client.id + " gives up " + lock);
            client.release(place);
        }
        require(!client.wasRefused || (hasNatives && !recipe.mustWait()), "a request is refused without need");
    }

    private void stepOfNative(String name, String owner) {
        boolean holds = node.store.holders(name).stream()
                .anyMatch(it -> it.owner().toString().equals(owner));
        // A program that changes its protocol publishes the same value with both.
        String value = oneOf(random, List.of("", "host:80", oneOf(random, clients).id));
        int kind = random.nextInt(4);
        steps.add(owner + (holds ? " holds " : " wants ") + name + ", step " + kind + ", value " + value);
        LeaseOwner self = new LeaseOwner.OneShot(owner);
        if (!holds) {
            HoldMode mode = kind == 0 ? HoldMode.SHARED : HoldMode.EXCLUSIVE;
            node.acquire(name, owner, new HoldTerms(mode, value, kind == 1 ? LOCK_DELAY.toNanos() : 0));
        } else if (kind == 0) {
            LeaseOwner other = new LeaseOwner.OneShot(NATIVES.get(1 - NATIVES.indexOf(owner)));
            long ttl = Duration.ofHours(1).toNanos();
            node.apply(new Command.HandOff(
                    self, new LockName(name), node.store.request(), Optional.empty(), other, ttl, ""));
        } else if (kind == 1) {
            node.proclaim(name, owner, value);
        } else {
            node.release(name, owner);
        }
    }

    /** A revoked holder does not count any more. Its token must stop it. */
    private void revoke(String name) {
        List<HoldView> holders = node.store.holders(name);
        if (!holders.isEmpty()) {
            HoldView hold = oneOf(random, holders);
            steps.add("revoke " + hold.owner());
            node.apply(new Command.Revoke(hold.name(), hold.token(), node.store.request(), 0, "test", "ops"));
            for (RecipeClient client : clients) {
                client.places.values().removeIf(it -> !it.path.isEmpty() && !client.wire.exists(it.path));
            }
        }
    }

    private void endSession(int index) {
        RecipeClient client = clients.remove(index);
        boolean crashes = random.nextInt(3) == 0;
        steps.add(client.id + (crashes ? " crashes" : " closes its session"));
        if (crashes) {
            client.wire.disconnect();
            pass(Duration.ofMillis(WireClient.TIMEOUT_MILLIS));
        } else {
            client.wire.call(OpCode.closeSession);
        }
        clients.add(index, newClient(index));
    }

    /** Lets time pass, in which the connected clients renew their sessions. */
    private void pass(Duration time) {
        for (int i = 0; i < 3; i++) {
            node.pass(time.dividedBy(3));
            clients.forEach(client -> client.wire.exists("/"));
        }
    }

    private void judge() {
        for (boolean isActive = true; isActive; ) {
            isActive = false;
            for (RecipeClient client : clients) {
                isActive |= client.handleEvents();
            }
        }
        for (String lock : LOCKS) {
            List<Believer> believers = believers(lock);
            require(believers.size() < 2 || believers.stream().allMatch(Believer::isReader), CONFLICT);
            boolean isDelayed = node.store
                    .table
                    .lock(new LockName(nameInTable(lock)), 0)
                    .filter(it -> it.delayRemainingNanos() > 0)
                    .isPresent();
            for (Believer it : believers) {
                if (known.add(it.identity)) {
                    long before = (it.isReader ? greatestTokenOfWriter : greatestToken).getOrDefault(lock, 0L);
                    require(it.token > before, TOKEN);
                    require(!isDelayed || it.identity instanceof FencingToken, "a client holds during a lock-delay");
                }
            }
            for (Believer it : believers) {
                greatestToken.merge(lock, it.token, Math::max);
                greatestTokenOfWriter.merge(lock, it.isReader ? 0 : it.token, Math::max);
            }
        }
    }

    private List<Believer> believers(String lock) {
        List<HoldView> holders = node.store.holders(nameInTable(lock));
        List<Believer> believers = new ArrayList<>();
        for (HoldView hold : holders) {
            if (NATIVES.contains(hold.owner().toString())) {
                boolean isShared = hold.terms().mode().equals(HoldMode.SHARED);
                believers.add(new Believer(hold.token(), isShared, hold.token().value()));
            }
        }
        for (RecipeClient client : clients) {
            Place place = client.places.get(lock);
            if (place != null && place.believes) {
                Stat stat = client.wire.stat(place.path);
                believers.add(new Believer(List.of(place.path, stat.getCzxid()), place.isReader, stat.getMzxid()));
                String session = Long.toHexString(client.wire.session.getSessionId());
                boolean tableAgrees = (recipe.shape() != Recipe.Shape.SIBLINGS || client.places.size() == 1)
                        && holders.stream().anyMatch(it -> it.owner().toString().contains(session));
                TokenStatus status =
                        node.store.table.checkToken(new LockName(nameInTable(lock)), new FencingToken(stat.getMzxid()));
                require(
                        !tableAgrees || stat.getVersion() > 0 || status instanceof TokenStatus.Current,
                        "the lock table does not know the token of its holder");
            }
        }
        return believers;
    }

    /** Each client releases what it believes it holds, until nobody waits. */
    private void releaseAll() {
        steps.add("all release");
        pass(LOCK_DELAY.multipliedBy(3));
        judge();
        for (boolean hasReleased = true; hasReleased; ) {
            hasReleased = false;
            for (String lock : LOCKS) {
                for (HoldView hold : node.store.holders(nameInTable(lock))) {
                    if (NATIVES.contains(hold.owner().toString())) {
                        node.release(nameInTable(lock), hold.owner().toString());
                        hasReleased = true;
                        judge();
                    }
                }
                for (RecipeClient client : clients) {
                    Place place = client.places.get(lock);
                    if (place != null && place.believes) {
                        client.release(place);
                        hasReleased = true;
                        judge();
                    }
                }
            }
        }
        require(clients.stream().allMatch(it -> it.places.isEmpty()), "a client waits for ever");
        require(node.store.table.lockCount() == 0, "a lock is left");
        require(((TreeKeyspace) node.keyspace()).figures().gates() == 0, "a gate is left");
    }
}
