package io.holdfast.server.api;

import io.holdfast.core.LockTable;
import io.holdfast.core.model.Bounds;
import io.holdfast.core.model.LockName;
import io.holdfast.server.proposer.ReplicatedStore;
import io.holdfast.server.routing.LocalReads;
import io.holdfast.v1.ListUnknownRecipesResponse;
import io.holdfast.v1.ListUnknownRecipesResponse.Use;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Searches this node's state for names that two protocols use with an unknown recipe or in two spellings. It reads in
 * small steps, like {@link TopLocks}. Thread safe.
 */
final class RecipeSearch {
    private static final int MAX_USES = 20;
    private static final int LOCKS_PER_STEP = 200;
    private static final long MAX_NANOS = TimeUnit.MILLISECONDS.toNanos(1_500);

    /** What the clients of one protocol usually add to a name: slashes, or the number of a Redis database. */
    private static final Pattern ADDITIONS = Pattern.compile("^/|/$|@redis-db\\d+$");

    private final ReplicatedStore store;
    private final LocalReads reads;

    /** The latest search, which all callers share while it runs. This object guards it. */
    private @Nullable CompletableFuture<ListUnknownRecipesResponse> latest;

    RecipeSearch(ReplicatedStore store, LocalReads reads) {
        this.store = store;
        this.reads = reads;
    }

    synchronized CompletionStage<ListUnknownRecipesResponse> run() {
        if (latest == null || latest.isDone()) {
            latest = reads.readHere(this::search).toCompletableFuture();
        }
        return latest;
    }

    private ListUnknownRecipesResponse search() {
        long start = System.nanoTime();
        List<Use> uses = new ArrayList<>();
        Optional<LockName> last = Optional.empty();
        do {
            Optional<LockName> after = last;
            last = TopLocks.step(
                    () -> store.readStale(table -> examine(table, after, uses)).value());
        } while (last.isPresent() && uses.size() <= MAX_USES && System.nanoTime() - start < MAX_NANOS);
        return ListUnknownRecipesResponse.newBuilder()
                .addAllUses(uses.subList(0, Math.min(uses.size(), MAX_USES)))
                .setIsCut(last.isPresent() || uses.size() > MAX_USES)
                .build();
    }

    /** Examines the next locks, and returns the last of them if there are more. */
    private static Optional<LockName> examine(LockTable table, Optional<LockName> after, List<Use> uses) {
        return table.visitLocks(after, LOCKS_PER_STEP, (name, waiters, heldNanos) -> {
            Optional<String> found = table.unknownRecipe(name).or(() -> otherSpelling(table, name));
            found.ifPresent(it -> uses.add(
                    Use.newBuilder().setName(name.value()).setDescription(it).build()));
        });
    }

    private static Optional<String> otherSpelling(LockTable table, LockName name) {
        String plain = ADDITIONS.matcher(name.value()).replaceAll("");
        // Each pair is reported once, at the name that comes later in this list.
        return Stream.of(plain, "/" + plain, plain + "/", "/" + plain + "/")
                .takeWhile(it -> !it.equals(name.value()))
                .filter(it -> Bounds.name(it).isEmpty())
                .filter(it -> {
                    Set<String> users = table.keyspacesOf(new LockName(it));
                    return !users.isEmpty() && !users.equals(table.keyspacesOf(name));
                })
                .findFirst()
                .map(it -> "another protocol uses " + it + ", which is a different lock");
    }
}
