package io.holdfast.distribution.hosts;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.holdfast.jepsen.process.LastRelease;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the procedures of the manual exactly as they are printed, on machines with systemd, cron, ssh and a firewall.
 * The nodes run from the Debian package, as the user of the service, with TLS and permissions. The test itself does
 * only what the manual says in words, and causes the faults.
 *
 * <p>The cluster is installed once. Each test boots a copy of its disks, so each can run alone.
 */
@Tag("nightly")
@Tag("hosts")
@Timeout(1_800)
@TestMethodOrder(MethodOrderer.MethodName.class)
class HostsIT {
    /** Keeps the system for later runs. */
    private static final Path CACHE = Path.of("target/hosts").toAbsolutePath();

    private static final Path DEBIAN = CACHE.resolve("debian");
    private static final Duration PATIENCE = Duration.ofMinutes(3);
    private static final String DATA = "/var/lib/holdfast/data";
    private static final String CONFIG = " --config /etc/holdfast/node.yaml";
    private static final String NODE_ADDRESSES = "10.0.0.1, 10.0.0.2, 10.0.0.3";
    private static final String CURL = "curl -fsS --retry 120 --retry-delay 1 --retry-all-errors --cacert tls/ca.pem ";

    @TempDir
    static Path installation;

    private static TestBed installed;

    @TempDir
    Path folder;

    private TestBed bed = TestBed.empty(CACHE, DEBIAN);

    /** The token of a lock that is taken before a procedure, and must be held after it. */
    private long keptToken;

    private long lastToken;

    @BeforeAll
    static void install() throws Exception {
        assumeTrue("root".equals(System.getProperty("user.name")), "needs root");
        if (Files.notExists(DEBIAN)) {
            script("make-debian", DEBIAN.toString());
        }
        long start = System.nanoTime();
        installed = TestBed.empty(installation, DEBIAN);
        try (TestBed first = installed) {
            installProgram(first, builtPackage());
            makeCluster(first);
        }
        System.out.println("The installation took "
                + Duration.ofNanos(System.nanoTime() - start).toSeconds() + " s");
    }

    private static void installProgram(TestBed bed, Path debianPackage) throws IOException {
        bed.boot(1, 2, 3);
        admitNodes(bed, NODE_ADDRESSES);
        bed.admin().receive(debianPackage, "holdfast_first_amd64.deb");
        follow(bed, Procedure.INSTALL);
    }

    /** Follows the manual, while a client without credentials asks each host for a lock. */
    private static void makeCluster(TestBed bed) {
        bed.admin().run("""
                cat >stranger <<'END'
                for try in $(seq 3000); do
                  for url in http{,s}://lock-{1,2,3}:7431; do
                    curl -sk -m 2 -o /dev/null -w '%{http_code}\\n' $url/v1/lock/acquire \\
                      -H 'Content-Type: application/json' -d '{"name": "open", "owner": "w", "ttl": "1h"}' || true
                  done
                  sleep 0.1
                done >answers
                END
                sudo systemd-run --unit stranger --uid ops --same-dir bash stranger
                """);

        assertThat(follow(bed, Procedure.MAKE_CLUSTER))
                .containsSubsequence(
                        "n1 runs, and waits for lock-2, lock-3", "n2 runs, and waits for lock-3", "is complete");
        assertThat(follow(bed, Procedure.APPLICATION)).contains("orders/first\n  token");

        assertThat(bed.admin()
                        .run("sudo systemctl stop stranger; sort -u answers")
                        .lines())
                .contains("401")
                .doesNotContain("200");
        assertThat(bed.attempt("holdfast history open").output()).doesNotContain("acquired");
        bed.type("cp shop/token shop-token");
    }

    @BeforeEach
    void copyDisks() {
        bed = installed.copy(folder);
    }

    @AfterEach
    void stop() throws IOException {
        try (TestBed used = bed) {
            used.hosts().forEach(host -> System.out.println(journal(host)));
        }
    }

    @Test
    void installation() throws IOException {
        bootCluster();

        assertThat(bed.attempt("HOLDFAST_ACCESS_TOKEN_FILE=shop-token holdfast acquire payroll/1")
                        .exitCode())
                .isEqualTo(5);
        assertThat(bed.attempt("unset HOLDFAST_ACCESS_TOKEN_FILE; holdfast list")
                        .exitCode())
                .isEqualTo(5);
        assertThat(bed.attempt("timeout 3 bash -c '</dev/tcp/lock-1/7411'").exitCode())
                .as("the firewall drops connections to the Raft port")
                .isEqualTo(124);
        assertHealthy(3);
    }

    @Test
    void installation_by_hand() throws IOException {
        bed = TestBed.empty(folder, DEBIAN);
        installProgram(bed, builtPackage());

        follow(bed, Procedure.CONFIGURE);
        follow(bed, Procedure.FIRST_START);
        follow(bed, Procedure.PERMISSIONS);
        takeLock();

        bed.type("holdfast init && . ./ops.env");
        follow(bed, Procedure.CHANGE_CONFIGURATION);
        assertHealthy(3);
    }

    @Test
    void installation_takes_at_most_seven_commands() {
        String typed =
                String.join("", Procedure.MAKE_CLUSTER.blocks(1)) + String.join("", Procedure.APPLICATION.blocks(1));

        assertThat(typed.strip().split("\n|&&")).hasSizeLessThanOrEqualTo(7);
    }

    @Test
    void installation_from_the_archive() throws IOException {
        bed = TestBed.empty(folder, DEBIAN);
        bed.boot(1);
        Machine host = bed.host(1);
        // The machine has no Java, so it gets that of the package.
        host.receive(builtPackage(), "java.deb");
        host.receive(built("holdfast-*[0-9T].tar.gz"), "holdfast-VERSION.tar.gz");
        host.run(
                "dpkg-deb -x java.deb unpacked; sudo mkdir -p /usr/lib/jvm; sudo cp -r unpacked/usr/lib/holdfast/runtime /usr/lib/jvm/own");
        String unpack = Procedure.read("installation.md").replaceFirst("(?s).*(mkdir -p /opt/holdfast.*?)```.*", "$1");
        host.run("sudo sh -e <<'END'\n" + unpack + "END");

        String output = host.run(
                "holdfast init lock-1; sudo holdfast setup --new-cluster lock-1.holdfast; . ./ops.env; holdfast acquire a");

        assertThat(output).contains("n1 serves. Cluster prod is complete.", "a\n  token");
        assertThat(
                        host.run(
                                "stat -c %U /proc/$(systemctl show -P MainPID holdfast); sudo stat -c '%U %G %a' /etc/holdfast/lock-1.key"))
                .isEqualTo("holdfast\nroot holdfast 640\n");
    }

    @Test
    void changed_configuration() throws IOException {
        bootCluster();
        bed.type(
                "sed -i 's/^bind:/&\\n  metrics: 0.0.0.0:7441/; s/^access:/&\\n  open-to-everybody: [metrics]/' n?.yaml");

        assertThat(follow(bed, Procedure.CHANGE_CONFIGURATION)).contains("Restart it");
        follow(bed, Procedure.RESTART);

        assertThat(bed.type("curl -fsS http://lock-2:7441/health")).contains("\"serving\":true");
        assertThat(bed.attempt("ssh lock-1 sudo holdfast setup - < lock-2.holdfast")
                        .output())
                .contains("nothing was changed");
        assertHealthy(3);
    }

    @Test
    void dead_host_and_new_certificates_while_a_service_holds_its_lock() throws IOException {
        bootCluster();
        bed.type("sudo systemd-run --unit holder --uid ops -p EnvironmentFile=$PWD/shop/shop.env"
                + " holdfast run orders/held --ttl 30s sleep 1h");
        eventually(() -> assertThat(bed.type("holdfast get orders/held")).contains("locked by"));
        String token = bed.type("holdfast get orders/held").replaceFirst("(?s).*?(token \\d+).*", "$1");
        bed.host(3).run("sudo systemctl kill --signal KILL holdfast; sudo systemctl disable --now holdfast");
        bootFourthHost();

        assertThat(follow(bed, Procedure.REPLACE_HOST)).contains("removed n3", "n4 serves. Cluster prod is complete.");
        String before = servedCertificate("lock-4");
        bed.type(Procedure.RENEW_CERTIFICATES.blocks(2).getFirst());
        follow(bed, Procedure.CHANGE_CONFIGURATION);

        eventually(() -> assertThat(servedCertificate("lock-4")).isNotEqualTo(before));
        assertHealthy(3);
        assertThat(bed.type("systemctl is-active holder; holdfast get orders/held"))
                .startsWith("active")
                .contains(token);
    }

    @Test
    void lost_folder() throws IOException {
        bootCluster();
        bed.type("rm -r tls n?.yaml *.holdfast first-access ops-token ops.env");

        follow(bed, Procedure.LOST_FOLDER);
        List.of(1, 2, 3).forEach(this::changeAuthority);
        follow(bed, Procedure.RESTART);

        bed.type(Procedure.RENEW_CERTIFICATES.blocks(2).getFirst());
        follow(bed, Procedure.CHANGE_CONFIGURATION);
        assertHealthy(3);
    }

    /** Repeats the command while it refuses, because a node needs up to two seconds to read its new files. */
    private void changeAuthority(int step) {
        AtomicReference<String> output = new AtomicReference<>("");
        eventually(() -> output.set(follow(bed, Procedure.CHANGE_AUTHORITY)));
        assertThat(output.get()).contains("Step " + step + " of 3");
    }

    private void bootFourthHost() throws IOException {
        bed.boot(4);
        admitNodes(bed, NODE_ADDRESSES + ", 10.0.0.4");
        bed.type("scp holdfast_*.deb lock-4:holdfast.deb && ssh lock-4 sudo apt-get install -y ./holdfast.deb");
    }

    @Test
    void the_service_starts_from_the_aot_cache() throws IOException {
        bootCluster();
        Machine host = bed.host(1);

        assertHealthy(3);
        assertThat(host.run("sudo grep holdfast/caches- /proc/$(systemctl show -P MainPID holdfast)/maps"))
                .contains("/node.aot");
    }

    @Test
    void restart() throws IOException {
        bootCluster();

        follow(bed, Procedure.RESTART);

        assertHealthy(3);
    }

    @Test
    void fetched_backup_and_restore() throws IOException {
        bootCluster();
        follow(bed, Procedure.BACKUP);
        assertThat(bed.attempt("unset HOLDFAST_TLS_CA HOLDFAST_ACCESS_TOKEN_FILE; holdfast backup plain.zip")
                        .output())
                .contains("no node answered", "its port uses TLS");

        follow(bed, Procedure.COPY_BACKUPS);
        lastToken = acquire("lock-1", "orders/lost");
        bed.hosts().forEach(HostsIT::loseDisk);
        bed.hosts().forEach(host -> host.run("sudo rm -rf " + DATA + ".backups"));

        String output = bed.type(Procedure.RESTORE.blocks(4).get(1));
        completeRestore("lock");

        assertThat(output).containsPattern("orders/kept +" + keptToken + " .* http client at 10.0.0.100:");
        assertHealthy(3);
        assertThat(bed.attempt("holdfast get orders/lost").output()).doesNotContain("locked by");
        for (String renew : List.of("renew", "acquire --or-renew")) {
            String command = "HOLDFAST_ACCESS_TOKEN_FILE=shop-token holdfast " + renew + " orders/kept --owner w";
            assertThat(bed.attempt(command).output()).contains("after a restore");
        }
    }

    /** Takes the steps after the restore of the first host, on hosts whose names have a prefix. */
    private void completeRestore(String prefix) {
        List<String> steps = Procedure.RESTORE.blocks(4);
        bed.type(steps.get(2).replace("lock-", prefix + "-"));
        bed.type("for host in $HOSTS; do " + CURL + "https://$host:7431/readyz; done");
        assertThat(bed.attempt("holdfast list").output()).contains("is suspended");
        eventually(() -> bed.type(steps.get(3)));
    }

    @Test
    void lost_disk() throws IOException {
        bootCluster();
        loseDisk(bed.host(2));

        follow(bed, Procedure.LOST_DISK);

        assertHealthy(3);
        assertThat(journal(bed.host(2))).contains("has no data");
    }

    @Test
    void lost_majority() throws IOException {
        bootCluster();
        loseDisk(bed.host(2));
        loseDisk(bed.host(3));

        follow(bed, Procedure.BACKUP_FROM_STOPPED_NODE);
        bed.type(Procedure.RESTORE.blocks(4).getFirst());
        completeRestore("lock");

        assertHealthy(3);
    }

    @Test
    void damaged_file() throws IOException {
        bootCluster();
        Machine host = bed.host(2);
        host.run("sudo systemctl stop holdfast\n"
                + "log=$(sudo find " + DATA + " -name 'log_*' | sort | sed -n 1p)\n"
                + "printf damage | sudo dd of=$log bs=1 seek=12 conv=notrunc");
        assertThat(host.attempt("sudo systemctl start holdfast").exitCode()).isNotZero();
        awaitRefusedStart(host, "Damaged data: " + DATA);

        follow(bed, Procedure.DAMAGED_FILE);

        assertHealthy(3);
        assertThat(host.run("sudo ls /var/lib/holdfast")).contains("data.aside-");
    }

    @Test
    void node_that_root_has_run() throws IOException {
        bootCluster();
        Machine host = bed.host(2);
        String runAsRoot = "sudo systemctl stop holdfast\n"
                + "sudo systemd-run --unit by-hand --collect holdfast server --rejoin" + CONFIG;

        host.run(runAsRoot);
        bed.type(CURL + "https://lock-2:7431/readyz");
        host.run("sudo systemctl stop by-hand && sudo systemctl start holdfast");
        assertHealthy(3);

        host.run(runAsRoot);
        bed.type(CURL + "https://lock-2:7431/readyz");
        host.run("sudo systemctl kill --signal KILL by-hand");
        assertThat(host.attempt("sudo systemctl start holdfast").exitCode()).isNotZero();
        String repair = "sudo chown -R holdfast " + DATA;
        awaitRefusedStart(host, "belongs to root, but the node runs as holdfast. Repair this with: " + repair);
        for (String user : List.of("root", "holdfast")) {
            assertThat(host.attempt("sudo -u " + user + " holdfast doctor" + CONFIG))
                    .matches(it -> it.exitCode() != 0, "fails")
                    .satisfies(it -> assertThat(it.output()).containsIgnoringWhitespaces(repair));
        }
        host.run(repair + " && sudo systemctl start holdfast");
        assertHealthy(3);
    }

    @Test
    void new_host() throws IOException {
        bootCluster();
        bootFourthHost();

        follow(bed, Procedure.ADD_MEMBER);
        assertHealthy(4);

        follow(bed, Procedure.REMOVE_MEMBER);
        assertHealthy(3);
    }

    @Test
    void new_ip_address() throws IOException {
        bootCluster();
        changeIpAddress(2);
        admitNodes(bed, "10.0.0.1, 10.0.1.2, 10.0.0.3");

        follow(bed, Procedure.NEW_IP_ADDRESS);

        assertHealthy(3);
    }

    @Test
    void new_address_for_one_member() throws IOException {
        bootCluster();
        bed.changeDns("s/lock-3/& node-3/");
        assertThat(bed.attempt("holdfast cluster add n3 --client node-3:7401 --raft node-3:7411")
                        .output())
                .contains("already a member, with client lock-3:7401 and raft lock-3:7411");

        List<String> steps = Procedure.MOVE_ONE_MEMBER.blocks(2);
        bed.type(steps.get(0));
        awaitRefusedStart(bed.host(3), "was removed");
        bed.changeDns("s/lock-3 //");
        bed.type(steps.get(1));

        assertHealthy(3);
        assertThat(bed.type("holdfast cluster members")).contains("node-3:7411").doesNotContain("lock-3");
    }

    @Test
    void new_addresses_for_all_members() throws IOException {
        bootCluster();

        bed.type("holdfast cluster transfer-leader n1");
        List.of(3, 2, 1).forEach(host -> bed.host(host).run("sudo systemctl stop holdfast"));
        List.of(1, 2, 3).forEach(this::changeIpAddress);
        bed.changeDns("s/lock-/node-/");
        admitNodes(bed, "10.0.1.1, 10.0.1.2, 10.0.1.3");
        follow(bed, Procedure.MOVE_ALL_MEMBERS);

        // New files alone are not enough, and a node says so.
        bed.host(1).run("sudo systemctl start holdfast");
        eventually(
                () -> assertThat(journal(bed.host(1)))
                        .contains(
                                "n2 is stored with client lock-2:7401 and raft lock-2:7411, but configured with client node-2"));
        bed.host(1).run("sudo systemctl stop holdfast");

        bed.type(Procedure.RESTORE.blocks(4).getFirst().replace("lock-", "node-"));
        completeRestore("node");
        assertHealthy(3);
        assertThat(bed.type("holdfast cluster members")).contains("node-3:7411").doesNotContain("lock-");
    }

    @Test
    void new_address_for_a_single_node() throws IOException {
        bootCluster();
        bed.type("""
                for n in 3 2; do
                  holdfast init --remove lock-$n
                  ssh lock-$n sudo systemctl disable --now holdfast
                done
                """);
        bed.changeDns("s/lock-1/node-1/");

        follow(bed, Procedure.MOVE_SINGLE_NODE);

        assertHealthy(1);
    }

    @Test
    void renewed_certificates() throws IOException {
        bootCluster();
        bed.type("holdfast certs --client shop");
        String before = servedCertificate("lock-2");
        String process = bed.host(2).run("systemctl show -P MainPID holdfast");

        follow(bed, Procedure.RENEW_CERTIFICATES);
        follow(bed, Procedure.CHANGE_CONFIGURATION);

        eventually(() -> assertThat(servedCertificate("lock-2")).isNotEqualTo(before));
        assertThat(bed.host(2).run("systemctl show -P MainPID holdfast")).isEqualTo(process);
        assertHealthy(3);
    }

    @Test
    void new_authority() throws IOException {
        bootCluster();
        String before = servedCertificate("lock-3");

        changeAuthority(1);
        assertHealthy(3);
        changeAuthority(2);
        eventually(() -> assertThat(servedCertificate("lock-3")).isNotEqualTo(before));
        assertHealthy(3);
        changeAuthority(3);
        follow(bed, Procedure.RESTART);

        assertHealthy(3);
    }

    @Test
    void upgrade() throws Exception {
        bed = TestBed.empty(folder, DEBIAN);
        installProgram(bed, releasedPackage());
        makeCluster(bed);
        takeLock();
        String released = bed.type("holdfast --version");
        bed.type("mkdir old; mv holdfast_*.deb old/");
        bed.admin().receive(builtPackage(), "holdfast_next_amd64.deb");

        bed.type("echo 'upgrade: { max-feature-level: " + LastRelease.featureLevel() + " }' >>n1.yaml");
        follow(bed, Procedure.CHANGE_CONFIGURATION);
        follow(bed, Procedure.UPGRADE);
        assertHealthy(3);
        assertThat(bed.type("holdfast doctor")).contains("n1 runs version").doesNotContain("n2 runs version");
        follow(bed, Procedure.GO_BACK);
        bed.hosts().forEach(host -> assertThat(host.run("holdfast --version")).isEqualTo(released));
        assertHealthy(3);

        bed.type("sed -i /^upgrade:/d n1.yaml");
        follow(bed, Procedure.CHANGE_CONFIGURATION);
        follow(bed, Procedure.UPGRADE);
        eventually(
                () -> assertThat(bed.type("holdfast doctor")).doesNotContain("feature level", "permissions are off"));

        String next = bed.type("holdfast --version");
        assertThat(released)
                .contains(LastRelease.commit().orElseThrow().substring(0, 7))
                .isNotEqualTo(next);
        bed.hosts().forEach(host -> assertThat(host.run("holdfast --version")).isEqualTo(next));
        bed.type("holdfast init && . ./ops.env");
        follow(bed, Procedure.CHANGE_CONFIGURATION);
        assertHealthy(3);
    }

    @Test
    void uninstall() throws IOException {
        bootCluster();

        follow(bed, Procedure.UNINSTALL);

        for (Machine host : bed.hosts()) {
            assertThat(host.attempt("systemctl is-active holdfast || command -v holdfast")
                            .exitCode())
                    .isNotZero();
            assertThat(host.run("sudo ls " + DATA + " /etc/holdfast")).contains("raft", "node.yaml");
        }
    }

    /** Boots the installed machines, whose services start by themselves. */
    private void bootCluster() throws IOException {
        bed.boot(1, 2, 3);
        bed.type("for host in $HOSTS; do " + CURL + "https://$host:7431/readyz; done 2>/dev/null");
        takeLock();
    }

    private void takeLock() {
        keptToken = acquire("lock-1", "orders/kept");
        lastToken = keptToken;
    }

    private static String follow(TestBed bed, Procedure procedure) {
        StringBuilder output = new StringBuilder();
        procedure.blocks().forEach(block -> output.append(bed.type(block)));
        return output.toString();
    }

    /** Requires what each procedure must end with. */
    private void assertHealthy(int nodes) {
        List<String> hosts = List.of(bed.attempt("echo $HOSTS").output().strip().split(" "));
        assertThat(hosts).hasSize(nodes);
        for (String host : hosts) {
            bed.type(CURL + "https://" + host + ":7431/readyz 2>/dev/null");
            long token = acquire(host, "orders/" + UUID.randomUUID());
            assertThat(token).as("the token from %s", host).isGreaterThan(lastToken);
            lastToken = token;
            assertThat(bed.type("ssh " + host + " 'stat -c %U /proc/$(systemctl show -P MainPID holdfast);"
                            + " sudo find /var/lib/holdfast -ignore_readdir_race ! -user holdfast'"))
                    .as("the user of the node on %s, and the files of other users", host)
                    .isEqualTo("holdfast\n");
        }
        eventually(() -> bed.type("holdfast doctor"));
        assertThat(bed.type("holdfast get orders/kept")).contains("token " + keptToken);
    }

    /** Takes a lock for a month at one node, as the principal with the fewest permissions, and returns its token. */
    private long acquire(String host, String name) {
        String answer = bed.type("curl -sS --cacert tls/ca.pem https://" + host + ":7431/v1/lock/acquire"
                + " -H \"Authorization: Bearer $(cat shop-token)\" -H 'Content-Type: application/json'"
                + " -d '{\"name\": \"" + name + "\", \"owner\": \"w\", \"ttl\": \"2592000s\"}'");
        try {
            JsonNode token = new ObjectMapper().readTree(answer).path("granted").path("token");
            assertThat(token.isMissingNode()).as(answer).isFalse();
            return token.asLong();
        } catch (IOException e) {
            throw new UncheckedIOException(answer, e);
        }
    }

    private String servedCertificate(String host) {
        return bed.admin()
                .run("curl -sS --cacert tls/ca.pem -o /dev/null -w '%{certs}' https://" + host + ":7431/livez");
    }

    /** Loads the firewall rules of the manual on each host, with other addresses of the nodes. */
    private static void admitNodes(TestBed bed, String addresses) {
        String rules = Procedure.PORTS.blocks(1).getFirst();
        assertThat(rules).contains(NODE_ADDRESSES);
        bed.hosts()
                .forEach(host -> host.run("sudo tee /etc/nftables.conf <<'END'\nflush ruleset\n"
                        + "table inet holdfast {\nchain input {\ntype filter hook input priority 0\n"
                        + rules.replace(NODE_ADDRESSES, addresses) + "}\n}\nEND\n"
                        + "sudo systemctl enable nftables && sudo systemctl restart nftables"));
    }

    /** Moves a host from 10.0.0.N to 10.0.1.N. */
    private void changeIpAddress(int host) {
        bed.host(host).run("sudo ip -4 address flush dev eth0 && sudo ip address add 10.0.1." + host + "/16 dev eth0");
        bed.changeDns("s/^10.0.0." + host + " /10.0.1." + host + " /");
    }

    /** Kills a node, and leaves its host as one on which the package was just installed. */
    private static void loseDisk(Machine host) {
        host.run("sudo systemctl kill --signal KILL holdfast; sudo systemctl stop holdfast; sudo rm -r " + DATA);
    }

    private static void awaitRefusedStart(Machine host, String reason) {
        eventually(() -> assertThat(host.run("systemctl show -p ActiveState -p ExecMainStatus holdfast"))
                .contains("ActiveState=failed", "ExecMainStatus=2"));
        assertThat(journal(host)).contains(reason);
    }

    private static String journal(Machine host) {
        return host.attempt("sudo journalctl --boot --unit holdfast --no-pager").output();
    }

    private static void eventually(ThrowingRunnable assertion) {
        await().atMost(PATIENCE)
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofSeconds(2))
                .pollInSameThread()
                .untilAsserted(assertion);
    }

    private static Path builtPackage() throws IOException {
        return built("holdfast_*.deb");
    }

    private static Path built(String pattern) throws IOException {
        return find(Path.of("target"), pattern);
    }

    private static Path find(Path folder, String pattern) throws IOException {
        try (DirectoryStream<Path> packages = Files.newDirectoryStream(folder, pattern)) {
            return packages.iterator().next();
        }
    }

    private static Path releasedPackage() throws IOException {
        return find(LastRelease.packagesOf(LastRelease.withPackages()), "holdfast_*.deb");
    }

    private static void script(String name, String... arguments) throws IOException, InterruptedException {
        ProcessBuilder builder =
                new ProcessBuilder(Machine.SCRIPTS.resolve(name).toString());
        builder.command().addAll(List.of(arguments));
        Process process = builder.redirectErrorStream(true).start();
        process.getOutputStream().close();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertThat(process.waitFor()).as("exit code of %s:%n%s", name, output).isZero();
    }
}
