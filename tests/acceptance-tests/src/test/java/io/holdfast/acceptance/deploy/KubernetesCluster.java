package io.holdfast.acceptance.deploy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.holdfast.acceptance.deploy.Programs.Result;
import io.holdfast.jepsen.process.LastRelease;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.util.Map;

/**
 * The cluster of {@code src/test/kubernetes/cluster.py}, and the shell of its operator. Both are in namespaces of their
 * own, so the commands can reach no other cluster.
 */
final class KubernetesCluster {
    static final Duration MAX_WAIT = Duration.ofMinutes(10);

    private final Path folder;
    private final Process process;

    /** Starts a cluster that has no image yet. Deletes the files of an earlier one in the folder. */
    KubernetesCluster(Path folder) throws Exception {
        this.folder = folder;
        Programs.run(Map.of(), "rm", "-rf", folder.toString()).ok();
        Files.createDirectories(home().resolve("bin"));
        Path log = Files.createDirectory(folder.resolve("logs")).resolve("cluster.log");
        process = Programs.builder(
                        Map.of(),
                        "sh",
                        "-c",
                        "exec unshare --net --mount --pid --fork --kill-child --mount-proc python3 -B \"$@\"",
                        "sh",
                        "tests/acceptance-tests/src/test/kubernetes/cluster.py",
                        folder.toString())
                .redirectOutput(log.toFile())
                .start();
        await().atMost(MAX_WAIT).until(() -> Files.isSymbolicLink(folder.resolve("kubeconfig")) || !process.isAlive());
        assertThat(process.isAlive()).as(Files.readString(log)).isTrue();
    }

    /** {@return the folder in which the commands run} */
    Path home() {
        return folder.resolve("operator");
    }

    /** Unpacks the image of a built checkout, and makes its command and its charts those of the operator. */
    void use(Path checkout, String tag) throws Exception {
        Path image = Files.createDirectories(folder.resolve("images").resolve(tag));
        run("cd '%s'; mkdir -m 755 rootfs; tar -xf '%s'/holdfast-*-image.tar"
                .formatted(image, LastRelease.packagesOf(checkout)));
        JsonNode manifest = json(image.resolve("manifest.json")).get(0);
        for (JsonNode layer : manifest.get("Layers")) {
            run("cd '%s'; tar --warning=no-unknown-keyword -xzf %s -C rootfs".formatted(image, layer.asText()));
        }
        Files.writeString(
                image.resolve("config.json"),
                json(image.resolve(manifest.get("Config").asText()))
                        .get("config")
                        .toString());
        run("ln -sfn '%s/rootfs/usr/bin/holdfast' bin/holdfast; ln -sfn '%s/config' config".formatted(image, checkout));
    }

    private static JsonNode json(Path file) throws IOException {
        return new ObjectMapper().readTree(file.toFile());
    }

    /** {@return the output of commands that must all succeed} */
    String run(String script) throws Exception {
        return attempt(script).ok().strip();
    }

    /** Runs commands until one fails. */
    Result attempt(String script) throws Exception {
        long first = process.children()
                .findFirst()
                .orElseThrow(() -> new AssertionError("The cluster has ended; see " + folder.resolve("logs")))
                .pid();
        System.out.println(LocalTime.now(ZoneOffset.UTC) + " $ " + script.strip());
        Result result = Programs.run(
                Map.of(),
                "nsenter",
                "--target=" + first,
                "--net",
                "--mount",
                "--pid",
                "env",
                "-i",
                "--chdir=" + home(),
                "HOME=" + home(),
                "KUBECONFIG=" + folder.resolve("kubeconfig"),
                "PATH=" + home().resolve("bin") + ":" + System.getenv("PATH"),
                "timeout",
                Long.toString(MAX_WAIT.toSeconds()),
                "bash",
                "-ec",
                script);
        System.out.println(result.output().stripTrailing());
        return result;
    }

    /** {@return the folder that is the volume of a claim in the namespace {@code holdfast}} */
    Path volume(String claim) throws Exception {
        return folder.resolve("volumes")
                .resolve(run("kubectl get pvc " + claim + " -n holdfast -o jsonpath={.spec.volumeName}"));
    }

    /** Kills all containers of a host, which then reports nothing any more. */
    void switchOff(String host) throws IOException {
        Files.createFile(folder.resolve("off").resolve(host));
    }

    /** Ends all processes, and deletes the large files. The logs stay. */
    void stop() throws Exception {
        process.getOutputStream().close();
        process.waitFor();
        Programs.run(Map.of(), "sh", "-c", "cd \"$0\" && rm -rf images volumes pods", folder.toString())
                .ok();
    }
}
