package io.holdfast.jepsen.nemesis;

import io.holdfast.jepsen.network.NetworkPath;
import io.holdfast.jepsen.process.ClientProcess;
import java.util.List;
import java.util.function.Function;

/** Faults of clients, some of which hold locks or wait for them. */
final class ClientFaults {
    private ClientFaults() {}

    /** SIGKILL. The process starts again with new clients. */
    static Nemesis kill() {
        return any(victim -> {
            victim.kill();
            return new Fault("killed the clients of " + victim.name(), () -> {
                victim.start();
                return "they were down until now";
            });
        });
    }

    /** SIGSTOP, usually for longer than a lease. */
    static Nemesis pause() {
        return any(victim -> {
            victim.pause();
            return new Fault("paused the clients of " + victim.name(), () -> {
                String effect = victim.isPaused() ? "they were paused until now" : "";
                victim.resume();
                return effect;
            });
        });
    }

    /** Chooses a process that has no other fault. */
    private static Nemesis any(Function<ClientProcess, Fault> fault) {
        return (targets, random) -> {
            List<ClientProcess> running =
                    targets.clients().stream().filter(ClientProcess::isRunning).toList();
            return running.isEmpty()
                    ? Fault.none("left the clients alone, because all of them had other faults")
                    : fault.apply(running.get(random.nextInt(running.size())));
        };
    }

    /**
     * The present connections of clients to nodes stay open, but no data arrives on them, as if a firewall had
     * forgotten them. New connections work.
     */
    static Nemesis silence() {
        return (targets, random) -> {
            List<NetworkPath> paths = targets.clientNames().stream()
                    .flatMap(client -> targets.leaderFirst(random).stream().map(node -> new NetworkPath(client, node)))
                    .toList();
            return NetworkFaults.disturb(
                    targets, "silenced the connections of clients:", paths, targets.network()::silence, path -> {});
        };
    }
}
