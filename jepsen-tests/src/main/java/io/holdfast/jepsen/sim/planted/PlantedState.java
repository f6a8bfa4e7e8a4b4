package io.holdfast.jepsen.sim.planted;

import io.holdfast.core.LockTable;
import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.image.Image;
import io.holdfast.core.image.StoreImage;
import io.holdfast.core.view.HoldView;
import io.holdfast.jepsen.sim.node.SimulatedNode;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.WeakHashMap;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;

/** State that the changed classes share. Public, because classes in any package call it. For one thread. */
public final class PlantedState {
    /** Does nothing. */
    public static final Runnable NOTHING = () -> {};

    /** The table that is applying an entry. */
    public static @Nullable LockTable present;

    /** Whether its node is the leader. */
    public static boolean isLeading;

    private static final Map<LockTable, Long> COUNTERS = new WeakHashMap<>();

    private PlantedState() {}

    /** {@return the next number of the present table} */
    public static long count() {
        return COUNTERS.merge(Objects.requireNonNull(present), 1L, Long::sum);
    }

    /** {@return the same command; a release gets the holder as its owner} */
    public static Command asHolder(LockTable table, Command command) {
        if (!(command instanceof Command.Release release)) {
            return command;
        }
        Optional<HoldView> holder = table.lock(release.name(), 0)
                .flatMap(lock -> lock.holders().stream().findFirst());
        return holder.<Command>map(
                        hold -> new Command.Release(hold.owner(), release.name(), release.request(), Optional.empty()))
                .orElse(command);
    }

    /** {@return the result of a renewal on a follower; null for other commands, and on the leader} */
    public static @Nullable Outcome ofFollower(Command command) {
        if (isLeading) {
            return null;
        }
        return switch (command) {
            case Command.RenewHold it -> new Outcome.NotHeld(Optional.empty());
            case Command.RenewSessions it -> new Outcome.SessionsRenewed(List.of());
            default -> null;
        };
    }

    /** {@return whether a node believes that it is the leader} */
    public static boolean leads(SimulatedNode node, int id) {
        return node.raft().filter(raft -> raft.leader() == id).isPresent();
    }

    /** {@return the records of a snapshot without the finished requests} */
    public static Iterable<Image> withoutFinished(Iterable<Image> images) {
        return StreamSupport.stream(images.spliterator(), false)
                .filter(image -> !(image instanceof Image.OfFinished))
                .toList();
    }

    /** {@return a store whose last token is the greatest of the present holds} */
    public static StoreImage withoutLastToken(StoreImage store, Iterable<Image> images) {
        long held = StreamSupport.stream(images.spliterator(), false)
                .mapToLong(image ->
                        image instanceof Image.OfLock hold ? hold.token().value() : 0)
                .max()
                .orElse(0);
        return new StoreImage(
                store.appliedIndex(),
                store.clockNanos(),
                held,
                store.lastSequence(),
                store.featureLevel(),
                store.finished(),
                store.ended(),
                store.events(),
                store.limits(),
                store.restores(),
                store.finishedUndated(),
                store.finishedOfKeyspaces(),
                store.sharesAreOffByDefault());
    }
}
