package io.holdfast.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.cli.CommandLineRun;
import io.holdfast.cli.FreePort;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class UpCommandIT {
    /** The first cluster can have this port for its etcd clients. */
    @Test
    void a_cluster_whose_port_is_in_use_names_the_distance_between_two_clusters(@TempDir Path folder)
            throws IOException, InterruptedException {
        try (ServerSocket taken = new ServerSocket(FreePort.next().port(), 1, InetAddress.getLoopbackAddress())) {
            String port = Integer.toString(taken.getLocalPort() - 1);

            CommandLineRun up =
                    CommandLineRun.asProcess("up", "--nodes", "1", "--data", folder.toString(), "--port", port);

            assertThat(up.code()).isEqualTo(2);
            assertThat(up.err()).contains("port " + taken.getLocalPort(), "keep two of them 70 apart");
        }
    }
}
