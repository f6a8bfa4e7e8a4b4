package io.holdfast.cli.inspect;

import io.holdfast.cli.options.ClientCommand;
import io.holdfast.cli.options.NameConverter;
import io.holdfast.cli.options.OwnerOptions;
import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.output.ExitCode;
import io.holdfast.cli.output.JsonObject;
import io.holdfast.cli.output.LockJson;
import io.holdfast.cli.output.LockText;
import io.holdfast.cli.output.WaitCycle;
import io.holdfast.client.Clients;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.LockInfo;
import io.holdfast.client.Origin;
import io.holdfast.client.Owner;
import io.holdfast.client.Wait;
import io.holdfast.client.WaitGraph;
import io.holdfast.protocol.InvisibleCharacters;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code holdfast why}. */
@Command(
        name = "why",
        description = "Shows why a client waits: its place, who is ahead, the holder.",
        footer = {
            "",
            "Also shows a deadlock, and where holders and waiters are connected now.",
            "Exit code: 0 shown, 1 that owner does not wait, or the lock is free.",
            "",
            "Examples:",
            "  holdfast why orders/42 --owner worker-8"
        })
public final class WhyCommand extends ClientCommand {
    private static final int MOST_CLIENTS = 20;

    @Parameters(index = "0", paramLabel = "NAME", converter = NameConverter.class, description = "The lock.")
    private String name = "";

    @Mixin
    private OwnerOptions owner = new OwnerOptions();

    @Override
    protected ExitCode run(HoldfastClient client) throws InterruptedException {
        name = NameConverter.existing(client, name);
        Optional<Owner> waiting = owner.owner();
        if (waiting.isEmpty()) {
            LockInfo lock = client.get(name, false).orElse(null);
            if (lock == null) {
                throw FreeLock.failure(name, other -> client.get(other, false).isPresent());
            }
            return printWithClients(client, lock, LockJson.lock(lock), LockText.details(lock));
        }
        Wait wait = client.inspect()
                .why(name, waiting.get())
                .orElseThrow(() -> CommandFailure.no(
                        "NOT_WAITING",
                        LockText.ownerId(waiting.get()) + " does not wait for " + InvisibleCharacters.showName(name)
                                + "; 'holdfast get' shows who holds it"));
        return printWithClients(client, wait.lock(), json(wait), text(wait));
    }

    /** Adds the present connections of holders and waiters, and a deadlock. The rest is of use also without them. */
    private ExitCode printWithClients(HoldfastClient client, LockInfo lock, JsonObject json, String details)
            throws InterruptedException {
        StringBuilder text = new StringBuilder(details);
        try {
            WaitGraph graph = client.inspect().waits(name);
            Optional<WaitCycle> cycle = WaitCycle.through(name, graph);
            if (cycle.isPresent()) {
                json.put("deadlock", cycle.get().json());
                text.append("\n\n").append(String.join("\n  ", cycle.get().lines()));
            } else if (!graph.hasAllDeadlocks()) {
                json.put("isDeadlockUnknown", true);
                explain(WaitCycle.UNKNOWN);
            }
        } catch (HoldfastException e) {
            explain("deadlocks were not checked: " + e.getMessage());
        }
        try {
            Clients open = client.inspect()
                    .clients(new Clients.Filter("", "", "", name, ""), Clients.Order.LOCKS, MOST_CLIENTS);
            json.put(
                    "connections",
                    open.connections().stream().map(LockJson::connection).toList());
            if (!open.connections().isEmpty()) {
                text.append("\n\nopen connections of these clients:\n")
                        .append(LockText.connections(open.connections()));
            }
            text.append(closedOrigins(lock, open));
            if (!isJson()) {
                ClientsCommand.noteWhatIsMissing(open, "'holdfast clients --lock NAME --all' shows all");
            }
        } catch (HoldfastException e) {
            explain("the open connections are not known: " + e.getMessage());
        }
        return print(json, text.toString());
    }

    /** Warns of addresses that no longer lead to the holder. A partial list does not show which those are. */
    private static String closedOrigins(LockInfo lock, Clients open) {
        if (!open.gaps().isEmpty() || open.connections().size() == MOST_CLIENTS) {
            return "";
        }
        List<String> closed = lock.holders().stream()
                .flatMap(holder -> holder.origin().stream())
                .map(Origin::address)
                .filter(address -> open.connections().stream()
                        .noneMatch(it -> it.origin().address().equals(address)))
                .distinct()
                .map(InvisibleCharacters::escape)
                .toList();
        return closed.isEmpty()
                ? ""
                : "\n\nthese connections are closed, and other processes may use their ports: "
                        + String.join(", ", closed);
    }

    private static String text(Wait wait) {
        StringBuilder text = new StringBuilder(LockText.details(wait.lock()));
        text.append(LockText.queue(wait.ahead()));
        if (wait.ahead().size() < wait.place() - 1) {
            text.append("\n  …");
        }
        text.append("\n  waiting ").append(wait.place()).append(": ").append(LockText.waiting(wait.waiter()));
        text.append(" (this owner)");
        text.append(LockText.from(wait.waiter().origin(), wait.waiter().ownerDescription()));
        if (!wait.others().isEmpty()) {
            text.append("\n  together with ")
                    .append(wait.others().stream()
                            .map(InvisibleCharacters::showName)
                            .collect(Collectors.joining(", ")));
            text.append(", one of which may be held by another client");
        }
        return text.toString();
    }

    private JsonObject json(Wait wait) {
        return new JsonObject()
                .put("name", name)
                .put("place", wait.place())
                .put("waiter", LockJson.waiter(wait.waiter()))
                .put("ahead", wait.ahead().stream().map(LockJson::waiter).toList())
                .put("others", wait.others())
                .put("lock", LockJson.lock(wait.lock()));
    }
}
