package io.holdfast.acceptance.production;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.holdfast.support.server.Reaper;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Three nodes with TLS, client certificates and permissions, and a shell in which the commands of the manual reach
 * them. For one thread.
 *
 * <p>Each user is a file of variables, {@code USER.env}. In the shell, {@code curl}, {@code etcdctl} and
 * {@code redis-cli} take their credentials from the same variables as {@code holdfast}.
 */
final class ProductionSetup implements AutoCloseable {
    /** Has all permissions. */
    static final String ADMIN = "admin";

    /** Can use only the locks of the recipes. Its certificate names no principal, so it depends on its access token. */
    static final String SHOP = "shop";

    /** Trusts the authority, but has neither a certificate nor an access token. */
    static final String STRANGER = "stranger";

    static final Duration TIMEOUT = Duration.ofMinutes(4);

    /** Starts the nodes that do not run. */
    static final String UP = "holdfast up --timeout 3m --data cluster";

    // The distances from the first port, as `holdfast up` chooses them. Node i adds i.
    static final int CLIENT = 0;
    static final int RAFT = 10;
    static final int REDIS = 20;
    static final int HTTP = 30;
    static final int ETCD = 50;
    static final int ZOOKEEPER = 60;

    /** A port that no node uses. */
    static final int SPARE = 45;

    private static final List<String> PREFIXES = List.of(
            "my-lock",
            "orders/",
            "nightly-report",
            "report",
            "backup",
            "deploy/",
            "gpu",
            "scheduler",
            "catalog",
            "lock:order:",
            "shop/",
            "prices/",
            "test");

    /** A command that has ended. Its output includes stderr. */
    record Result(int exitCode, String output) {}

    /** A command that continues until it is closed. */
    record Running(Process process, Path log) implements AutoCloseable {
        String output() {
            try {
                return new String(Files.readAllBytes(log), UTF_8);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        /** Waits until the output has a match of a regular expression. Fails if the command ends before. */
        void awaitOutput(String regex) {
            Pattern pattern = Pattern.compile(regex);
            await().atMost(TIMEOUT)
                    .until(() -> !process.isAlive() || pattern.matcher(output()).find());
            assertThat(output()).containsPattern(pattern);
        }

        @Override
        public void close() {
            process.descendants().forEach(ProcessHandle::destroyForcibly);
            process.destroyForcibly().onExit().join();
            Reaper.remove(process);
        }
    }

    private final Path checkout;
    private final Path folder;
    private final int firstPort = freePorts();
    private final List<Running> plainNodes = new ArrayList<>();
    private boolean hasUpSecure;
    private @Nullable Process stopper;
    private String outputOfUp = "";

    ProductionSetup(Path checkout, Path folder) {
        this.checkout = checkout;
        this.folder = folder;
    }

    void start() throws IOException {
        Files.createDirectories(folder.resolve("bin"));
        // On a busy machine, a command can need more than its default timeout.
        String holdfast = """
                case $1 in
                  run | elect) set -- "$1" --timeout 1m "${@:2}" ;;
                  acquire | release | get | list | revoke | auth | observe) set -- "$@" --timeout 1m ;;
                  cluster) [[ $2 = @(add|status) ]] || set -- "$@" --timeout 1m ;;
                esac
                """ + "exec '" + checkout.resolve("holdfast") + "' \"$@\"";
        program("holdfast", holdfast);
        program("bin/holdfast", holdfast);
        program("bin/curl", """
                echo $$ > curl.pid
                [ -z "$HOLDFAST_TLS_KEY" ] || set -- --cert "$HOLDFAST_TLS_CERTIFICATE" --key "$HOLDFAST_TLS_KEY" \\
                  -H "Authorization: Bearer $(cat "$HOLDFAST_ACCESS_TOKEN_FILE")" "$@"
                PATH=${PATH#*:} exec curl --noproxy '*' --fail-with-body --retry 6 --cacert "$HOLDFAST_TLS_CA" "$@"
                """);
        program("bin/redis-cli", """
                export REDISCLI_AUTH=$(cat "$HOLDFAST_ACCESS_TOKEN_FILE")
                PATH=${PATH#*:} exec redis-cli -e --no-raw --no-auth-warning --tls --cacert "$HOLDFAST_TLS_CA" \\
                  --cert "$HOLDFAST_TLS_CERTIFICATE" --key "$HOLDFAST_TLS_KEY" "$@"
                """);
        program("bin/etcdctl", """
                [[ $* = *--user* ]] || set -- --user "shop:$(cat "$HOLDFAST_ACCESS_TOKEN_FILE")" "$@"
                no_proxy=127.0.0.1 PATH=${PATH#*:} exec etcdctl --dial-timeout 1m --command-timeout 1m \\
                  --cacert "$HOLDFAST_TLS_CA" --cert "$HOLDFAST_TLS_CERTIFICATE" --key "$HOLDFAST_TLS_KEY" "$@"
                """);
        Files.createSymbolicLink(folder.resolve("tls"), Path.of("cluster/tls"));
        Files.writeString(folder.resolve(STRANGER + ".env"), variables());
        Files.writeString(folder.resolve(SHOP + ".env"), variables("host-1", "shop-token"));

        hasUpSecure = run(STRANGER, "holdfast up --help").contains("--secure");
        if (hasUpSecure) {
            // Its input also ends if this JVM is killed.
            stopper = shell(STRANGER, "trap '' INT TERM HUP\nread -r _ || exec holdfast down --data cluster")
                    .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                    .start();
            outputOfUp = run(STRANGER, UP + " --secure --port " + firstPort);
            Files.copy(folder.resolve("cluster/admin.env"), folder.resolve(ADMIN + ".env"));
        } else {
            startWithPlainCommands();
        }
        run(
                ADMIN,
                "holdfast certs --client host-1\nholdfast auth create shop --allow watch=orders/ "
                        + PREFIXES.stream().map(it -> "--allow acquire=" + it).collect(Collectors.joining(" "))
                        + " > shop-token");
    }

    /** Follows security.md, for a release without {@code up --secure}. */
    private void startWithPlainCommands() throws IOException {
        run(STRANGER, "holdfast certs 127.0.0.1 --client admin --dir cluster/tls");
        String members = IntStream.rangeClosed(1, 3)
                .mapToObj(i -> "  - { id: n" + i + ", client: '" + address(CLIENT + i) + "', raft: '"
                        + address(RAFT + i) + "' }\n")
                .collect(Collectors.joining());
        for (int i = 1; i <= 3; i++) {
            Files.writeString(
                    folder.resolve("cluster/n" + i + ".yaml"),
                    "cluster: production\nnode: n" + i + "\ndata: n" + i + "\nmembers:\n" + members
                            + "bind: { redis: '" + address(REDIS + i) + "', http: '" + address(HTTP + i) + "' }\n"
                            + "tls: { certificate: tls/127.0.0.1.pem, key: tls/127.0.0.1.key, ca: tls/ca.pem,"
                            + " client-ca: tls/ca.pem, raft: required }\n");
            plainNodes.add(begin(STRANGER, "exec holdfast server --config cluster/n" + i + ".yaml"));
        }
        Files.writeString(folder.resolve(ADMIN + ".env"), variables(ADMIN, "admin-token"));
        String withoutToken = "unset HOLDFAST_ACCESS_TOKEN_FILE\n";
        await().atMost(TIMEOUT)
                .untilAsserted(
                        () -> run(ADMIN, withoutToken + "holdfast auth create admin --allow admin > admin-token"));
        run(ADMIN, "holdfast auth enable");
    }

    private String variables() {
        return "export HOLDFAST_ENDPOINTS=" + address(CLIENT + 1) + "," + address(CLIENT + 2) + ","
                + address(CLIENT + 3) + "\nexport HOLDFAST_TLS_CA=$PWD/tls/ca.pem\n";
    }

    private String variables(String certificate, String tokenFile) {
        return variables() + "export HOLDFAST_TLS_CERTIFICATE=$PWD/tls/" + certificate + ".pem\n"
                + "export HOLDFAST_TLS_KEY=$PWD/tls/" + certificate + ".key\n"
                + "export HOLDFAST_ACCESS_TOKEN_FILE=$PWD/" + tokenFile + "\n";
    }

    boolean hasUpSecure() {
        return hasUpSecure;
    }

    String outputOfUp() {
        return outputOfUp;
    }

    int port(int distance) {
        return firstPort + distance;
    }

    String address(int distance) {
        return "127.0.0.1:" + port(distance);
    }

    /** Writes a shell script into the folder of the shell. Programs in {@code bin} are on its path. */
    void program(String name, String script) throws IOException {
        Path file = Files.writeString(folder.resolve(name), "#!/usr/bin/env bash\n" + script + "\n");
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwx------"));
    }

    /** Runs commands that must succeed, and returns their output. */
    String run(String user, String script) {
        Result result = attempt(user, script);
        assertThat(result.exitCode())
                .as("exit code of%n%s%nwhich printed%n%s", script, result.output())
                .isZero();
        return result.output();
    }

    /** Runs commands until one fails. */
    Result attempt(String user, String script) {
        try (Running shell = begin(user, script)) {
            boolean hasEnded = shell.process().waitFor(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
            assertThat(hasEnded)
                    .as("the end of%n%s%nwhich printed%n%s", script, shell.output())
                    .isTrue();
            return new Result(shell.process().exitValue(), shell.output());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted while waiting for " + script, e);
        }
    }

    /** Starts commands without waiting for their end. */
    Running begin(String user, String script) {
        try {
            Path log = Files.createTempFile(folder, "shell", ".log");
            Process process = shell(user, script).redirectOutput(log.toFile()).start();
            Reaper.add(process);
            process.getOutputStream().close();
            return new Running(process, log);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot start " + script, e);
        }
    }

    private ProcessBuilder shell(String user, String script) {
        ProcessBuilder shell = new ProcessBuilder("bash", "-ec", "PATH=$PWD/bin:$PATH\n. ./" + user + ".env\n" + script)
                .directory(folder.toFile())
                .redirectErrorStream(true);
        shell.environment().keySet().removeIf(name -> name.startsWith("HOLDFAST_"));
        shell.environment().put("HOLDFAST_BUILD", "never");
        // The second compiler would need much time, and the nodes do too little to gain from it.
        shell.environment().put("HOLDFAST_SERVER_OPTS", "-XX:TieredStopAtLevel=1");
        shell.environment().put("HOLDFAST_JAVA_HOME", System.getProperty("java.home"));
        return shell;
    }

    /** Returns the first of some free ports in a row, below those that the system gives to connections. */
    private static int freePorts() {
        while (true) {
            int first = ThreadLocalRandom.current().nextInt(10_000, 11_900);
            if (IntStream.rangeClosed(first, first + ZOOKEEPER + 3).allMatch(ProductionSetup::isFree)) {
                return first;
            }
        }
    }

    private static boolean isFree(int port) {
        try (ServerSocket socket = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
            return socket.isBound();
        } catch (IOException e) {
            return false;
        }
    }

    @Override
    public void close() throws IOException {
        plainNodes.forEach(Running::close);
        if (stopper != null) {
            stopper.getOutputStream().close();
            stopper.onExit().join();
        }
    }
}
