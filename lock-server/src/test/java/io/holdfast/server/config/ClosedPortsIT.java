package io.holdfast.server.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tries each port of a node from another host, without credentials. Both hosts are new network namespaces. */
@Tag("slow")
class ClosedPortsIT {
    @TempDir
    Path folder;

    @Test
    void only_an_explicit_opening_lets_another_host_in() throws Exception {
        assumeTrue(
                "root".equals(System.getProperty("user.name")) && Files.exists(Path.of("/usr/sbin/ip")),
                "needs root and ip");
        Path log = folder.resolve("log");
        Process host = NodeHost.inNewNetwork(NodeHost.class, folder)
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        try {
            assertThat(host.waitFor(5, TimeUnit.MINUTES)).isTrue();
            assertThat(host.exitValue()).as(Files.readString(log)).isZero();
        } finally {
            host.descendants().forEach(ProcessHandle::destroyForcibly);
            host.destroyForcibly();
        }

        // A port that the node refuses on the network is on loopback for the rest of its trial.
        assertThat(folder.resolve(NodeHost.RESULTS)).hasContent("""
                loopback: refuses [], serves []
                loopback tls: refuses [], serves []
                loopback tokens: refuses [], serves []
                loopback tls tokens: refuses [], serves []
                loopback password: refuses [], serves []
                loopback tls password: refuses [], serves []
                loopback tokens password: refuses [], serves []
                loopback tls tokens password: refuses [], serves []
                network: refuses [client, raft, metrics, redis, etcd, zookeeper, http], serves []
                network tls: refuses [client, metrics, redis, etcd, zookeeper, http], serves []
                network tokens: refuses [raft, metrics], serves []
                network tls tokens: refuses [metrics], serves []
                network password: refuses [client, raft, metrics, etcd, zookeeper, http], serves []
                network tls password: refuses [client, metrics, etcd, zookeeper, http], serves []
                network tokens password: refuses [raft, metrics], serves []
                network tls tokens password: refuses [metrics], serves []
                network tls client-ca: refuses [metrics], serves []
                network open: refuses [], serves [client, raft, metrics, redis, etcd, zookeeper, http]
                network tls open: refuses [], serves [client, metrics, redis, etcd, zookeeper, http]
                network tokens open: refuses [], serves [raft, metrics]
                """);
    }
}
