package io.holdfast.distribution;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.holdfast.support.Checkout;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.DigestInputStream;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The packages, unpacked and used outside the checkout. */
@Tag("extended") // CI has InstallIT for the launcher outside a checkout
class PackagesIT {
    private static final Path TARGET = Path.of("target").toAbsolutePath();

    private static final int PORT_IN_USE = 2;
    private static final int MAX_STARTS = 5;

    @TempDir
    Path folder;

    @Test
    void the_archive_needs_only_a_jdk() throws Exception {
        run("tar", "-xzf", built("holdfast-*.tar.gz"), "-C", folder.toString(), "--strip-components=1");

        tryCluster(folder.resolve("bin/holdfast"), "JAVA_HOME=" + System.getProperty("java.home"));

        assertThat(folder.resolve("share/man/man1/holdfast-acquire.1"))
                .content()
                .contains(".SH \"SYNOPSIS\"", "\\-\\-wait");
        run(
                "bash",
                "-n",
                folder.resolve("share/bash-completion/completions/holdfast").toString());
        run(
                folder.resolve("bin/holdfast").toString(),
                "server",
                "--check",
                "--config",
                folder + "/config/holdfast.yaml");
    }

    @Test
    void the_debian_package_brings_its_own_java() throws Exception {
        run("dpkg-deb", "-x", built("holdfast_*.deb"), folder.toString());
        Path command = folder.resolve("usr/bin/holdfast");

        assertThat(run("env", "-i", "PATH=/usr/bin:/bin", "sh", "-x", command.toString(), "--version"))
                .contains(folder + "/usr/lib/holdfast/runtime/bin/java");
        assertThat(run("env", "HOLDFAST_SERVER_OPTS=-Xlog:class+load", command.toString(), "server", "--help"))
                .contains("io.holdfast.etcd.server.LockCall source: shared");
        tryCluster(command, "HOME=" + folder);
    }

    @Test
    void the_package_for_jobs_has_its_own_java_and_its_aot_cache() throws Exception {
        run("dpkg-deb", "-x", built("holdfast-jobs_*.deb"), folder.toString());

        assertThat(run(
                        "env",
                        "-i",
                        "PATH=/usr/bin:/bin",
                        "HOLDFAST_COMMAND_OPTS=-Xlog:class+load",
                        folder + "/usr/bin/holdfast",
                        "run",
                        "--help"))
                .contains("io.holdfast.cli.lock.RunCommand source: shared", "Usage: holdfast run");
        assertThat(folder.resolve("usr/lib/holdfast/lib")).isDirectoryNotContaining("glob:**/{rocksdb,ratis,netty}*");
    }

    @Test
    void the_debian_package_tells_apt_its_size() throws Exception {
        String kibibytes = run("dpkg-deb", "--field", built("holdfast_*.deb"), "Installed-Size");

        assertThat(Long.parseLong(kibibytes.strip()) * 1024)
                .isGreaterThan(Files.size(Path.of(built("holdfast_*.deb"))));
    }

    @Test
    void systemd_accepts_the_unit() throws Exception {
        assumeTrue(Files.exists(Path.of("/usr/bin/systemd-analyze")), "needs systemd-analyze");
        run("dpkg-deb", "-x", built("holdfast_*.deb"), folder.toString());
        Path unit = folder.resolve("lib/systemd/system/holdfast.service");
        Files.writeString(
                unit, Files.readString(unit).replace("ExecStart=", "ExecStart=" + folder.resolve("usr/bin") + "/"));

        assertThat(run("systemd-analyze", "verify", "--man=no", unit.toString()))
                .isEmpty();
    }

    /** As the image layout specification of OCI, version 1.0, says. */
    @Test
    void the_image_has_the_layout_of_oci() throws Exception {
        JsonNode manifest = unpackImage();
        JsonNode configuration = json(blob(manifest.get("config")));

        assertThat(json(folder.resolve("oci-layout")).get("imageLayoutVersion").asText())
                .isEqualTo("1.0.0");
        assertThat(manifest.get("config").get("mediaType").asText())
                .isEqualTo("application/vnd.oci.image.config.v1+json");
        assertThat(configuration.get("os").asText()).isEqualTo("linux");
        List<String> contents = new ArrayList<>();
        for (JsonNode layer : manifest.get("layers")) {
            assertThat(layer.get("mediaType").asText()).isEqualTo("application/vnd.oci.image.layer.v1.tar+gzip");
            try (InputStream content = new GZIPInputStream(Files.newInputStream(blob(layer)))) {
                contents.add(digest(content));
            }
        }
        assertThat(configuration.get("rootfs").get("diff_ids").valueStream().map(JsonNode::asText))
                .isEqualTo(contents);

        JsonNode docker = json(folder.resolve("manifest.json")).get(0);
        assertThat(folder.resolve(docker.get("Config").asText())).isEqualTo(blob(manifest.get("config")));
        assertThat(docker.get("Layers")).hasSameSizeAs(contents);
    }

    @Test
    void the_image_contains_all_that_the_command_needs() throws Exception {
        assertThat(checkInImage(List.of())).contains("is valid");
    }

    @Test
    void a_command_in_the_image_starts_from_its_aot_cache() throws Exception {
        assertThat(runInImage(List.of("HOLDFAST_COMMAND_OPTS=-Xlog:class+load"), "list", "--help"))
                .contains("io.holdfast.cli.inspect.ListCommand source: shared");
    }

    @Test
    void a_node_in_the_image_starts_from_its_aot_cache() throws Exception {
        assertThat(checkInImage(List.of("HOLDFAST_SERVER_OPTS=-Xlog:class+load")))
                .contains("io.holdfast.etcd.server.LockCall source: shared", "is valid");
    }

    private String checkInImage(List<String> variables) throws Exception {
        return runInImage(variables, "server", "--check", "--config", "/tmp/node.yaml");
    }

    /** Runs {@code holdfast} in the image, with its environment and further variables. */
    private String runInImage(List<String> variables, String... arguments) throws Exception {
        assumeTrue("root".equals(System.getProperty("user.name")), "needs root");
        JsonNode manifest = unpackImage();
        Path root = Files.createDirectory(folder.resolve("root"));
        for (JsonNode layer : manifest.get("layers")) {
            run("tar", "--warning=no-unknown-keyword", "-xzf", blob(layer).toString(), "-C", root.toString());
        }
        // A container engine provides these two.
        Files.createDirectory(root.resolve("proc"));
        Files.createDirectory(root.resolve("dev"));
        Files.createFile(root.resolve("dev/null"));
        Files.setPosixFilePermissions(root.resolve("dev/null"), PosixFilePermissions.fromString("rw-rw-rw-"));
        Files.writeString(root.resolve("tmp/node.yaml"), Files.readString(Checkout.file("config/compose/n1.yaml")));

        JsonNode settings = json(blob(manifest.get("config"))).get("config");
        List<String> command = new ArrayList<>(List.of("unshare", "--mount", "--pid", "--fork"));
        command.addAll(List.of("--mount-proc=" + root.resolve("proc"), "env", "-i"));
        settings.get("Env").forEach(it -> command.add(it.asText()));
        command.addAll(variables);
        command.addAll(
                List.of("/usr/sbin/chroot", "--userspec=" + settings.get("User").asText(), root.toString()));
        command.add("/usr/bin/holdfast");
        return run(words(command, arguments));
    }

    /** Starts a node, and acquires and releases a lock. */
    private void tryCluster(Path command, String variable) throws Exception {
        List<String> holdfast = List.of("env", "-i", "PATH=/usr/bin:/bin", variable, command.toString());
        String data = folder.resolve("cluster").toString();
        String port = "";
        int code = PORT_IN_USE;
        for (int i = 0; i < MAX_STARTS && code == PORT_IN_USE; i++) {
            port = Integer.toString(ThreadLocalRandom.current().nextInt(24_000, 31_000));
            code = start(words(holdfast, "up", "--nodes", "1", "--data", data, "--port", port))
                    .waitFor();
        }
        assertThat(code).isZero();
        try {
            String endpoint = "--endpoints=127.0.0.1:" + (Integer.parseInt(port) + 1);
            assertThat(run(words(holdfast, "--version"))).startsWith("holdfast ");
            assertThat(run(words(holdfast, "acquire", "orders/42", "--owner", "me", endpoint)))
                    .contains("token");
            assertThat(run(words(holdfast, "release", "orders/42", "--owner", "me", endpoint)))
                    .contains("released");
        } finally {
            run(words(holdfast, "down", "--data", data));
        }
    }

    /** {@return the manifest of the image}, which is unpacked into the folder. */
    private JsonNode unpackImage() throws Exception {
        run("tar", "-xf", built("holdfast-*-image.tar"), "-C", folder.toString());
        return json(blob(json(folder.resolve("index.json")).get("manifests").get(0)));
    }

    /** {@return the file to which a descriptor refers}, whose size and digest are right. */
    private Path blob(JsonNode descriptor) throws Exception {
        String digest = descriptor.get("digest").asText();
        Path file = folder.resolve("blobs").resolve(digest.replace(':', '/'));
        assertThat(file).hasSize(descriptor.get("size").asLong());
        try (InputStream content = Files.newInputStream(file)) {
            assertThat(digest(content)).isEqualTo(digest);
        }
        return file;
    }

    private static String digest(InputStream content) throws Exception {
        DigestInputStream digested = new DigestInputStream(content, MessageDigest.getInstance("SHA-256"));
        digested.transferTo(OutputStream.nullOutputStream());
        return "sha256:" + HexFormat.of().formatHex(digested.getMessageDigest().digest());
    }

    private static JsonNode json(Path file) throws Exception {
        return new ObjectMapper().readTree(file.toFile());
    }

    private static String built(String pattern) throws Exception {
        try (var files = Files.newDirectoryStream(TARGET, pattern)) {
            return files.iterator().next().toString();
        }
    }

    private static String[] words(List<String> first, String... more) {
        return Stream.concat(first.stream(), Stream.of(more)).toArray(String[]::new);
    }

    private String run(String... command) throws Exception {
        Process process = start(command);
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertThat(process.waitFor())
                .as("%s: %s", String.join(" ", command), output)
                .isZero();
        return output;
    }

    private Process start(String... command) throws Exception {
        ProcessBuilder builder =
                new ProcessBuilder(command).directory(folder.toFile()).redirectErrorStream(true);
        Process process = builder.start();
        process.getOutputStream().close();
        return process;
    }
}
