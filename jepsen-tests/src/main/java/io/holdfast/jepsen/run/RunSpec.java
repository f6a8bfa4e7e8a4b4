package io.holdfast.jepsen.run;

import io.holdfast.jepsen.load.Workload;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The settings of one run of the fault harness.
 *
 * @param workloads what clients do at the same time
 * @param nemeses the faults; may be empty
 * @param seconds the duration
 * @param seed of all choices
 * @param nodes the number of nodes
 * @param clients the number of clients for each workload
 * @param clientHosts the number of processes that run the clients
 * @param electionTimeoutMillis the shortest election timeout of the nodes; 0 for their default
 * @param hasSeparateConnections whether each client has its own connections, instead of those of its process
 * @param thinkMillis the mean pause of a client before each lock that it uses
 */
public record RunSpec(
        List<Workload> workloads,
        List<String> nemeses,
        long seconds,
        long seed,
        int nodes,
        int clients,
        int clientHosts,
        long electionTimeoutMillis,
        boolean hasSeparateConnections,
        long thinkMillis) {
    /** Copies the lists. */
    public RunSpec {
        workloads = List.copyOf(workloads);
        nemeses = List.copyOf(nemeses);
    }

    /** {@return the name of the run in reports and folders} */
    public String title() {
        String work = workloads.size() == Workload.values().length ? "all" : titles("+");
        return work + "-" + (nemeses.isEmpty() ? "calm" : String.join("+", nemeses));
    }

    /** {@return what the run is meant to test} */
    public Coverage coverage() {
        return new Coverage(workloads, nemeses, clients);
    }

    /** {@return the titles of its workloads} */
    public String titles(String separator) {
        return workloads.stream().map(Workload::title).collect(Collectors.joining(separator));
    }

    /** {@return the command that repeats this run} */
    public String command() {
        return "holdfast-faults run --workload " + titles(",")
                + (nemeses.isEmpty() ? "" : " --nemesis " + String.join(",", nemeses)) + " --time " + seconds
                + "s --seed " + seed + " --nodes " + nodes + " --clients " + clients
                + (hasSeparateConnections ? " --separate-connections" : "")
                + (thinkMillis == 0 ? "" : " --think-time " + thinkMillis + "ms")
                + (electionTimeoutMillis == 0 ? "" : " --election-timeout " + electionTimeoutMillis + "ms");
    }
}
