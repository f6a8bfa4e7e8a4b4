package io.holdfast.acceptance.deploy;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import io.holdfast.acceptance.deploy.Programs.Result;
import io.holdfast.server.access.AccessTokens;
import io.holdfast.statemachine.disk.Folders;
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
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Renders the Helm chart, and runs its containers as processes on loopback addresses. */
class HelmChartIT {
    private static final String CHART = "config/helm/holdfast";
    private static final String RESTORE = "recovery.step=restore,recovery.file=a.zip,recovery.epoch=1800000000";
    private static final String TOKEN = "the-first-token-0123456789";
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
                "backup.enabled=true | backup.claimName is not set",
                "heap=2g | heap is 2g, but resources.limits.memory is only 1024 MiB",
                "heap=1g,resources.limits.memory=1G | only 953 MiB",
                "heap=1600m,resources.limits.memory=1.5Gi | only 1536 MiB",
                "resources.limits.memory=400000000 | only 381 MiB",
                "resources.limits.memory=4e8 | only 381 MiB",
                "javaOptions=-Xmx2g | set the size of the heap with the value heap",
                "podLabels.app\\.kubernetes\\.io/name=locks | by which the chart selects its pods",
                "extraEnv[0].name=HOLDFAST_SERVER_OPTS | use the value javaOptions",
                "recovery.step=stop | backup.claimName is not set",
                "recovery.file=a.zip | set it to restore, or remove both values",
                "backup.claimName=b,recovery.step=restore,recovery.epoch=1 | recovery.file is not set",
                "backup.claimName=b,recovery.step=restore,recovery.file=a.zip | recovery.epoch is not set",
                "recovery.node=holdfast-1 | set it to stop or restore, or remove the node",
                "backup.claimName=b,recovery.step=stop,recovery.node=2a | one of holdfast-0, holdfast-1, holdfast-2"
            })
    void a_wrong_value_is_refused_by_its_name(String value, String error) throws Exception {
        Result result = template(value);

        assertThat(result.code()).isNotZero();
        assertThat(result.output()).contains(error);
    }

    @ParameterizedTest
    @ValueSource(strings = {"heap=1g", "heap=2g,resources.limits=null", "heap=2g,resources=null"})
    void a_heap_within_the_limit_or_without_a_limit_is_accepted(String values) throws Exception {
        assertThat(template(values).ok()).contains("kind: StatefulSet");
    }

    @Test
    void the_usual_values_reach_all_pods_and_change_no_fixed_field() throws Exception {
        String usual = "commonLabels.team=a,commonAnnotations.owner=b,podLabels.tier=c,podAnnotations.mesh=d,"
                + "priorityClassName=high,serviceAccountName=locks,image.pullPolicy=Always,"
                + "extraEnv[0].name=TZ,extraEnv[0].value=UTC,extraEnvFrom[0].secretRef.name=more,"
                + "extraVolumes[0].name=audit,extraVolumeMounts[0].name=audit,javaOptions=-Xss1m,"
                + "serviceAnnotations.lb=e,topologySpreadConstraints[0].topologyKey=zone,"
                + "affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution[0].topologyKey=rack,"
                + "backup.enabled=true,backup.claimName=b,tls.certManager.enabled=true,serviceMonitor.enabled=true,";
        List<JsonNode> objects = objects(template(usual + RESTORE).ok());
        JsonNode set = object(objects, "StatefulSet", "holdfast");
        List<JsonNode> pods = List.of(
                set.at("/spec/template"),
                object(objects, "CronJob", "holdfast-backup").at("/spec/jobTemplate/spec/template"),
                object(objects, "Job", "holdfast-0-restore-1800000000").at("/spec/template"),
                object(objects(template(usual + "recovery.step=stop").ok()), "Pod", "holdfast-recovery"));

        for (JsonNode pod : pods) {
            assertThat(pod.at("/metadata/labels").toString()).contains("\"team\":\"a\"", "\"tier\":\"c\"");
            assertThat(pod.at("/metadata/annotations").toString()).contains("\"owner\":\"b\"", "\"mesh\":\"d\"");
            assertThat(pod.at("/spec/priorityClassName").asText()).isEqualTo("high");
            assertThat(pod.at("/spec/serviceAccountName").asText()).isEqualTo("locks");
            assertThat(pod.at("/spec/volumes").findValuesAsText("name")).contains("audit");
            JsonNode container = pod.at("/spec/containers/0");
            assertThat(container.path("imagePullPolicy").asText()).isEqualTo("Always");
            assertThat(container.findValuesAsText("name")).contains("TZ", "more", "audit");
        }
        assertThat(objects)
                .filteredOn(it -> !it.path("kind").asText().equals("PersistentVolumeClaim"))
                .allSatisfy(it ->
                        assertThat(it.at("/metadata/labels/team").asText()).isEqualTo("a"));
        assertThat(object(objects, "Service", "holdfast-ready")
                        .at("/metadata/annotations/lb")
                        .asText())
                .isEqualTo("e");
        assertThat(set.findValuesAsText("value")).contains("-Xmx512m -Xss1m");
        assertThat(set.findValuesAsText("topologyKey"))
                .containsExactlyInAnyOrder("rack", "kubernetes.io/hostname", "zone");
        assertThat(set.at("/spec/template/spec/topologySpreadConstraints/0/labelSelector"))
                .isEqualTo(set.at("/spec/selector"));
        JsonNode plain = object(objects(template("nodes=3").ok()), "StatefulSet", "holdfast");
        for (String fixed : List.of("/spec/selector", "/spec/volumeClaimTemplates")) {
            assertThat(set.at(fixed)).isEqualTo(plain.at(fixed));
        }
    }

    @Test
    void one_job_restores_and_the_others_join_while_no_node_or_backup_runs() throws Exception {
        List<JsonNode> objects = objects(template(
                        "nodes=5,backup.enabled=true,backup.claimName=b,recovery.node=holdfast-3,recovery.trustBackupAccess=true,"
                                + RESTORE)
                .ok());
        JsonNode set = object(objects, "StatefulSet", "holdfast");

        assertThat(set.at("/spec/replicas").asInt(-1)).isZero();
        assertThat(set.toString()).doesNotContain("restore", "backups");
        assertThat(object(objects, "CronJob", "holdfast-backup")
                        .at("/spec/suspend")
                        .asBoolean())
                .isTrue();
        for (int i = 0; i < 5; i++) {
            assertThat(object(objects, "Job", "holdfast-" + i + "-restore-1800000000")
                            .at("/spec/template/spec/containers/0/command")
                            .valueStream()
                            .map(JsonNode::asText))
                    .endsWith("holdfast-" + i, "a.zip", "1800000000", i == 3 ? "--trust-backup-access" : "--join");
            assertThat(object(objects, "PersistentVolumeClaim", "data-holdfast-" + i)
                            .get("spec"))
                    .isEqualTo(set.at("/spec/volumeClaimTemplates/0/spec"));
        }
    }

    @Test
    void a_changed_configuration_has_another_name_and_no_pod_needs_a_token() throws Exception {
        String before = configMapOf(objects(template("nodes=3").ok()))
                .at("/metadata/name")
                .asText();
        String output = template("config.grpc.max-connections=9,backup.enabled=true,backup.claimName=b," + RESTORE)
                .ok();

        assertThat(configMapOf(objects(output)).at("/metadata/name").asText()).isNotEqualTo(before);
        assertThat(output).doesNotContain(before, "HOLDFAST_ACCESS_TOKEN");
    }

    private static JsonNode configMapOf(List<JsonNode> objects) {
        JsonNode volumes = object(objects, "StatefulSet", "holdfast").at("/spec/template/spec/volumes");
        return object(
                objects, "ConfigMap", volumes.findValue("configMap").get("name").asText());
    }

    /** A follower is ready only after it has reached the client port of the leader. */
    @Test
    void nodes_that_are_not_ready_reach_each_other_at_both_ports() throws Exception {
        List<JsonNode> objects = objects(template("networkPolicy.clients=null").ok());
        JsonNode rule = object(objects, "NetworkPolicy", "holdfast").at("/spec/ingress/0");

        assertThat(rule.findValuesAsText("port")).containsExactly("raft", "client");
        assertThat(rule.at("/from/0/podSelector"))
                .isEqualTo(object(objects, "StatefulSet", "holdfast").at("/spec/selector"));
        assertThat(object(objects, "Service", "holdfast")
                        .at("/spec/publishNotReadyAddresses")
                        .asBoolean())
                .isTrue();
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
    @Tag("extended") // CI has the other tests of the chart, and ProductionSetupIT for nodes with TLS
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
            String config = configMapOf(objects).get("data").get(pod + ".yaml").asText();
            Files.writeString(
                    folder.resolve("config/" + pod + ".yaml"),
                    local(config).replace("0.0.0.0", address(i)).replace("/var/lib/holdfast", folder + "/" + pod));
            Programs.run(
                            environment(node),
                            "./holdfast",
                            "new-cluster",
                            "--config",
                            folder + "/config/" + pod + ".yaml")
                    .ok();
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
        for (String port : List.of("redis", "etcd", "zookeeper")) {
            try (Socket socket = new Socket(address(0), port(node, port))) {
                assertThat(socket.isConnected()).as(port).isTrue();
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
        Map<String, String> ofClient = new HashMap<>(inPod);
        ofClient.put("HOLDFAST_TLS_CERTIFICATE", folder + "/tls/stranger.pem");
        ofClient.put("HOLDFAST_TLS_KEY", folder + "/tls/stranger.key");
        assertThat(Programs.run(ofClient, "./holdfast", "list").code()).isEqualTo(5);
        ofClient.put(
                "HOLDFAST_ACCESS_TOKEN_FILE",
                Files.writeString(folder.resolve("ops-token"), TOKEN).toString());
        Programs.run(ofClient, "./holdfast", "list").ok();
        Programs.run(inPod, "./holdfast", "auth", "recover", "operator").ok();
        await().atMost(MAX_WAIT)
                .until(() -> Programs.run(ofClient, "./holdfast", "list").code() == 5);

        JsonNode backup =
                object(objects, "CronJob", "holdfast-backup").at("/spec/jobTemplate/spec/template/spec/containers/0");
        Map<String, String> inJob = environment(backup);
        inJob.put("JOB", "holdfast-backup-" + ((48 * 1_000 + 7) * 60 + 5));
        String script = backup.at("/command/2").asText().replace("$$", "$").replace("/backups", folder.toString());
        Programs.run(inJob, "sh", "-c", script).ok();
        assertThat(folder.resolve("locks-7.zip")).isNotEmptyFile();

        Programs.run(inPod, "./holdfast", "auth", "delete", "shop").ok();
        stop();
        Folders.delete(folder.resolve("holdfast-2/data"));
        Path restore = folder.resolve("restore.sh");
        String epoch = Long.toString(Instant.now().getEpochSecond() + 1);
        for (int i = 0; i < 3; i++) {
            String pod = "holdfast-" + i;
            Files.writeString(
                    restore,
                    local(Files.readString(Programs.ROOT.resolve(CHART + "/files/restore.sh")))
                            .replace("/var/lib/holdfast", folder + "/" + pod)
                            .replace("/backups", folder.toString()));
            List<String> job =
                    new ArrayList<>(List.of("sh", restore.toString(), pod, "locks-7.zip", epoch, "--discard-newer"));
            if (i > 0) {
                job.add("--join");
            }
            assertThat(Programs.run(inPod, job.toArray(String[]::new)).ok())
                    .contains(i == 0 ? "all principals are suspended" : "copies the state of the restored cluster");
            assertThat(Files.exists(folder.resolve(pod + "/data/identity"))).isEqualTo(i == 0);
            assertThat(folder.resolve(pod + "/data/restore-has-failed")).doesNotExist();
            assertThat(Programs.run(inPod, job.toArray(String[]::new)).output())
                    .contains("an earlier restore has used");
        }
        assertThat(folder.resolve("holdfast-2/data/restore-has-failed")).exists();
    }

    private static String address(int pod) {
        return "127.0.0." + (11 + pod);
    }

    /** Writes the files that Kubernetes would mount, and a file of host names in place of its DNS. */
    private void writeSecretsAndNames(List<String> names) throws Exception {
        Path tls = folder.resolve("tls");
        Programs.run(Map.of(), "./holdfast", "certs", "--dir", tls.toString(), String.join(",", names))
                .ok();
        Programs.run(Map.of(), "./holdfast", "certs", "--dir", tls.toString(), "--client", "stranger")
                .ok();
        Files.move(tls.resolve("ca.pem"), tls.resolve("ca.crt"));
        Files.move(tls.resolve(names.getFirst() + ".pem"), tls.resolve("tls.crt"));
        Files.move(tls.resolve(names.getFirst() + ".key"), tls.resolve("tls.key"));
        Files.createDirectory(folder.resolve("config"));
        Files.writeString(
                Files.createDirectory(folder.resolve("access")).resolve("tokens"),
                "principal operator admin " + AccessTokens.hash(TOKEN) + "\n");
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
        variables.merge("HOLDFAST_COMMAND_OPTS", " " + variables.get("JAVA_TOOL_OPTIONS"), String::concat);
        // The optimizing compiler costs more time than it saves in a short test.
        variables.merge("HOLDFAST_SERVER_OPTS", " -XX:TieredStopAtLevel=1", String::concat);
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
