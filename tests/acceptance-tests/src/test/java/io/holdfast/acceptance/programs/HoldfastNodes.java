package io.holdfast.acceptance.programs;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.jepsen.process.ClassArchive;
import io.holdfast.jepsen.process.RealCluster;
import io.holdfast.jepsen.wire.HarnessToken;
import io.holdfast.support.server.SystemCommand;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.LoggerFactory;

/** Three Holdfast nodes, as the clients of one port see them. */
record HoldfastNodes(RealCluster cluster, String protocolPort, boolean needsCredentials) implements StoreNodes {
    static HoldfastNodes start(Path folder, String protocolPort) {
        return new HoldfastNodes(
                RealCluster.start(folder.resolve("cluster"), 3, ClassArchive.quickJava()), protocolPort, false);
    }

    @Override
    public String name() {
        return "the " + protocolPort + " port" + (needsCredentials ? " with permissions" : "");
    }

    @Override
    public List<String> addresses() {
        return cluster.portAddresses(protocolPort);
    }

    @Override
    public String leader() {
        return cluster.leader().address().portAddress(protocolPort);
    }

    @Override
    public void kill(String address) {
        cluster.nodes().get(addresses().indexOf(address)).kill();
    }

    @Override
    public void heal() {
        cluster.heal();
    }

    /** Expects exit code 0 from {@code holdfast doctor}, and no error in the logs of the nodes. */
    @Override
    public void requireHealthy() {
        List<String> command = new ArrayList<>(List.of("env", "HOME=" + cluster.folder()));
        if (needsCredentials) {
            command.add("HOLDFAST_ACCESS_TOKEN=" + HarnessToken.VALUE);
        }
        command.addAll(ClassArchive.quickJava()
                .running(RealCluster.MAIN, "doctor", "--endpoints", cluster.endpoints(), "--timeout", "30s"));
        String report = SystemCommand.run(command.toArray(String[]::new));
        LoggerFactory.getLogger(HoldfastNodes.class).info("doctor:\n{}", report);
        assertThat(cluster.complaints()).isEmpty();
    }

    @Override
    public void close() {
        try (cluster) {
            LoggerFactory.getLogger(HoldfastNodes.class).info("{}", cluster.report());
        }
    }
}
