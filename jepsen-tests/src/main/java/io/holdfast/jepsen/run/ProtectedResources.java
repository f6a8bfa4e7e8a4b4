package io.holdfast.jepsen.run;

import io.holdfast.jepsen.load.Workload;
import io.holdfast.jepsen.resource.NumberService;
import io.holdfast.jepsen.resource.TestDatabase;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/** The resources that the locks of a run protect. */
final class ProtectedResources implements AutoCloseable {
    private final Map<Workload, String> addresses = new EnumMap<>(Workload.class);
    private final List<Runnable> ends = new ArrayList<>();

    /** Starts everything that the workloads need. */
    ProtectedResources(List<Workload> workloads) {
        for (Workload workload : workloads) {
            switch (workload) {
                case FENCED, LONG_PAUSE -> {
                    NumberService numbers = new NumberService(true);
                    addresses.put(workload, numbers.address());
                    ends.add(numbers::close);
                }
                case FENCED_POSTGRES -> {
                    TestDatabase database = new TestDatabase();
                    addresses.put(workload, database.address());
                    ends.add(database::close);
                }
                case LOCK, READ_WRITE, SEMAPHORE, ELECTION, REDIS_MIXED, ALL_PROTOCOLS, HOLDERS -> {}
            }
        }
    }

    /** {@return the address for clients; empty if the locks of the workload protect nothing} */
    String address(Workload workload) {
        return addresses.getOrDefault(workload, "");
    }

    @Override
    public void close() {
        ends.forEach(Runnable::run);
    }
}
