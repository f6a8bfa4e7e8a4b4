package io.holdfast.acceptance.deploy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import io.holdfast.acceptance.deploy.Programs.Result;
import io.holdfast.acceptance.production.SearchedText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.awaitility.core.ThrowingRunnable;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Runs the commands of the two pages about Kubernetes as printed, against a real API server. The tests share one
 * installation, but each also runs alone: {@code -Dit.test=KubernetesIT#a_lost_volume*}.
 *
 * <p>It needs root, the image of {@code ./mvnw package -Pdist}, and in the property {@code holdfast.released} a
 * checkout of the last release that was built in the same way. The logs of all programs are in
 * {@code target/kubernetes}.
 */
@Tag("nightly")
@Tag("kubernetes")
@Timeout(1_800)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class KubernetesIT {
    private static final String PAGE = "kubernetes.md";
    private static final String RECOVERY = "kubernetes-recovery.md";
    private static final List<String> PODS = List.of("holdfast-0", "holdfast-1", "holdfast-2");
    private static final String NODES = "-n holdfast -l app.kubernetes.io/name=holdfast";
    private static final String JOBS = "-n holdfast -l app.kubernetes.io/name=holdfast-restore";
    private static final String BACKUP = "before-upgrade.zip";

    /** Added to the values of the manual, because all pods and the control plane share a few cores. */
    private static final String SLOW_MACHINE = """
            config:
              raft: { election-timeout-min: 1s, election-timeout-max: 1500ms }
            """;

    private static final String QUICK_START = "javaOptions: -XX:TieredStopAtLevel=1\n";

    private static final String BACKUP_CLAIM = """
            kubectl create -n holdfast -f - <<END
            { apiVersion: v1, kind: PersistentVolumeClaim, metadata: { name: holdfast-backups },
              spec: { storageClassName: network, accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } } }
            END
            """;

    /** The next test must not depend on what a failed one has left. */
    @RegisterExtension
    final AfterEachCallback stopAfterFailure = context -> {
        if (context.getExecutionException().isPresent()) {
            stop();
        }
    };

    private @Nullable KubernetesCluster running;
    private long lastToken;
    private int locks;

    @BeforeAll
    void needsPrograms() throws Exception {
        assumeTrue("root".equals(System.getProperty("user.name")), "needs root");
        for (String program : List.of("etcd", "kube-apiserver", "kubectl", "helm", "iptables")) {
            Programs.assumeInstalled(program);
        }
    }

    @AfterAll
    void stop() throws Exception {
        if (running != null) {
            running.stop();
            running = null;
        }
    }

    @Test
    @Order(1)
    void the_installation_runs_restricted_pods_that_grant_locks(TestInfo test) throws Exception {
        install(test);

        eventually(() -> assertThat(run(blocks(PAGE, "Connect").getFirst())).contains("nothing needs attention"));
        assertThat(attempt("kubectl run unrestricted -n holdfast --image holdfast")
                        .output())
                .contains("violates PodSecurity \"restricted");
        assertThat(attempt("kubectl exec -n holdfast holdfast-0 -- sh -c 'cat /proc/1/status; : > /new'")
                        .output())
                .contains("Uid:\t7401", "CapEff:\t0000000000000000", "Read-only file system");
        assertThat(holdfast("holdfast-0", "list --endpoints holdfast-ready.holdfast:7401"))
                .contains("test/1");
    }

    @Test
    @Order(2)
    void the_cron_job_writes_backups(TestInfo test) throws Exception {
        install(test);
        Path backups = cluster().volume("holdfast-backups");

        backUp();
        String schedule = run("kubectl get cronjob holdfast-backup -n holdfast -o jsonpath={.spec.schedule}");
        schedule("* * * * *");
        eventually(() -> assertThat(backups).isDirectoryContaining("regex:.*/locks-\\d+\\.zip"));
        schedule(schedule);

        assertThat(run("for file in '" + backups + "'/*.zip; do holdfast backup verify \"$file\"; done"))
                .containsPattern("locks-\\d+.zip is complete")
                .contains(BACKUP + " is complete");
        grant();
    }

    private void schedule(String times) throws Exception {
        run("kubectl patch cronjob holdfast-backup -n holdfast -p '{\"spec\": {\"schedule\": \"" + times + "\"}}'");
    }

    @Test
    @Order(3)
    void new_certificates_are_used_without_a_restart(TestInfo test) throws Exception {
        install(test);
        String starts = ofPods(".metadata.uid") + ofPods(".status.containerStatuses[0].restartCount");
        String fingerprint = "openssl x509 -noout -fingerprint";
        String before = run(fingerprint + " < tls/holdfast-ready.holdfast.pem");

        run(blocks(PAGE, "Replace certificates").getFirst());

        String renewed = run(fingerprint + " < tls/holdfast-ready.holdfast.pem");
        assertThat(renewed).isNotEqualTo(before);
        for (String address : ofPods(".status.podIP").split(" ", -1)) {
            eventually(() -> assertThat(
                            run("openssl s_client -connect " + address + ":7401 </dev/null 2>&1 | " + fingerprint))
                    .isEqualTo(renewed));
        }
        grant();
        assertThat(ofPods(".metadata.uid") + ofPods(".status.containerStatuses[0].restartCount"))
                .isEqualTo(starts);
    }

    @Test
    @Order(4)
    void pods_with_new_addresses_find_each_other(TestInfo test) throws Exception {
        install(test);
        String lock = grant();
        List<String> before = List.of(ofPods(".status.podIP").split(" ", -1));

        for (String pods : List.of("holdfast-0 -n holdfast", NODES)) {
            run("kubectl delete pod " + pods + "\nkubectl rollout status statefulset holdfast -n holdfast");
            requireWholeCluster(lock);
        }

        assertThat(ofPods(".status.podIP").split(" ", -1)).hasSize(3).doesNotContainAnyElementsOf(before);
    }

    @Test
    @Order(5)
    void a_lost_volume_is_replaced(TestInfo test) throws Exception {
        install(test);
        String lock = grant();
        Path lost = cluster().volume("data-holdfast-1");
        run("mv '" + lost + "/data' lost-data; rm -rf lost-data");

        replaceVolume();

        assertThat(cluster().volume("data-holdfast-1")).isNotEqualTo(lost);
        requireWholeCluster(lock);
    }

    @Test
    @Order(6)
    void a_damaged_volume_is_replaced(TestInfo test) throws Exception {
        install(test);
        String lock = grant();
        run("for file in '" + cluster().volume("data-holdfast-1") + "'/data/raft/*/current/log_*; do\n"
                + "printf damaged | dd of=\"$file\" conv=notrunc status=none; done\n"
                + "kubectl delete pod holdfast-1 -n holdfast");
        eventually(() -> assertThat(run("kubectl logs holdfast-1 -n holdfast")).contains("Damaged data"));
        grant();

        replaceVolume();

        requireWholeCluster(lock);
    }

    @Test
    @Order(7)
    void a_lost_host_is_replaced(TestInfo test) throws Exception {
        install(test);
        String lock = grant();

        loseHostsOf("holdfast-1");
        grant();
        replaceVolume();

        requireWholeCluster(lock);
    }

    @Test
    @Order(8)
    void a_restore_brings_back_the_backup_and_later_volumes_are_filled_by_the_leader(TestInfo test) throws Exception {
        install(test);
        String saved = grant();
        holdfast("holdfast-0", "auth create leaked --allow read");
        backUp();
        String later = grant();
        holdfast("holdfast-0", "auth delete leaked");

        restore(BACKUP);

        assertThat(holdfast("holdfast-0", "auth list")).contains("leaked (suspended)");
        holdfast("holdfast-0", "auth delete leaked");
        assertThat(run(blocks(RECOVERY, "Accept the access tokens").getFirst())).contains("resumed operator");
        assertThat(holdfast("holdfast-0", "list")).contains(saved + " ");
        assertThat(holdfast("holdfast-0", "get " + later)).contains("a holder from before the restore");
        String afterRestore = grant();
        replaceVolume();
        requireWholeCluster(afterRestore);
    }

    @Test
    @Order(9)
    void a_lost_majority_is_restored_from_the_remaining_volume(TestInfo test) throws Exception {
        install(test);
        String notInAnyBackup = grant();
        requireWholeCluster(notInAnyBackup);

        loseHostsOf("holdfast-0", "holdfast-1");
        run(blocks(RECOVERY, "A lost majority").getFirst());
        run("kubectl delete pvc data-holdfast-0 data-holdfast-1 -n holdfast");
        restore("last-state.zip");

        requireWholeCluster(notInAnyBackup);
    }

    @Test
    @Order(10)
    void the_values_of_a_restore_never_restore_a_second_time(TestInfo test) throws Exception {
        install(test);
        backUp();
        List<String> steps = blocks(RECOVERY, "Restore");
        run(steps.get(0));
        run(steps.get(2).replace("FILE", BACKUP + " --set recovery.discardNewer=true"));
        run("helm get values holdfast -n holdfast -o yaml > restore.yaml");
        String revision = run("helm get metadata holdfast -n holdfast | sed -n 's/^REVISION: //p'");
        assertThat(ofPods(".metadata.name"))
                .as("nodes while the values are set")
                .isEmpty();
        run(steps.get(3));
        String afterRestore = grant();

        // The same values again, when one volume is empty.
        run(steps.get(0));
        run("rm -r '" + cluster().volume("data-holdfast-1") + "/data'");
        run("helm upgrade holdfast config/helm/holdfast -n holdfast -f restore.yaml");
        requireRefusals("an earlier restore has used");
        run("helm upgrade holdfast config/helm/holdfast -n holdfast -f values.yaml");
        requireRefusalToStart("holdfast-1");
        replaceVolume();
        requireWholeCluster(afterRestore);

        // A rollback to them, when all volumes are empty.
        run(steps.get(0));
        for (String pod : PODS) {
            run("rm -r '" + cluster().volume("data-" + pod) + "/data'");
        }
        run("helm rollback holdfast " + revision + " -n holdfast");
        requireRefusals("an earlier restore has used");
        run("helm upgrade holdfast config/helm/holdfast -n holdfast -f values.yaml");
        for (String pod : PODS) {
            requireRefusalToStart(pod);
        }

        // Without the record of the used epochs, an old epoch is refused too.
        run(steps.get(0));
        run("rm -r '" + cluster().volume("holdfast-backups") + "/used-epochs'\nkubectl delete pvc " + NODES
                + "\nhelm upgrade holdfast config/helm/holdfast -n holdfast -f restore.yaml"
                + " --set recovery.epoch=$(($(date +%s) - 4000))");
        requireRefusals("the limit is 3600 s");

        // No node starts after a restore that has failed.
        run(steps.get(0));
        assertThat(run(steps.get(2).replace("FILE", "missing.zip")).lines())
                .filteredOn(it -> it.contains("missing.zip: there is no such file"))
                .hasSize(3);
        run("helm upgrade holdfast config/helm/holdfast -n holdfast -f values.yaml");
        requireRefusalToStart("holdfast-0");

        // A new epoch works, also with a file from elsewhere.
        Files.copy(
                cluster().volume("holdfast-backups").resolve(BACKUP),
                cluster().home().resolve("locks.zip"));
        run(steps.get(0));
        run(blocks(RECOVERY, "A backup from elsewhere").getFirst());
        restore("imported.zip");
    }

    private void requireRefusals(String reason) throws Exception {
        eventually(() -> assertThat(run("kubectl get pods " + JOBS + " -o jsonpath={.items[*].status.phase}"))
                .matches("((Failed|Succeeded) ?){3}"));
        assertThat(run("kubectl logs " + JOBS).lines())
                .hasSize(3)
                .allMatch(it -> it.contains("nothing was restored") && it.contains(reason));
    }

    private void requireRefusalToStart(String pod) {
        eventually(() -> assertThat(run("kubectl logs -n holdfast " + pod)).contains("it contains restore-has-failed"));
    }

    @Test
    @Order(11)
    void an_upgrade_from_the_last_release_keeps_locks_and_a_majority(TestInfo test) throws Exception {
        String released = System.getProperty("holdfast.released", "");
        assumeTrue(!released.isEmpty(), "needs a built checkout of the last release in -Dholdfast.released");
        stop();
        install(test, Path.of(released), "released", "");
        String lock = grant();
        backUp();

        cluster().use(Programs.ROOT, version());
        writeValues(QUICK_START);
        // The first form is in the changelog. The second checks that the templates work without the values that the old
        // chart lacks. It removes the old default aotCache, because the new chart refuses that value.
        String trial = "helm upgrade holdfast config/helm/holdfast -n holdfast --dry-run=server > /dev/null ";
        run(trial + "--reset-then-reuse-values");
        run(trial + "--reuse-values --set aotCache=null");
        run(
                "kubectl get statefulset holdfast -n holdfast --watch -o jsonpath='{.status.readyReplicas}{\"\\n\"}' > ready &\n"
                        + blocks(PAGE, "Upgrade").getFirst() + "kill $!");

        assertThat(Files.readAllLines(cluster().home().resolve("ready"))).containsOnly("2", "3");
        assertThat(ofPods(".spec.containers[0].image").split(" ", -1))
                .hasSize(3)
                .allMatch(it -> !it.endsWith(":released"));
        requireWholeCluster(lock);
        run(blocks(PAGE, "Replace the access token").getFirst());
        String imported = new SearchedText(holdfast("holdfast-0", "auth list"))
                .all("(?m)^(admin-\\w+)")
                .getFirst();
        holdfast("holdfast-0", "auth delete " + imported);
        eventually(() -> assertThat(holdfast("holdfast-0", "auth list")).doesNotContain("clear text"));
        restore(BACKUP);
        requireWholeCluster(lock);
    }

    /** Installs the chart of this checkout in a new cluster, unless an earlier test has done so. */
    private void install(TestInfo test) throws Exception {
        if (running == null) {
            install(test, Programs.ROOT, version(), QUICK_START);
        }
    }

    private void install(TestInfo test, Path checkout, String tag, String values) throws Exception {
        String name = test.getTestMethod().orElseThrow().getName();
        running = new KubernetesCluster(Path.of("target", "kubernetes", name).toAbsolutePath());
        lastToken = 0;
        locks = 0;
        cluster().use(checkout, tag);
        writeValues(values);
        if (!tag.equals(version())) {
            run("sed -i 's/^image:$/&\\n  tag: " + tag + "/' values.yaml");
        }
        List<String> blocks = blocks(PAGE, "Install");
        run(blocks.get(0));
        if (!tag.equals(version())) { // the last release needs the token itself
            run("kubectl create secret generic holdfast-access -n holdfast --from-file tokens=ops-token"
                    + " --dry-run=client -o yaml | kubectl replace -f -");
        }
        run(BACKUP_CLAIM);
        run(blocks.get(1));
        run(blocks.get(2));
        grant();
    }

    private void writeValues(String more) throws IOException {
        String printed =
                page(PAGE).section("Install").all("(?ms)^```yaml\n(.*?)^```$").getFirst();
        Files.writeString(cluster().home().resolve("values.yaml"), printed + SLOW_MACHINE + more);
    }

    private static String version() throws IOException {
        return new YAMLMapper()
                .readTree(
                        Programs.ROOT.resolve("config/helm/holdfast/Chart.yaml").toFile())
                .get("appVersion")
                .asText();
    }

    private void backUp() throws Exception {
        assertThat(run(blocks(PAGE, "Backup and restore").getFirst())).contains("/backups/" + BACKUP);
    }

    private void replaceVolume() throws Exception {
        run(blocks(RECOVERY, "Replace a volume").getFirst());
    }

    private void loseHostsOf(String... pods) throws Exception {
        List<String> hosts = List.of(run("for pod in " + String.join(" ", pods)
                        + "; do kubectl get pod $pod -n holdfast -o jsonpath='{.spec.nodeName} '; done")
                .split(" ", -1));
        for (String host : hosts) {
            cluster().switchOff(host);
        }
        for (String host : hosts) {
            run(blocks(RECOVERY, "Replace a host").getFirst().replace("HOST", host));
        }
    }

    private void restore(String file) throws Exception {
        String discard = "--set recovery.discardNewer=true ";
        List<String> steps = blocks(RECOVERY, "Restore").stream()
                .map(it -> it.replace("FILE", file).replace("--set recovery.file", discard + "--set recovery.file"))
                .toList();
        assertThat(steps).hasSize(4);
        assertThat(run(steps.get(0)).lines()).contains(file);
        assertThat(run(steps.get(1))).contains("is complete and undamaged");
        SearchedText logs = new SearchedText(run(steps.get(2)));
        assertThat(logs.all("(?m)^cluster id (.*)$")).hasSize(1);
        assertThat(logs.all("(\\S+) copies the state of the restored cluster"))
                .containsExactlyInAnyOrder("holdfast-1", "holdfast-2");
        run(steps.get(3));
        grant();
    }

    /** Acquires a new lock, whose token must be greater than all earlier ones, and returns its name. */
    private String grant() throws Exception {
        String name = "test/" + ++locks;
        long token = Long.parseLong(new SearchedText(holdfast("holdfast-2", "acquire " + name + " --ttl 2h -o json"))
                .all("\"token\": ?\"?(\\d+)")
                .getFirst());
        assertThat(token).isGreaterThan(lastToken);
        lastToken = token;
        return name;
    }

    /** Requires a grant, a lock from before the procedure, and three ready members with the same state. */
    private void requireWholeCluster(String lock) throws Exception {
        grant();
        assertThat(holdfast("holdfast-1", "list")).contains(lock + " ");
        eventually(() -> {
            JsonNode status = new ObjectMapper().readTree(holdfast("holdfast-0", "cluster status -o json"));
            List<String> digests = status.findValuesAsText("digest");
            assertThat(digests).hasSize(3).doesNotContain("").containsOnly(digests.getFirst());
            assertThat(ofPods(".status.containerStatuses[0].ready")).isEqualTo("true true true");
        });
    }

    private String holdfast(String pod, String arguments) throws Exception {
        return run("kubectl exec -n holdfast " + pod + " -- holdfast " + arguments + " --timeout 60s");
    }

    /** {@return a field of the pod of each node, separated by spaces} */
    private String ofPods(String field) throws Exception {
        return run("kubectl get pods " + NODES + " -o 'jsonpath={.items[*]" + field + "}'");
    }

    private static void eventually(ThrowingRunnable assertion) {
        await().atMost(Duration.ofMinutes(4))
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofSeconds(2))
                .untilAsserted(assertion);
    }

    private static SearchedText page(String name) throws IOException {
        return SearchedText.read(Programs.ROOT.resolve("docs/operators").resolve(name));
    }

    private static List<String> blocks(String page, String heading) throws IOException {
        return page(page).section(heading).shellBlocks();
    }

    private String run(String script) throws Exception {
        return cluster().run(script);
    }

    private Result attempt(String script) throws Exception {
        return cluster().attempt(script);
    }

    private KubernetesCluster cluster() {
        return Objects.requireNonNull(running);
    }
}
