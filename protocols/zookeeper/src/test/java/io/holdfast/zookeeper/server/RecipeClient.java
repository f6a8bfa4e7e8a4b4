package io.holdfast.zookeeper.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.zookeeper.protocol.KeeperError;
import io.holdfast.zookeeper.protocol.ZnodePaths;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.MultiOperationRecord;
import org.apache.zookeeper.MultiResponse;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.OpResult;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooDefs.OpCode;
import org.apache.zookeeper.proto.CreateResponse;

/** A ZooKeeper client that follows a {@link Recipe}. It knows only its replies and notifications. */
final class RecipeClient {
    /** The locks that it wants. */
    final Map<String, Place> places = new TreeMap<>();

    final String id;
    WireClient wire;
    boolean wasRefused;

    private final Recipe recipe;
    private final MemoryNode node;

    /** What it knows about one lock. */
    static final class Place {
        final String lock;
        final boolean isReader;

        /** Its node; empty while it has none. */
        String path = "";

        String watched = "";
        boolean believes;

        Place(String lock, boolean isReader) {
            this.lock = lock;
            this.isReader = isReader;
        }
    }

    RecipeClient(Recipe recipe, MemoryNode node, WireClient wire, String id) {
        this.recipe = recipe;
        this.node = node;
        this.wire = wire;
        this.id = id;
    }

    private boolean isPlain() {
        return recipe.shape() == Recipe.Shape.PLAIN;
    }

    private String markOf(Place place) {
        return place.isReader ? recipe.readerMark() : recipe.writerMarkOf(place.lock);
    }

    private Op creation(Place place) {
        String queue = recipe.pathOfQueue(place.lock);
        String name = recipe.layout().replace("MARK", markOf(place)).replace("ID", id);
        return Op.create(
                isPlain() ? queue : queue + "/" + name,
                id.getBytes(UTF_8),
                ZooDefs.Ids.OPEN_ACL_UNSAFE,
                isPlain() ? CreateMode.EPHEMERAL : CreateMode.EPHEMERAL_SEQUENTIAL);
    }

    /** Requests locks that it does not want yet. */
    void acquire(List<String> locks, boolean isReader, boolean losesReply) {
        List<Place> added =
                locks.stream().map(lock -> new Place(lock, isReader)).toList();
        added.forEach(place -> places.put(place.lock, place));
        create(added, List.of(), losesReply);
    }

    /** Deletes its node and creates another in one request, as a client does that lets others go first. */
    void replace(Place place) {
        String old = place.path;
        place.believes = false;
        place.path = "";
        create(List.of(place), List.of(Op.delete(old, -1)), false);
        if (!places.containsKey(place.lock)) {
            wire.delete(old); // the request was refused
        }
    }

    private void create(List<Place> added, List<Op> before, boolean losesReply) {
        List<Op> parts = new ArrayList<>(before);
        added.forEach(place -> parts.add(creation(place)));
        boolean isMulti = parts.size() > 1 || recipe.writing() != Recipe.Writing.SINGLE;
        if (isMulti) {
            wire.send(OpCode.multi, new MultiOperationRecord(parts));
        } else {
            wire.send(OpCode.create, parts.getFirst().toRequestRecord());
        }
        WireClient.Reply reply = wire.receive().orElseThrow();
        List<String> paths = new ArrayList<>();
        int error = reply.error();
        if (isMulti) {
            for (OpResult result : reply.as(new MultiResponse())) {
                if (result instanceof OpResult.CreateResult it) {
                    paths.add(it.getPath());
                } else if (result instanceof OpResult.ErrorResult it && error == 0) {
                    error = it.getErr();
                }
            }
        } else if (error == 0) {
            paths.add(reply.as(new CreateResponse()).getPath());
        }
        if (error != 0 && !(isPlain() && error == KeeperError.NODE_EXISTS)) {
            assertThat(error).as("the error of a refusal").isEqualTo(KeeperError.BAD_ARGUMENTS);
            wasRefused = true;
            added.forEach(place -> places.remove(place.lock));
            return;
        }
        if (losesReply) {
            wire.disconnect();
            wire = wire.resume(node);
        }
        boolean searches = losesReply || error != 0 || recipe.search() == Recipe.Search.ALWAYS_NAME;
        for (int i = 0; i < added.size(); i++) {
            added.get(i).path = searches ? findOwn(added.get(i)).orElse("") : paths.get(i);
        }
        for (Place place : added) {
            if (isPlain() && place.path.isEmpty() && added.size() > 1) {
                create(List.of(place), List.of(), false); // the other lock can be the one that is in use
            } else {
                check(place);
            }
        }
        if (losesReply) {
            List.copyOf(places.values()).stream()
                    .filter(it -> !added.contains(it))
                    .forEach(this::wake);
        }
    }

    private Optional<String> findOwn(Place place) {
        List<String> candidates = isPlain() ? List.of(recipe.pathOfQueue(place.lock)) : queue(place);
        return candidates.stream()
                .filter(path -> !isPlain() || wire.exists(path))
                .filter(path -> switch (recipe.search()) {
                    case NAME, ALWAYS_NAME -> ZnodePaths.nameOf(path).contains(id);
                    case DATA -> wire.data(path).equals(id);
                    case OWNER -> wire.stat(path).getEphemeralOwner() == wire.session.getSessionId();
                })
                .findFirst();
    }

    private boolean isWriter(Place place, String path) {
        return ZnodePaths.nameOf(path).contains(recipe.writerMarkOf(place.lock));
    }

    /** {@return the nodes that it counts, in its order} */
    private List<String> queue(Place place) {
        String parent = recipe.pathOfQueue(place.lock);
        Comparator<String> order = switch (recipe.order()) {
            case NUMBER -> Comparator.comparing(path -> path.substring(path.length() - 10));
            case WHOLE_NAME -> Comparator.naturalOrder();
            case CZXID -> Comparator.comparingLong(path -> wire.stat(path).getCzxid());
        };
        // ZooKeeper lists children in any order.
        return wire.children(parent).reversed().stream()
                .map(name -> parent + "/" + name)
                .filter(path -> !recipe.countsOnlyMarks()
                        || isWriter(place, path)
                        || (!recipe.readerMark().isEmpty()
                                && ZnodePaths.nameOf(path).contains(recipe.readerMark())))
                .sorted(order)
                .toList();
    }

    /** Decides whether it holds the lock, and otherwise watches the node for which it waits. */
    private void check(Place place) {
        if (isPlain()) {
            place.believes = !place.path.isEmpty();
            place.watched = place.believes ? "" : recipe.pathOfQueue(place.lock);
        } else {
            List<String> queue = queue(place);
            List<String> ahead = queue.subList(0, queue.indexOf(place.path)).stream()
                    .filter(path -> !place.isReader || isWriter(place, path))
                    .toList();
            place.believes = ahead.isEmpty();
            place.watched = place.believes ? "" : ahead.getLast();
        }
        if (!place.believes) {
            assertThat(wire.watch(place.watched))
                    .as("it has a node to wait for")
                    .isTrue();
        }
    }

    private void wake(Place place) {
        if (place.believes) {
            return;
        }
        if (isPlain()) {
            create(List.of(place), List.of(), false);
        } else {
            check(place);
        }
    }

    /** {@return whether there were notifications} */
    boolean handleEvents() {
        List<String> events = wire.takeEvents();
        for (String event : events) {
            if (event.startsWith("NodeDeleted") || !recipe.wakesOnlyAtDeletion()) {
                List.copyOf(places.values()).stream()
                        .filter(place -> event.endsWith(" " + place.watched))
                        .forEach(this::wake);
            }
        }
        return !events.isEmpty();
    }

    void release(Place place) {
        places.remove(place.lock);
        if (!place.path.isEmpty()) {
            wire.delete(place.path);
        }
    }
}
