package io.holdfast.statemachine.ratis.members;

import io.holdfast.statemachine.disk.Folders;
import io.holdfast.statemachine.ratis.identity.ClusterId;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Keeps the log of a restored node closed until all members are restored.
 *
 * <p>The first member chooses the log index of a restore, and the others learn it from its cluster id. That is safe
 * only while no node has opened its log with this id, because a second restore to the same index would repeat fencing
 * tokens (invariant I2 in {@code docs/contributors/architecture.md}). So the first member opens its log before all
 * others, and never closes it again: while it waits at this gate, the restored cluster has not begun.
 */
public final class RestoreGate {
    /** With this file in the data folder, the operator ends the wait for members after a restore. */
    public static final String SKIP_FILE = "skip-missing-hosts";

    private static final String MARK = "awaits-restored-members";

    /** Lists the members that did not run when the {@link #SKIP_FILE} opened the gate. */
    private static final String SKIPPED = "skipped-hosts";

    private RestoreGate() {}

    /**
     * What a running node says about itself.
     *
     * @param clusterId the id of its cluster, if it has one
     * @param isLogOpen whether it takes part in that cluster
     * @param isAtGate whether it waits here. A node that rejoins also has an id and a closed log
     */
    public record Answer(Optional<ClusterId> clusterId, boolean isLogOpen, boolean isAtGate) {}

    /** {@return the member that is restored first} n2 comes before n10. */
    public static String first(Collection<String> members) {
        return Collections.min(
                members, Comparator.comparingInt(String::length).thenComparing(Comparator.naturalOrder()));
    }

    /**
     * Makes a restored node wait at its start.
     *
     * @param earlierIndex the log index of the last earlier restore that may have served; 0 if there is none
     */
    public static void close(Path dataFolder, long earlierIndex) throws IOException {
        Folders.write(dataFolder.resolve(MARK), Long.toString(earlierIndex).getBytes(StandardCharsets.US_ASCII));
    }

    /** {@return the index that {@link #close} has recorded; empty if the gate is open or its file is damaged} */
    public static OptionalLong earlierIndex(Path dataFolder) {
        try {
            return OptionalLong.of(Long.parseLong(Files.readString(dataFolder.resolve(MARK))));
        } catch (IOException | NumberFormatException e) {
            return OptionalLong.empty();
        }
    }

    /** {@return whether a node must wait at its start} */
    public static boolean isClosed(Path dataFolder) {
        return Files.exists(dataFolder.resolve(MARK));
    }

    /** {@return whether the operator lets the restored cluster serve without the reports of these members} */
    public static boolean skips(Path dataFolder, List<String> members) throws IOException {
        Path skipped = dataFolder.resolve(SKIPPED);
        return Files.exists(dataFolder.resolve(SKIP_FILE))
                || (Files.exists(skipped) && Files.readAllLines(skipped).containsAll(members));
    }

    /**
     * Must be called before the node opens its log. The {@link #SKIP_FILE} then applies only to the missing members,
     * because the others have had no chance yet to report changes of access.
     */
    static void open(Path dataFolder, List<String> missing) throws IOException {
        if (Files.exists(dataFolder.resolve(SKIP_FILE))) {
            Files.write(dataFolder.resolve(SKIPPED), missing);
            Files.delete(dataFolder.resolve(SKIP_FILE));
        }
        Files.delete(dataFolder.resolve(MARK));
        Folders.force(dataFolder);
    }

    /**
     * {@return what a node still waits for; empty if it may open its log}
     *
     * @param answers those of the other members that run
     * @param isSkipping whether the node has the {@link #SKIP_FILE}
     */
    static Optional<String> waitsFor(
            String self, List<String> members, ClusterId own, Map<String, Answer> answers, boolean isSkipping) {
        String first = first(members);
        List<String> missing = missing(self, members, own, answers);
        boolean mayOpen = self.equals(first)
                ? missing.isEmpty() || (isSkipping && 2 * missing.size() < members.size())
                : answers.containsValue(new Answer(Optional.of(own), true, false));
        return mayOpen
                ? Optional.empty()
                : Optional.of(
                        "The restored cluster waits for " + (missing.isEmpty() ? first : String.join(", ", missing))
                                + ". Restore the same backup on each member, and start it. To begin with only a majority, create the file "
                                + SKIP_FILE + " in the data folder of " + first);
    }

    /** {@return the other members that do not run with the restored data} */
    static List<String> missing(String self, List<String> members, ClusterId own, Map<String, Answer> answers) {
        return members.stream()
                .filter(it -> !it.equals(self))
                .filter(it -> !Optional.ofNullable(answers.get(it))
                        .flatMap(Answer::clusterId)
                        .equals(Optional.of(own)))
                .toList();
    }
}
