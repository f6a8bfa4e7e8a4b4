package io.holdfast.acceptance.deploy;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import io.holdfast.acceptance.deploy.Programs.Result;
import io.holdfast.statemachine.port.Ports;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.Socket;
import java.net.URI;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Renders the Helm chart, and runs its containers as processes on loopback addresses. */
class HelmChartIT {
    private static final String CHART = "config/helm/holdfast";
    private static final Duration MAX_WAIT = Duration.ofMinutes(2);

    @TempDir
    Path folder;

    private final List<Process> nodes = new ArrayList<>();

    @BeforeAll
    static void needsHelm() throws Exception {
        Programs.assumeInstalled("helm");
    }

    @AfterEach
    void stop() throws InterruptedException {
        for (Process node : nodes) {
            node.descendants().forEach(ProcessHandle::destroyForcibly);
            node.destroyForcibly().waitFor();
        }
    }

    private static Result template(String values) throws Exception {
        return Programs.run(
                Map.of(), "helm", "template", "holdfast", CHART, "--namespace", "holdfast", "--set", values);
    }

    private static List<JsonNode> objects(String yaml) throws IOException {
        return new YAMLMapper()
                .readerFor(JsonNode.class)
                .<JsonNode>readValues(yaml)
                .readAll();
    }

    private static JsonNode object(List<JsonNode> objects, String kind, String name) {
        return objects.stream()
                .filter(it -> it.path("kind").asText().equals(kind)
                        && it.at("/metadata/name").asText().equals(name))
                .findFirst()
                .orElseThrow();
    }

    @Test
    void helm_finds_no_problem_and_the_plain_file_is_its_output() throws Exception {
        assertThat(Programs.run(Map.of(), "helm", "lint", "--strict", CHART).ok())
                .contains("0 chart(s) failed");
        assertThat(objects(Files.readString(Programs.ROOT.resolve("config/kubernetes/holdfast.yaml"))))
                .containsExactlyInAnyOrderElementsOf(
                        objects(template("redis.enabled=true").ok()));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "nodes=4 | nodes",
                "tls.clientCertificate=false | clientCertificate",
                "access.secretName= | secretName",
                "config.tls.raft=insecure | config.tls is set",
                "backup.enabled=true | backup.claimName is not set"
            })
    void a_wrong_value_is_refused_by_its_name(String value, String error) throws Exception {
        Result result = template(value);

        assertThat(result.code()).isNotZero();
        assertThat(result.output()).contains(error);
    }

    @Test
    void no_rule_of_the_network_policy_admits_everybody() throws Exception {
        List<JsonNode> objects = objects(template("networkPolicy.clients=null,networkPolicy.monitoring=null")
                .ok());

        assertThat(object(objects, "NetworkPolicy", "holdfast").at("/spec/ingress"))
                .isNotEmpty()
                .allSatisfy(rule -> assertThat(rule.path("from")).isNotEmpty());
    }

    @Test
    void nodes_from_its_output_are_ready_refuse_strangers_and_give_a_backup() throws Exception {
        List<Integer> ports = Stream.generate(Ports::free).limit(7).toList();
        List<JsonNode> objects = objects(
                template("redis.enabled=true,tls.certManager.enabled=true,backup.enabled=true,backup.claimName=b,"
                                + "etcd.enabled=true,zookeeper.enabled=true,"
                                + "ports.client=%d,ports.raft=%d,ports.redis=%d,ports.http=%d,ports.metrics=%d,ports.etcd=%d,ports.zookeeper=%d"
                                        .formatted(ports.toArray()))
                        .ok());
        List<String> names = object(objects, "Certificate", "holdfast")
                .at("/spec/dnsNames")
                .valueStream()
                .map(JsonNode::asText)
                .toList();
        writeSecretsAndNames(names);
        JsonNode node = object(objects, "StatefulSet", "holdfast").at("/spec/template/spec/containers/0");
        for (int i = 0; i < 3; i++) {
            String pod = "holdfast-" + i;
            String config = object(objects, "ConfigMap", "holdfast")
                    .get("data")
                    .get(pod + ".yaml")
                    .asText();
            Files.writeString(
                    folder.resolve("config/" + pod + ".yaml"),
                    local(config).replace("0.0.0.0", address(i)).replace("/var/lib/holdfast", folder + "/" + pod));
            Stream<String> arguments =
                    node.get("args").valueStream().map(it -> local(it.asText()).replace("$(POD_NAME)", pod));
            nodes.add(Programs.builder(
                            environment(node),
                            Stream.concat(Stream.of("./holdfast"), arguments).toArray(String[]::new))
                    .redirectOutput(folder.resolve(pod + ".log").toFile())
                    .start());
        }

        for (int i = 0; i < 3; i++) {
            for (String probe : List.of("startupProbe", "livenessProbe", "readinessProbe")) {
                URL page = URI.create("http://" + address(i) + ":"
                                + port(
                                        node,
                                        node.at("/" + probe + "/httpGet/port").asText())
                                + node.at("/" + probe + "/httpGet/path").asText())
                        .toURL();
                await().atMost(MAX_WAIT)
                        .ignoreExceptions()
                        .until(() ->
                                ((HttpURLConnection) page.openConnection(Proxy.NO_PROXY)).getResponseCode() == 200);
            }
        }
        for (String door : List.of("redis", "etcd", "zookeeper")) {
            try (Socket socket = new Socket(address(0), port(node, door))) {
                assertThat(socket.isConnected()).as(door).isTrue();
            }
        }
        URL metrics = URI.create("http://" + address(0) + ":" + port(node, "metrics") + "/metrics")
                .toURL();
        try (InputStream page = metrics.openConnection(Proxy.NO_PROXY).getInputStream()) {
            assertThat(page)
                    .asString(UTF_8)
                    .containsPattern("\nholdfast_certificate_expiry_timestamp_seconds \\d\\.\\d+E9\n");
        }
        Map<String, String> inPod = environment(node);
        await().atMost(MAX_WAIT)
                .untilAsserted(
                        () -> Programs.run(inPod, "./holdfast", "auth", "create", "shop", "--allow", "acquire=orders/")
                                .ok());
        assertThat(Programs.run(
                                inPod,
                                "./holdfast",
                                "acquire",
                                "orders/1",
                                "--ttl",
                                "10m",
                                "--endpoints",
                                "holdfast-ready.holdfast:" + ports.getFirst())
                        .ok())
                .contains("token");
        inPod.remove("HOLDFAST_ACCESS_TOKEN_FILE");
        assertThat(Programs.run(inPod, "./holdfast", "list").code()).isEqualTo(5);

        JsonNode backup =
                object(objects, "CronJob", "holdfast-backup").at("/spec/jobTemplate/spec/template/spec/containers/0");
        Map<String, String> inJob = environment(backup);
        inJob.put("JOB", "holdfast-backup-" + ((48 * 1_000 + 7) * 60 + 5));
        String script = backup.at("/command/2").asText().replace("$$", "$").replace("/backups", folder.toString());
        Programs.run(inJob, "sh", "-c", script).ok();
        assertThat(folder.resolve("locks-7.zip")).isNotEmptyFile();
    }

    private static String address(int pod) {
        return "127.0.0." + (11 + pod);
    }

    /** Writes the files that Kubernetes would mount, and a file of host names in place of its DNS. */
    private void writeSecretsAndNames(List<String> names) throws Exception {
        Path tls = folder.resolve("tls");
        Programs.run(Map.of(), "./holdfast", "certs", "--dir", tls.toString(), String.join(",", names))
                .ok();
        Files.move(tls.resolve("ca.pem"), tls.resolve("ca.crt"));
        Files.move(tls.resolve(names.getFirst() + ".pem"), tls.resolve("tls.crt"));
        Files.move(tls.resolve(names.getFirst() + ".key"), tls.resolve("tls.key"));
        Files.createDirectory(folder.resolve("config"));
        Files.writeString(
                Files.createDirectory(folder.resolve("access")).resolve("tokens"),
                "the-first-token-0123456789\nthe-next-token-0123456789\n");
        Files.write(
                folder.resolve("hosts"),
                IntStream.range(0, names.size())
                        .mapToObj(i -> address(i % 3) + " " + names.get(i))
                        .toList());
    }

    private String local(String text) {
        return text.replace("/etc/holdfast", folder.toString());
    }

    private Map<String, String> environment(JsonNode container) {
        Map<String, String> variables = new HashMap<>();
        container
                .get("env")
                .forEach(it -> variables.put(
                        it.get("name").asText(), local(it.path("value").asText())));
        variables.put("JAVA_TOOL_OPTIONS", "-Djdk.net.hosts.file=" + folder.resolve("hosts"));
        variables.put("PATH", Programs.ROOT + ":" + System.getenv("PATH"));
        return variables;
    }

    private static int port(JsonNode container, String name) {
        return container
                .get("ports")
                .valueStream()
                .filter(it -> it.get("name").asText().equals(name))
                .findFirst()
                .orElseThrow()
                .get("containerPort")
                .asInt();
    }
}
