package io.holdfast.jepsen.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grpc.InsecureChannelCredentials;
import io.holdfast.jepsen.network.NodeAddress;
import io.holdfast.jepsen.network.Site;
import io.holdfast.statemachine.port.Ports;
import java.io.BufferedReader;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests process control with lightweight processes. */
class NodeProcessIT {
    @TempDir
    Path folder;

    @Test
    void a_killed_node_is_gone_and_starts_again_as_another_process() {
        try (NodeProcess node = node("exec sleep 600")) {
            node.start();
            long first = node.pid();
            assertThatThrownBy(node::start).isInstanceOf(IllegalStateException.class);
            node.kill();
            assertThat(ProcessHandle.of(first).filter(ProcessHandle::isAlive)).isEmpty();
            assertThat(node.isAlive()).isFalse();
            node.start();
            assertThat(node.pid()).isNotEqualTo(first);
        }
    }

    @Test
    void a_paused_node_is_frozen_until_it_is_resumed() {
        try (NodeProcess node = node("exec sleep 600")) {
            node.start();
            node.pause();
            assertThat(ManagedProcess.isStopped(node.pid())).isTrue();
            assertThat(node.isAlive()).isTrue();
            assertThat(node.isRunning()).isFalse();
            node.resume();
            assertThat(ManagedProcess.isStopped(node.pid())).isFalse();
            assertThat(node.isRunning()).isTrue();
        }
    }

    @Test
    void a_frozen_node_can_be_killed() {
        try (NodeProcess node = node("exec sleep 600")) {
            node.start();
            node.pause();
            node.kill();
            assertThat(node.isAlive()).isFalse();
        }
    }

    @Test
    void a_terminated_node_can_shut_down_and_reports_its_exit_code() {
        try (NodeProcess node = node("trap 'echo bye; exit 7' TERM; echo up; while :; do sleep 0.05; done")) {
            node.start();
            await().until(() -> node.logTail(1).equals("up"));
            assertThat(node.terminate(Duration.ofSeconds(5))).isEqualTo(7);
            assertThat(node.logTail(1)).isEqualTo("bye");
        }
    }

    @Test
    void a_node_that_ignores_sigterm_is_reported() {
        try (NodeProcess node = node("trap '' TERM; echo up; while :; do sleep 0.05; done")) {
            node.start();
            await().until(() -> node.logTail(1).equals("up"));
            assertThatThrownBy(() -> node.terminate(Duration.ofMillis(200))).hasMessageContaining("still running");
        }
    }

    @Test
    void no_process_outlives_a_test_jvm_that_is_killed() throws IOException, InterruptedException {
        JavaCommand withTests =
                new JavaCommand(JavaCommand.likeThisJvm().java(), List.of(), System.getProperty("java.class.path"));
        Process jvm = new ProcessBuilder(withTests.running(SurvivorMain.class.getName()))
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        try (BufferedReader output = jvm.inputReader()) {
            ProcessHandle child =
                    ProcessHandle.of(Long.parseLong(output.readLine())).orElseThrow();
            assertThat(child.isAlive()).isTrue();
            jvm.destroyForcibly().waitFor();
            await().atMost(Duration.ofSeconds(10)).until(() -> !child.isAlive());
        } finally {
            jvm.destroyForcibly();
        }
    }

    @Test
    void a_start_lasts_until_the_node_listens() throws IOException {
        int port = Ports.free();
        try (NodeProcess node = node("exec sleep 600", port)) {
            node.start();
            CompletableFuture<Long> end = NodeStarts.endOf(List.of(node), Duration.ofHours(1));
            assertThatThrownBy(() -> end.get(300, TimeUnit.MILLISECONDS)).isInstanceOf(TimeoutException.class);
            try (ServerSocket unused = new ServerSocket(port, 50, InetAddress.getLoopbackAddress())) {
                assertThat(end).succeedsWithin(Duration.ofSeconds(30));
            }
        }
    }

    @Test
    void a_node_that_never_listens_is_awaited_for_a_limited_time() {
        try (NodeProcess node = node("exec sleep 600", Ports.free())) {
            node.start();
            Duration longest = Duration.ofMillis(300);
            long began = System.nanoTime();
            CompletableFuture<Long> end = NodeStarts.endOf(List.of(node), longest);
            assertThat(end).succeedsWithin(Duration.ofSeconds(30));
            assertThat(end.join() - began).isGreaterThanOrEqualTo(longest.toNanos());
        }
    }

    private NodeProcess node(String script) {
        return node(script, 1);
    }

    private NodeProcess node(String script, int clientPort) {
        return new NodeProcess(
                Site.plain(new NodeAddress("n1", "127.0.0.1", clientPort, 2, Map.of())),
                new NodeProcess.Extras(
                        Optional.empty(), Optional.empty(), InsecureChannelCredentials.create(), Optional.empty()),
                folder,
                List.of("sh", "-c", script));
    }
}
