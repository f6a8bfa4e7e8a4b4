package io.holdfast.cli.inspect;

import io.holdfast.cli.output.Durations;
import io.holdfast.cli.output.JsonObject;
import io.holdfast.cli.output.Printer;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.LockInfo;
import io.holdfast.client.StaleRead;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import picocli.CommandLine.Option;

/** Reads from one node instead of the leader, and shows which node that was and how old its answer may be. */
final class StaleOption {
    @Option(
            names = "--stale",
            description = "Ask one node without the leader: works without a majority, but may be out of date.")
    private boolean isStale;

    private Optional<StaleRead<?>> seen = Optional.empty();

    /** A read of the cluster. */
    interface Read<T> {
        T run() throws InterruptedException;
    }

    <T> T read(Read<StaleRead<T>> stale, Read<T> fresh) throws InterruptedException {
        if (!isStale) {
            return fresh.run();
        }
        StaleRead<T> answer = stale.run();
        seen = Optional.of(answer);
        return answer.value();
    }

    /** Reads the locks whose names begin with a prefix, one page after the other. */
    void forEachPage(HoldfastClient client, String prefix, Consumer<List<LockInfo>> receiver)
            throws InterruptedException {
        if (isStale) {
            var unused = client.stale().forEachPage(prefix, page -> {
                seen = Optional.of(page);
                receiver.accept(page.value());
            });
        } else {
            client.forEachPage(prefix, false, receiver);
        }
    }

    /** Adds the node, its log index and the age of the answer to a result. */
    JsonObject addTo(JsonObject json) {
        seen.ifPresent(it -> json.put("node", it.node())
                .put("appliedIndex", it.appliedIndex())
                .put("ageMs", it.age().orElse(null)));
        return json;
    }

    /** Prints the same for people. */
    void printNote() {
        seen.ifPresent(it -> Printer.note("read from node " + it.node() + " at log index " + it.appliedIndex() + ", "
                + it.age().map(age -> "at most " + Durations.text(age) + " old").orElse("of unknown age")));
    }
}
