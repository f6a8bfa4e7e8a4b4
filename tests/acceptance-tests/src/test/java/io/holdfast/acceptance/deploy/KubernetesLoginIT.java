package io.holdfast.acceptance.deploy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.holdfast.acceptance.ports.ProtectedCluster;
import io.holdfast.cli.CommandInThisJvm;
import io.holdfast.statemachine.port.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The token of a service account stands for a principal. A real API server on loopback issues it. */
@Tag("nightly")
@Tag("kubernetes")
@Timeout(600)
final class KubernetesLoginIT {
    private static final Duration PATIENCE = Duration.ofMinutes(3);
    private static final String ISSUER = "https://kubernetes.default.svc.cluster.local";

    @TempDir
    private Path folder;

    private final List<Process> started = new ArrayList<>();
    private final int port = Ports.free();
    private final String password = UUID.randomUUID().toString();
    private String endpoints = "";

    @AfterEach
    void stop() throws InterruptedException {
        for (Process process : started) {
            process.destroyForcibly().waitFor();
        }
    }

    @Test
    void a_service_account_takes_a_lock_and_keeps_its_access_without_the_api_server() throws Exception {
        for (String program : List.of("etcd", "kube-apiserver", "kubectl", "openssl")) {
            Programs.assumeInstalled(program);
        }
        startApiServer();
        kubectl("create clusterrolebinding holdfast-keys --clusterrole system:service-account-issuer-discovery"
                        + " --group system:unauthenticated")
                .ok();
        kubectl("create namespace shop").ok();
        kubectl("create serviceaccount web -n shop").ok();
        kubectl("create serviceaccount other -n shop").ok();
        String token = kubectl("create token web -n shop --audience holdfast").ok();
        String next = kubectl("create token web -n shop --audience holdfast").ok();

        try (ProtectedCluster cluster = ProtectedCluster.start(folder.resolve("nodes"), 1, "")) {
            endpoints = cluster.nodes().endpoints();
            String admin = cluster.createPrincipal("ops", "admin");
            String add = "auth login add shop --allow acquire=orders/ --issuer " + ISSUER
                    + " --audience holdfast --subject" + " system:serviceaccount:shop:web --keys-url https://127.0.0.1:"
                    + port + "/openid/v1/jwks";
            holdfast(0, admin, add);
            await().atMost(PATIENCE)
                    .pollInSameThread()
                    .until(() -> holdfast(3, token, "list --timeout 2s").contains("SSLHandshakeException"));
            holdfast(0, admin, add + " --issuer-ca " + folder.resolve("apiserver.crt"));

            holdfast(0, token, "acquire orders/42 --ttl 1m");
            assertThat(holdfast(5, kubectl("create token web -n shop").ok(), "auth whoami"))
                    .contains("no principal");
            assertThat(holdfast(
                            5,
                            kubectl("create token other -n shop --audience holdfast")
                                    .ok(),
                            "auth whoami"))
                    .contains("its subject 'system:serviceaccount:shop:other'");
            stop();
            assertThat(holdfast(0, next, "auth whoami")).contains("shop");
        }
    }

    private void startApiServer() throws Exception {
        String etcd = "http://127.0.0.1:" + Ports.free();
        String key = folder.resolve("accounts.key").toString();
        Programs.run(Map.of(), "openssl", "genrsa", "-out", key, "2048").ok();
        Path users = Files.writeString(folder.resolve("users"), password + ",admin,1,system:masters\n");
        start("etcd --data-dir " + folder.resolve("etcd") + " --listen-client-urls " + etcd
                + " --advertise-client-urls " + etcd + " --listen-peer-urls http://127.0.0.1:" + Ports.free());
        start("kube-apiserver --etcd-servers=" + etcd + " --bind-address=127.0.0.1 --advertise-address=127.0.0.1"
                + " --endpoint-reconciler-type=none --service-cluster-ip-range=10.96.0.0/24 --authorization-mode=RBAC"
                + " --secure-port=" + port + " --cert-dir=" + folder + " --token-auth-file=" + users
                + " --service-account-issuer=" + ISSUER + " --service-account-key-file=" + key
                + " --service-account-signing-key-file=" + key);
        await().atMost(PATIENCE)
                .pollInterval(Duration.ofSeconds(1))
                .until(() -> kubectl("get --raw /readyz").code() == 0);
    }

    private void start(String line) throws IOException {
        String[] words = line.split(" ", -1);
        started.add(Programs.builder(Map.of(), words)
                .redirectOutput(folder.resolve(words[0] + ".log").toFile())
                .start());
    }

    private Programs.Result kubectl(String words) throws IOException, InterruptedException {
        String line = "kubectl --kubeconfig /dev/null --cache-dir " + folder.resolve("cache")
                + " --server https://127.0.0.1:" + port + " --certificate-authority " + folder.resolve("apiserver.crt")
                + " --token " + password + " " + words;
        return Programs.run(Map.of(), line.split(" ", -1));
    }

    /** {@return all output of a command, which must have this exit code} */
    private String holdfast(int code, String token, String words) throws IOException {
        String line = words + " --endpoints " + endpoints + " --access-token-file "
                + Files.writeString(folder.resolve("token"), token);
        CommandInThisJvm run = CommandInThisJvm.of(List.of(line.split(" ", -1)));
        assertThat(run.code()).as("%s: %s", words, run.output()).isEqualTo(code);
        return run.output();
    }
}
