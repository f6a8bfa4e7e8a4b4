package io.holdfast.jepsen.evidence;

import io.holdfast.client.LockEvent;
import io.holdfast.jepsen.health.HealthRecord;
import io.holdfast.jepsen.history.RunHistory;
import io.holdfast.jepsen.nemesis.InjectedFault;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The recorded data of a run, which the checkers read.
 *
 * @param history what clients did and saw
 * @param events what each watcher received, by its name; {@link #OBSERVER} received all events from the beginning
 * @param faults in the order in which they ended
 * @param served shows when the cluster served clients
 * @param after the state of the cluster at the end
 * @param health what nodes and {@code holdfast doctor} said about the cluster
 */
public record Evidence(
        RunHistory history,
        Map<String, List<LockEvent>> events,
        List<InjectedFault> faults,
        List<Served> served,
        FinalState after,
        HealthRecord health) {
    /** The name of the watcher on a host without faults. */
    public static final String OBSERVER = "observer";

    /** Copies the collections. */
    public Evidence {
        events = Map.copyOf(events);
        faults = List.copyOf(faults);
        served = List.copyOf(served);
    }

    /** {@return evidence that consists of a history only} */
    public static Evidence of(RunHistory history) {
        return new Evidence(history, Map.of(), List.of(), List.of(), FinalState.UNKNOWN, HealthRecord.UNKNOWN);
    }

    /** {@return the evidence about locks whose names start with a prefix, and everything that is not about locks} */
    public Evidence about(String prefix) {
        Map<String, List<LockEvent>> received = new HashMap<>();
        events.forEach((watcher, all) -> received.put(
                watcher,
                all.stream().filter(event -> event.name().startsWith(prefix)).toList()));
        return new Evidence(
                new RunHistory(history.operations().stream()
                        .filter(operation -> operation.lock().startsWith(prefix))
                        .toList()),
                received,
                faults,
                served,
                new FinalState(
                        after.leaks().stream()
                                .filter(leak -> leak.startsWith(prefix))
                                .toList(),
                        after.replicas(),
                        after.before(),
                        after.complaints(),
                        after.late(),
                        after.members()),
                health);
    }

    /** {@return all events in log order; empty if nobody watched} */
    public List<LockEvent> log() {
        return events.getOrDefault(OBSERVER, List.of());
    }
}
