package io.holdfast.server.released;

import static io.holdfast.server.released.ReleasedDataWriter.DAY;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.TextFormat;
import io.holdfast.v1.AcquireRequest;
import io.holdfast.v1.ClusterServiceGrpc;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Makes three nodes of a released version write the files that {@link ReleasedClusterIT} opens. See the README beside
 * them.
 */
public final class ReleasedClusterWriter {
    /** Only the log of n1 has the request for this lock, so its client was told that the outcome is unknown. */
    static final String UNCOMMITTED = "uncommitted";

    private ReleasedClusterWriter() {}

    /** Takes the {@code holdfast} command of the release, its feature level, and the folder for the files. */
    public static void main(String[] arguments) throws Exception {
        String holdfast = Path.of(arguments[0]).toAbsolutePath().toString();
        int level = Integer.parseInt(arguments[1]);
        Path out = Files.createDirectory(Path.of(arguments[2]));
        Path work = Files.createTempDirectory("holdfast-released");
        List<NodeProbe> probes = new ArrayList<>();
        List<Process> nodes = new ArrayList<>();
        try {
            for (int number = 1; number <= 3; number++) {
                probes.add(NodeProbe.ofMember(level, number));
                Path config = Files.createDirectory(work.resolve("n" + number)).resolve("node.yaml");
                // The leader must still lead when its last request arrives.
                Files.writeString(
                        config,
                        probes.getLast().configuration()
                                + "raft: {election-timeout-min: 2s, election-timeout-max: 4s}\n");
                nodes.add(new ProcessBuilder(holdfast, "server", "--config", config.toString())
                        .inheritIO()
                        .start());
            }
            NodeProbe leader = probes.getFirst();
            leader.call(ClusterServiceGrpc.getTransferLeadershipMethod(), "node_id: 'n1'");
            ReleasedDataWriter writer = new ReleasedDataWriter(leader, level);
            writer.fill(probes);

            ReleasedDataWriter.kill(nodes.get(2));
            writer.hold("majority", "owner {id: 'holder'} " + DAY);
            Files.write(out.resolve("content.txt"), leader.content());

            ReleasedDataWriter.kill(nodes.get(1));
            assertThatThrownBy(() -> leader.locks()
                            .withDeadlineAfter(1, TimeUnit.SECONDS)
                            .acquire(TextFormat.parse(
                                    "name: '%s' owner {id: 'holder'} tag {id: 'without-majority'} %s"
                                            .formatted(UNCOMMITTED, DAY),
                                    AcquireRequest.class)))
                    .hasMessageContaining("DEADLINE_EXCEEDED");
        } finally {
            for (Process node : nodes) {
                ReleasedDataWriter.kill(node);
            }
            probes.forEach(NodeProbe::close);
        }
        for (int number = 1; number <= 3; number++) {
            DataArchive.pack(work.resolve("n" + number + "/data"), out.resolve("n" + number + ".zip"));
        }
    }
}
