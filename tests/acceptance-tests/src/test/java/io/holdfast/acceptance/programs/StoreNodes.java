package io.holdfast.acceptance.programs;

import static io.holdfast.acceptance.programs.FailoverScenario.await;

import java.io.IOException;
import java.util.List;

/** The three nodes at which a program keeps its lock. A node is identified by its address for that program. */
interface StoreNodes extends AutoCloseable {
    String name();

    List<String> addresses();

    String leader();

    /** Sends SIGKILL to a node. */
    void kill(String address) throws IOException;

    /** Starts the nodes that are down, and waits until all serve. */
    void heal() throws IOException;

    /** Fails if the store reports a problem. */
    void requireHealthy();

    @Override
    void close() throws IOException;

    default String connectString() {
        return String.join(",", addresses());
    }

    /** {@return the nodes to which a process is connected; waits until there is one} */
    default List<String> usedBy(LoggedProgram process) {
        return await("a connection to the store")
                .until(() -> addresses().stream().filter(process::isConnectedTo).toList(), used -> !used.isEmpty());
    }
}
