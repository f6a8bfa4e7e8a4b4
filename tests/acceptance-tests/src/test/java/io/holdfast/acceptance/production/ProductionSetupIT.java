package io.holdfast.acceptance.production;

import static io.holdfast.acceptance.production.ProductionSetup.ADMIN;
import static io.holdfast.acceptance.production.ProductionSetup.CLIENT;
import static io.holdfast.acceptance.production.ProductionSetup.ETCD;
import static io.holdfast.acceptance.production.ProductionSetup.HTTP;
import static io.holdfast.acceptance.production.ProductionSetup.RAFT;
import static io.holdfast.acceptance.production.ProductionSetup.REDIS;
import static io.holdfast.acceptance.production.ProductionSetup.SHOP;
import static io.holdfast.acceptance.production.ProductionSetup.SPARE;
import static io.holdfast.acceptance.production.ProductionSetup.STRANGER;
import static io.holdfast.acceptance.production.ProductionSetup.TIMEOUT;
import static io.holdfast.acceptance.production.ProductionSetup.UP;
import static io.holdfast.acceptance.production.ProductionSetup.ZOOKEEPER;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.holdfast.acceptance.languages.ClientBuilds;
import io.holdfast.acceptance.production.ProductionSetup.Result;
import io.holdfast.acceptance.production.ProductionSetup.Running;
import io.holdfast.jepsen.process.JavaCommand;
import io.holdfast.support.Checkout;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import javax.tools.ToolProvider;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.retry.RetryNTimes;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.client.ZKClientConfig;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the recipes of the manual on the setup that it recommends: TLS, client certificates, and a principal that is
 * limited to prefixes. The recipes come from the pages, with other addresses, paths and times; {@link RecipesTest}
 * checks that none is missing.
 *
 * <p>{@code -Dholdfast.checkout=DIR} tests the launcher, pages, monitoring files and libraries of another built
 * checkout.
 */
@Order(1) // it takes longest
@Timeout(600)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class ProductionSetupIT {
    private static final Path CHECKOUT = Path.of(System.getProperty("holdfast.checkout", Checkout.ROOT.toString()))
            .toAbsolutePath()
            .normalize();

    /** For tests that change certificates or nodes, and therefore run after the others. */
    private static final int LATE = Order.DEFAULT + 1;

    private static final Pattern ALERT_NAME = Pattern.compile("\"alertname\":\"(.*?)\"");

    @TempDir
    static Path folder;

    private static ProductionSetup setup;

    @BeforeAll
    static void start() throws IOException {
        setup = new ProductionSetup(CHECKOUT, folder);
        setup.start();
        if (setup.hasUpSecure()) {
            List.of(1, 2, 3).forEach(ProductionSetupIT::awaitReady);
        }
        Files.createDirectory(folder.resolve("backups"));
        for (String job : List.of("report.sh", "deploy.sh", "train.sh", "scheduler", "bin/pg_dump")) {
            setup.program(job, "echo ran " + job + " $* $HOLDFAST_TOKEN");
        }
    }

    @AfterAll
    static void stop() throws IOException {
        setup.close();
    }

    private static SearchedText page(String file) throws IOException {
        return SearchedText.read(CHECKOUT.resolve(file));
    }

    private static List<String> blocks(Recipes recipes) throws IOException {
        return recipes.blocks(CHECKOUT);
    }

    /** Returns the recipes of some sections as one script. */
    private static String script(Recipes recipes) throws IOException {
        return local(String.join("", blocks(recipes)));
    }

    /** Returns the commands of recipes that also show the output. */
    private static List<String> prompted(Recipes recipes) throws IOException {
        return new SearchedText(script(recipes)).prompted();
    }

    /** Returns one command of a procedure for hosts, without {@code ssh} and {@code sudo} around it. */
    private static String command(String page, String heading, String start) throws IOException {
        String blocks =
                String.join("", page("docs/operators/" + page).section(heading).shellBlocks());
        return new SearchedText(blocks.replace("\\\n", ""))
                .all("(?m)(" + start + ".*?)(?: &&|$)")
                .getFirst();
    }

    /** Turns lines of a crontab into commands, and moves the files of a recipe into the folder of the test. */
    private static String local(String recipe) {
        return recipe.replaceAll("(?m)^(export )?(PATH|HOLDFAST_ENDPOINTS|HOLDFAST_TLS_CA)=.*\n", "")
                .replace("HOLDFAST_ACCESS_TOKEN_FILE=/etc/report/token\n", "")
                .replace("export HOLDFAST_ACCESS_TOKEN_FILE=$PWD/access-tokens\n", "")
                .replaceAll("(?m)^([\\d*]+ +){5}", "")
                .replace("\\%", "%")
                .replace("/usr/local/bin/", "./")
                .replace("/backups", "backups");
    }

    private static String site(int node) {
        return "https://" + setup.address(HTTP + node);
    }

    /** Sends JSON to the first node, which is much quicker than a command. */
    private static String post(String user, String path, String json) {
        return setup.run(
                user, "curl -sS " + site(1) + "/v1/" + path + " -H 'Content-Type: application/json' -d '" + json + "'");
    }

    /** Takes a lock for an hour as the limited principal, and returns its token. */
    private static String acquire(String name) {
        String answer = post(SHOP, "lock/acquire", "{\"name\": \"" + name + "\", \"owner\": \"w\", \"ttl\": \"1h\"}");
        return new SearchedText(answer).all("\"granted\".*?\"token\":\"(\\d+)").getFirst();
    }

    private static void awaitReady(int node) {
        setup.run(STRANGER, "curl -sS --retry 180 --retry-delay 1 --retry-all-errors " + site(node) + "/readyz");
    }

    @Test
    void the_principal_is_limited_to_its_prefixes() {
        Result refused = setup.attempt(SHOP, "holdfast acquire payroll/1");

        assertThat(refused.exitCode()).isEqualTo(5);
        assertThat(refused.output())
                .contains(
                        "'shop' does not have the permission",
                        ", only for names that begin with 'my-lock', 'orders/' and");
    }

    @Test
    void the_clients_for_python_and_node_use_the_variables_of_the_command_line() throws Exception {
        Path integrations = CHECKOUT.resolve("integrations");
        ClientBuilds.node(integrations);
        String python = "env PYTHONPATH=" + integrations + "/python/src /usr/bin/python3 -B " + integrations
                + "/python/tests/driver.py";
        String node = "node " + integrations + "/node/target/tests/test/driver.js";

        for (String driver : List.of(python, python + " asyncio", node)) {
            String commands =
                    "printf '%s\\n' 'try payroll/1' 'lock orders/script ttl=3024000 wait=60' 'release orders/script' | "
                            + driver;
            assertThat(setup.run(SHOP, commands))
                    .matches("Denied false: .*'shop' does not have the permission.*\\n\\d+\\nok\\n");
        }
        assertThat(setup.run(STRANGER, "echo try orders/script | " + node)).startsWith("Denied false: ");
    }

    @Test
    void an_application_gets_a_folder() throws IOException {
        String recipe = page("docs/developers/credentials.md")
                .section("What you need")
                .shellBlocks()
                .getFirst()
                .replace("holdfast up --secure\n", "")
                .replace("~/.holdfast/local", "cluster")
                .replace("shop", "kiosk");

        String output = setup.run(
                STRANGER,
                "PATH=$PWD:$PATH\n" + recipe + "holdfast acquire orders/kiosk\nholdfast auth whoami\n"
                        + "unset HOLDFAST_ACCESS_TOKEN_FILE\nholdfast get orders/kiosk || echo refused with $?");

        assertThat(output).contains("orders/kiosk\n  token", "kiosk: acquire=orders/", "refused with 5");
        String fromWindows = "sed 's/$/\\r/' kiosk/kiosk.env > windows.env\n. ./windows.env\nholdfast auth whoami";
        assertThat(setup.run(STRANGER, "PATH=$PWD:$PATH\n" + fromWindows)).contains("kiosk: acquire=orders/");
    }

    @Test
    void up_prints_the_variables_and_keeps_the_secrets_private() throws IOException {
        assertThat(setup.outputOfUp())
                .contains(Files.readString(folder.resolve("cluster/app.env")), "console    " + site(1))
                .contains("export HOLDFAST_ENDPOINTS=" + setup.address(CLIENT + 1), "/tls/app.key\n")
                .contains("redis      " + setup.address(REDIS + 1) + ",", "etcd       " + setup.address(ETCD + 1) + ",")
                .contains("zookeeper  " + setup.address(ZOOKEEPER + 1) + ",", "/tls/admin.p12 (password holdfast)");
        for (String secret :
                List.of("ca.key", "n1.key", "app.key", "app.token", "admin.key", "admin.token", "admin.p12")) {
            assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(folder.resolve("tls/" + secret))))
                    .isEqualTo("rw-------");
        }
    }

    /** The commands of the manual, with the real programs instead of those in {@code bin}. */
    private static String eachProtocol() throws IOException {
        String recipe = script(Recipes.EACH_PROTOCOL)
                .replace("~/.holdfast/local", "cluster")
                .replace("etcdctl ", "etcdctl --dial-timeout 1m --command-timeout 1m ")
                .replace("curl ", "curl -sS --retry 6 ");
        for (int port : List.of(REDIS, HTTP, ETCD)) {
            recipe = recipe.replace(Integer.toString(7401 + port), Integer.toString(setup.port(port + 2)));
        }
        return "PATH=${PATH#*:}\nexport no_proxy=127.0.0.1\n" + recipe;
    }

    @Test
    void the_first_lock_with_each_protocol_works() throws IOException {
        assertThat(setup.run(STRANGER, eachProtocol()))
                .contains("\"granted\":{\"name\":\"app/http\"", "OK\n", "I hold app/etcd\n");
    }

    @Test
    void a_certificate_is_the_principal_at_each_port_unless_the_client_sends_a_token() throws IOException {
        String tls = " --cacert tls/ca.pem --cert tls/app.pem --key tls/app.key ";
        List<List<String>> commandsAndTokenOptions = List.of(
                List.of(
                        "./holdfast acquire NAME --tls-certificate tls/app.pem --tls-key tls/app.key TOKEN",
                        "--access-token-file <(echo SECRET)"),
                List.of(
                        "curl -f --retry 6" + tls + "TOKEN " + site(2)
                                + "/v1/lock/acquire -H 'Content-Type: application/json'"
                                + " -d '{\"name\": \"NAME\", \"owner\": \"w\"}'",
                        "-H 'Authorization: Bearer SECRET'"),
                List.of(
                        "redis-cli -e --tls" + tls + "TOKEN -p " + setup.port(REDIS + 2) + " SET NAME w PX 9000",
                        "-a SECRET"),
                List.of(
                        "etcdctl --dial-timeout 1m --command-timeout 1m" + tls + "TOKEN --endpoints "
                                + setup.address(ETCD + 2) + " put NAME w",
                        "--user shop:SECRET"));
        String shopToken = Files.readString(folder.resolve("shop-token")).strip();
        record Case(String token, String prefix, boolean isAllowed) {}

        for (Case it : List.of(
                new Case("", "app/", true),
                new Case("", "orders/", false),
                new Case(shopToken, "orders/", true),
                new Case("wrong-0123456789012", "app/", false))) {
            for (List<String> port : commandsAndTokenOptions) {
                String command = port.getFirst()
                        .replace(
                                "TOKEN",
                                it.token().isEmpty() ? "" : port.getLast().replace("SECRET", it.token()))
                        .replace("NAME", it.prefix() + UUID.randomUUID());
                Result result = setup.attempt(STRANGER, "PATH=${PATH#*:}\nexport no_proxy=127.0.0.1\n" + command);
                assertThat(result.exitCode() == 0).as("%s: %s", command, result).isEqualTo(it.isAllowed());
            }
            try (CuratorFramework curator = curator("app", it.token())) {
                Throwable refusal = catchThrowable(() ->
                        curator.create().creatingParentsIfNeeded().forPath("/" + it.prefix() + UUID.randomUUID()));
                assertThat(refusal == null).as("ZooKeeper, %s: %s", it, refusal).isEqualTo(it.isAllowed());
            }
        }
    }

    @Test
    void an_administrator_makes_a_token_with_an_end_date() throws IOException {
        String recipe = script(Recipes.TOKEN_END).replace("> shop-token", "> new-token");

        assertThat(setup.run(ADMIN, recipe)).containsPattern("shop .* \\p{XDigit}{12} \\(expires \\d{4}-");
    }

    @Test
    void the_key_of_the_authority_makes_an_administrator() throws IOException {
        String recipe = script(Recipes.LOST_TOKEN).replace("ops-token", "recovered-token");

        assertThat(setup.run(STRANGER, recipe)).contains("'operator' is an administrator");
        assertThat(setup.run(SHOP, "HOLDFAST_ACCESS_TOKEN_FILE=recovered-token holdfast auth whoami"))
                .contains("operator: admin");
    }

    @Test
    void a_second_up_keeps_the_credentials() throws IOException {
        String token = Files.readString(folder.resolve("tls/app.token"));
        String recipe = script(Recipes.UP_SECURE)
                .replace("holdfast up --secure", UP + " --secure -o json")
                .replace("~/.holdfast/local", "cluster");

        assertThat(setup.run(STRANGER, recipe))
                .contains("\"principals\":[{\"name\":\"admin\"", "\"HOLDFAST_TLS_CA\":", "app/my-lock\n  token");
        assertThat(folder.resolve("tls/app.token")).hasContent(token);
    }

    @Test
    void up_does_not_pretend_to_secure_a_cluster_without_tls() throws IOException {
        Path plain = Files.createDirectory(folder.resolve("plain"));
        Files.writeString(plain.resolve("holdfast-cluster"), "nodes=1\nport=" + setup.port(CLIENT) + "\n");

        assertThat(setup.attempt(STRANGER, "holdfast up --secure --data plain").output())
                .contains("has no TLS and no permissions");
    }

    @Test
    void the_tour_of_the_readme_works() throws IOException {
        SearchedText readme = page("README.md");
        setup.run(SHOP, script(Recipes.FIRST_LOCK).replaceAll("(?m)^\\./holdfast up .*", ""));

        List<Result> tour = prompted(Recipes.TOUR).stream()
                .map(it -> setup.attempt(SHOP, it))
                .toList();

        assertThat(tour).extracting(Result::exitCode).as(tour.toString()).containsExactly(0, 1, 0);
        assertThat(tour.get(1).output()).contains("orders/42 is locked by");
        acquire("orders/listed");
        assertThat(setup.run(ADMIN, readme.inline("./holdfast list").getFirst()))
                .contains("orders/listed");
    }

    @Test
    void the_first_steps_work() throws IOException {
        List<String> commands = new ArrayList<>(prompted(Recipes.AROUND_A_COMMAND));
        commands.addAll(prompted(Recipes.JSON));
        String script = String.join("\n", commands).replace("sleep 60", "true").replace("orders/42", "orders/first");

        assertThat(setup.run(SHOP, script)).contains("working with token ", "{\"name\":\"orders/first\",\"token\"");
    }

    @Test
    void the_checks_after_the_first_start_say_what_a_limited_principal_cannot_see() throws IOException {
        // A busy machine can give doctor a reason for a warning.
        String recipe = script(Recipes.FIRST_START).replace("holdfast doctor", "holdfast doctor || true");

        await().atMost(TIMEOUT)
                .pollInSameThread()
                .untilAsserted(() -> assertThat(setup.run(SHOP, recipe))
                        .contains("all 3 nodes answer", "not checked: locks", "test\n  token"));
    }

    @Test
    void an_administrator_sets_a_limit_and_revokes_a_lock() throws IOException {
        String revoke = script(Recipes.STUCK_LOCK)
                .replace("NAME", "orders/stuck")
                .replace("TOKEN", acquire("orders/stuck"))
                .replace("--yes", "--yes --grace 1h");

        assertThat(setup.run(ADMIN, script(Recipes.LIMITS) + revoke)).containsPattern("locks-per-namespace +50,?000");
        assertThat(setup.run(SHOP, "curl -sS " + site(2) + "/v1/lock?name=orders/stuck"))
                .contains("host is being replaced");
    }

    @Test
    void a_principal_at_its_share_of_the_store_is_refused_but_can_release() {
        String token = acquire("orders/before-share");
        String limit = "holdfast cluster limits store-percent-per-principal=";
        assertThat(setup.run(ADMIN, limit + 0)).containsPattern("store-percent-per-principal +0 ");
        try {
            for (String refused : List.of(
                    "holdfast acquire orders/share",
                    "redis-cli -p " + setup.port(REDIS + 2) + " SET orders/share a",
                    "etcdctl --endpoints " + setup.address(ETCD + 3) + " put orders/share a")) {
                assertThat(setup.attempt(SHOP, refused).output())
                        .as(refused)
                        .contains("raise", "store-percent-per-principal");
            }
            setup.run(SHOP, "holdfast release orders/before-share --token " + token);
        } finally {
            setup.run(ADMIN, limit + 50);
        }
        acquire("orders/share");
    }

    @Test
    void doctor_recommends_to_bind_ids_until_they_are_bound() {
        String recommendation = "holdfast auth bind";
        setup.run(ADMIN, "holdfast auth unbind");
        try {
            await().atMost(TIMEOUT)
                    .pollInSameThread()
                    .untilAsserted(() -> assertThat(
                                    setup.attempt(ADMIN, "holdfast doctor").output())
                            .containsPattern("note +access +a principal that learns the id")
                            .contains(recommendation));
        } finally {
            setup.run(ADMIN, recommendation);
        }

        assertThat(setup.attempt(ADMIN, "holdfast doctor").output()).doesNotContain(recommendation);
    }

    @Test
    void an_administrator_creates_principals_and_changes_their_permissions() throws IOException {
        String output = setup.run(
                ADMIN,
                script(Recipes.PRINCIPALS).replace("shop", "store")
                        + "holdfast auth allow store acquire=app/ --allow read=a/,b/");

        assertThat(output)
                .contains("has these permissions: acquire=orders/ read=stock/")
                .contains("'a/,b/' is one prefix", "has these permissions: acquire=app/ read=a/,b/");
    }

    @Test
    void the_recipes_for_scripts_work() throws IOException {
        List<String> recipes = new ArrayList<>(blocks(Recipes.SCRIPTS));
        recipes.addAll(page("docs/developers/scripts.md").section("Recipes").inline("holdfast "));

        String output = recipes.stream().map(it -> setup.run(SHOP, local(it))).collect(Collectors.joining());

        assertThat(output)
                .containsPattern("(?m)^ran report.sh \\d+$")
                .containsPattern("ran deploy.sh --token \\d+")
                .contains("deploy/web released", "ran train.sh");
        assertThat(setup.run(SHOP, local(recipes.getFirst()).strip() + " || echo code $?"))
                .as("a second start")
                .contains("code 79")
                .doesNotContain("report");
        assertThat(setup.run(SHOP, "cat backups/shop-[0-9]*.sql")).contains("ran bin/pg_dump shop");
    }

    @Test
    void the_recipe_for_an_election_works() throws IOException {
        // The principal can watch only the locks below "orders/".
        String recipe = script(Recipes.ELECTION).replace(" scheduler ", " orders/scheduler ");

        assertThat(setup.run(SHOP, recipe)).containsPattern("(?s)ran scheduler \\d+.*nobody leads");
    }

    @Test
    void a_principal_releases_its_lock_by_the_token() {
        String output = setup.run(SHOP, """
                token=$(holdfast acquire orders/2 --ttl 1h -q)
                holdfast release orders/2 --token "$token"
                """);

        assertThat(output).contains("orders/2 released");
    }

    @Test
    void the_recipes_for_http_work() throws IOException {
        String recipes = (script(Recipes.HTTP_CLIENT) + ". ./admin.env\n" + script(Recipes.HTTP_CLUSTER))
                .replace("http://127.0.0.1:7431", site(1))
                .replace("--max-time 2", "--max-time 60")
                .replace("fromIndex=1\"", "fromIndex=1\" | { grep -m 1 'event: lock'; kill $(cat curl.pid); }")
                .replaceAll("\"ttl\": \"\\d+s\"", "\"ttl\": \"10m\"")
                .replace("orders/42", "orders/http");

        assertThat(setup.run(SHOP, recipes))
                .contains("\"granted\":{\"name\":\"orders/http\"", "\"renewed\":{", "\"released\":{\"token\"")
                .contains("\"granted\":{\"name\":\"report\"", "event: lock\n", "\"role\":\"LEADER\"")
                .doesNotContain("\"notHeld\"", "\"notGranted\"", "ACCESS_DENIED");
        assertThat(folder.resolve("holdfast.backup")).isNotEmptyFile();
    }

    @Test
    void the_recipes_for_redis_work() throws IOException {
        String recipes = (String.join("\n", prompted(Recipes.REDIS_CLIENT)) + "\nredis-cli -p 7421 "
                        + script(Recipes.REDIS_SCRIPT).replace("OWNER", "worker-1"))
                .replace("-p 7421", "-p " + setup.port(REDIS + 1))
                .replace("-p 7422", "-p " + setup.port(REDIS + 2))
                .replace("orders/42", "orders/redis")
                .replace("PX 10000", "PX 600000");

        assertThat(setup.run(SHOP, recipes))
                .matches("(?s)OK\n\\(integer\\) (\\d+)\nlock:order:89041.*\\1.*\nOK\n\\(integer\\) \\d+\n");
    }

    @Test
    void the_recipes_for_etcd_work() throws IOException {
        String etcdctl = "etcdctl --endpoints " + setup.address(ETCD + 3);
        String recipes = script(Recipes.ETCD_CLIENT)
                .replace("127.0.0.1:7451", setup.address(ETCD + 1))
                .replace("http://127.0.0.1:7452", "https://" + setup.address(ETCD + 2))
                .replace("orders/42", "orders/etcd")
                .replace(" lock ", " lock --ttl 600 ");

        assertThat(setup.run(SHOP, recipes)).containsPattern("(?s)orders/etcd.*etcd client.*\"TTL\":\"30\".*OK\n");
        assertThat(setup.run(SHOP, etcdctl + " member list")).contains("https://" + setup.address(ETCD + 1));
        assertThat(setup.attempt(SHOP, etcdctl + " get stock/1").output()).contains("etcdserver: permission denied");
        assertThat(setup.attempt(SHOP, etcdctl + " --user shop:wrong get orders/1")
                        .output())
                .contains("authentication failed");
    }

    @Test
    void sets_databases_scripts_and_notifications_of_redis_follow_the_permissions() throws IOException {
        String cli = "redis-cli -p " + setup.port(REDIS + 2) + " ";
        for (String refused : List.of(
                "SADD payroll/readers a",
                "-n 3 GETEX payroll/1",
                "BLPOP orders/signal payroll/signal 1",
                "EVAL \"local function f() return redis.call('smembers', 'payroll/readers') end return f()\" 0",
                "CONFIG SET notify-keyspace-events KEA")) {
            assertThat(setup.attempt(SHOP, cli + refused).output()).as(refused).contains("NOPERM");
        }

        setup.run(ADMIN, cli + "CONFIG SET notify-keyspace-events Es");
        String received = setup.run(SHOP, """
                : >events.txt
                timeout 120 CLI PSUBSCRIBE '__keyevent@*' >>events.txt &
                trap "kill $!" EXIT
                until grep -q psubscribe events.txt; do sleep 0.1; done
                (. ./admin.env && CLI -n 3 SADD payroll/readers a)
                CLI -n 3 SADD orders/readers a
                until grep -q orders/readers events.txt; do sleep 0.1; done
                cat events.txt
                """.replace("CLI ", cli));
        setup.run(ADMIN, cli + "CONFIG SET notify-keyspace-events ''");

        assertThat(received).contains("__keyevent@3__:sadd", "orders/readers").doesNotContain("payroll");
    }

    @Test
    void a_limited_principal_finds_the_master_through_sentinel() {
        String ask = "redis-cli --raw -p " + setup.port(REDIS + 3) + " SENTINEL GET-MASTER-ADDR-BY-NAME mymaster";

        String[] master = setup.run(SHOP, ask).strip().split("\n", -1);

        assertThat(setup.run(
                        SHOP, "redis-cli -h " + master[0] + " -p " + master[1] + " SET orders/sentinel a NX PX 9000"))
                .isEqualTo("OK\n");
        assertThat(setup.attempt(STRANGER, ask).output()).doesNotContain(master[0] + "\n" + master[1]);
    }

    /** {@return a started client of the limited principal, with the settings of the manual} */
    private static CuratorFramework curator() throws IOException {
        return curator("host-1", Files.readString(folder.resolve("shop-token")).strip());
    }

    /** {@return a started client; without credentials of {@code shop} if the token is empty} */
    private static CuratorFramework curator(String certificate, String token) throws IOException {
        setup.run(SHOP, "cat tls/" + certificate + ".key tls/" + certificate + ".pem > tls/app-with-key.pem");
        ZKClientConfig tls = new ZKClientConfig();
        for (String line : page("docs/developers/zookeeper.md").all("(?m)^(zookeeper\\.\\S+=\\S+)$")) {
            String[] parts = line.split("=", 2);
            tls.setProperty(
                    parts[0],
                    line.endsWith(".pem") ? folder.resolve("tls/" + parts[1]).toString() : parts[1]);
        }

        CuratorFrameworkFactory.Builder builder = CuratorFrameworkFactory.builder()
                .connectString(setup.address(ZOOKEEPER + 1) + "," + setup.address(ZOOKEEPER + 2))
                .zkClientConfig(tls)
                .retryPolicy(new RetryNTimes(10, 1_000));
        if (!token.isEmpty()) {
            builder.authorization("digest", ("shop:" + token).getBytes(UTF_8));
        }
        CuratorFramework curator = builder.build();
        curator.start();
        return curator;
    }

    @Test
    void curator_locks_with_the_settings_of_the_manual() throws Exception {
        try (CuratorFramework curator = curator()) {
            InterProcessMutex lock = new InterProcessMutex(curator, "/orders/curator");
            lock.acquire();
            long token = curator.checkExists()
                    .forPath(lock.getParticipantNodes().iterator().next())
                    .getMzxid();

            assertThat(setup.run(SHOP, "curl -sS " + site(3) + "/v1/lock?name=orders/curator"))
                    .contains("\"token\":\"" + token + "\"");
            assertThatThrownBy(new InterProcessMutex(curator, "/payroll/1")::acquire)
                    .isInstanceOf(KeeperException.NoAuthException.class);
        }
    }

    @Test
    void a_holder_has_an_origin_and_the_list_of_clients_needs_all_locks() {
        String redis = "redis-cli -p " + setup.port(REDIS + 2) + " ";
        setup.run(SHOP, "printf '%s\\n' 'CLIENT SETNAME \"job\\n7\"' 'SET orders/origin a PX 600000' | " + redis);
        acquire("orders/origin-http");
        String get = "curl -sS " + site(3) + "/v1/";

        assertThat(setup.run(SHOP, get + "locks?prefix=orders/origin"))
                .contains("\"ownerLabel\":\"Redis client\"")
                .containsPattern("\"redis\",\"address\":\"127.0.0.1:\\d+\",\"principal\":\"shop\",\"name\":\"job\\?7\"")
                .containsPattern("\"http\",\"address\":\"127.0.0.1:\\d+\",\"principal\":\"shop\",\"name\":\"curl/");
        assertThat(setup.attempt(SHOP, get + "clients").output()).contains("permission read for all locks");
        assertThat(setup.attempt(SHOP, get + "clients?lock=payroll/1").output()).contains("ACCESS_DENIED");
        assertThat(setup.attempt(SHOP, redis + "CLIENT LIST").output()).contains("NOPERM");
        assertThat(setup.run(ADMIN, redis + "CLIENT LIST")).contains(" addr=127.0.0.1:", " user=admin ");
        assertThat(setup.run(ADMIN, get + "'clients?node=n3&contains=curl/'")).contains("\"principal\":\"admin\"");
    }

    @Test
    void the_recipes_for_backups_work() throws IOException {
        assertThat(setup.run(ADMIN, script(Recipes.BACKUP))).contains("locks.zip is complete and undamaged");
    }

    @Test
    void probes_need_no_client_certificate() {
        for (int node = 1; node <= 3; node++) {
            setup.run(STRANGER, "curl -sS " + site(node) + "/livez");
            awaitReady(node);
        }

        assertThat(setup.attempt(STRANGER, "curl -sS " + site(1) + "/v1/locks").output())
                .contains("CERTIFICATE_REQUIRED");
    }

    @Test
    void the_console_loads_and_reads_the_nodes() {
        assertThat(setup.run(STRANGER, "curl -sS " + site(2) + "/")).contains("src=\"main.js\"");
        assertThat(setup.run(STRANGER, "curl -sS " + site(2) + "/main.js")).contains("import ");
        assertThat(setup.run(SHOP, "curl -sS " + site(2) + "/v1/nodes")).contains("\"n1\"", "\"n2\"", "\"n3\"");
    }

    @Test
    void doctor_asks_for_the_missing_client_certificate() {
        assertThat(refusedDoctor(""))
                .contains("requires a client certificate", "--tls-certificate", "--tls-key")
                .doesNotContainIgnoringCase("restart");
    }

    @Test
    void doctor_asks_for_the_missing_authority() {
        assertThat(refusedDoctor("unset HOLDFAST_TLS_CA\n")).contains("its port uses TLS", "add --tls-ca");
    }

    /** Returns what doctor tells a stranger. Repeats it if a busy machine lets a node answer too late. */
    private static String refusedDoctor(String before) {
        Result doctor = await().atMost(TIMEOUT)
                .pollInSameThread()
                .until(
                        () -> setup.attempt(STRANGER, before + "holdfast doctor"),
                        it -> !it.output().matches("(?s).*no answer within.*"));
        assertThat(doctor.exitCode()).isNotZero();
        return doctor.output();
    }

    @Test
    void the_spring_example_runs_its_job_leads_and_is_healthy() throws IOException {
        String java = compiled(
                "ShopReport",
                "ShopApplication",
                page("docs/developers/spring.md").javaBlock(),
                "ShopReport",
                """
                import org.springframework.boot.SpringApplication;
                import org.springframework.boot.health.contributor.HealthIndicator;

                public class ShopReport {
                    public static void main(String[] args) {
                        Thread.currentThread().setUncaughtExceptionHandler((thread, e) -> {
                            e.printStackTrace();
                            System.exit(1);
                        });
                        var shop = SpringApplication.run(ShopApplication.class, args);
                        var indicator = shop.getBean("holdfastHealthIndicator", HealthIndicator.class);
                        System.out.println("health " + indicator.health());
                    }
                }
                """);
        // Releases without `up --secure` know no token file, and need the switch for TLS.
        String older =
                setup.hasUpSecure() ? "" : "export HOLDFAST_TLS_ENABLED=true HOLDFAST_ACCESS_TOKEN=$(cat shop-token)\n";

        String options = " --holdfast.leader.role=shop/leader --holdfast.timeout=1m";

        try (Running shop = setup.begin(SHOP, older + "exec " + java + options)) {
            shop.awaitOutput("report under token");
            shop.awaitOutput("stock counted under token");
            shop.awaitOutput("leader of shop/leader under token");
            shop.awaitOutput("(?m)^health .*\n");

            assertThat(shop.output().lines().filter(it -> it.startsWith("health ")))
                    .containsExactly("health UP {}");
        }
    }

    @Test
    void the_shedlock_example_runs_its_job_once() throws IOException {
        String example = page("docs/developers/shedlock.md")
                .javaBlock()
                .replace("ofSeconds(30)", "ofMinutes(10)")
                .replace("HoldfastClient.connect(args[0])", """
                        HoldfastClient.builder()
                                .endpoints(java.util.List.of(args[0].split(",")))
                                .tls(io.holdfast.client.ClientTls.trusting(file("tls/ca.pem"))
                                        .withCertificate(file("tls/host-1.pem"), file("tls/host-1.key")))
                                .accessTokenFile(file("shop-token"))
                                .timeout(Duration.ofMinutes(1))
                                .build()
                        """.replace("file(", "java.nio.file.Path.of("));
        String java = compiled("PriceImport", "PriceImport", example) + " $HOLDFAST_ENDPOINTS";

        assertThat(setup.run(SHOP, java))
                .contains("importing prices under token")
                .doesNotContain("HoldfastLockProvider");
        assertThat(setup.run(SHOP, java)).doesNotContain("importing prices", "HoldfastLockProvider");
    }

    /** Compiles classes, each given by its name and its source. Returns the command that starts the main class. */
    private static String compiled(String mainClass, String... namesAndSources) throws IOException {
        Path classes = Files.createDirectory(folder.resolve(mainClass));
        JavaCommand java = JavaCommand.likeThisJvm();
        for (String module : List.of("protocols/api", "lock-client", "integrations/shedlock", "integrations/spring")) {
            java = java.withFirst(CHECKOUT.resolve(module + "/target/classes"));
        }
        List<String> arguments = new ArrayList<>(
                List.of("-proc:none", "-parameters", "-cp", java.classPath(), "-d", classes.toString()));
        for (int i = 0; i < namesAndSources.length; i += 2) {
            Path file = classes.resolve(namesAndSources[i] + ".java");
            arguments.add(Files.writeString(file, "package shop;\n" + namesAndSources[i + 1])
                    .toString());
        }
        ByteArrayOutputStream errors = new ByteArrayOutputStream();
        int exitCode = ToolProvider.getSystemJavaCompiler().run(null, errors, errors, arguments.toArray(String[]::new));
        assertThat(exitCode).as(errors.toString(UTF_8)).isZero();
        return java
                .withFirst(classes)
                .with("-Dlogback.configurationFile=" + Checkout.file("build-tools/logback-test.xml"))
                .running("shop." + mainClass)
                .stream()
                .map(it -> "'" + it + "'")
                .collect(Collectors.joining(" "));
    }

    @Test
    void prometheus_reads_all_nodes_and_raises_no_alert() throws IOException {
        setup.run(ADMIN, "holdfast backup monitored.zip --force"); // a cluster without a backup has an alert
        String configuration = page("config/monitoring/prometheus.yaml").text();
        // Its first comment has the commands that make the credentials.
        setup.run(
                ADMIN,
                configuration
                        .lines()
                        .filter(it -> it.startsWith("#   holdfast "))
                        .map(it -> it.substring(1).replace("> ", "> tls/"))
                        .collect(Collectors.joining("\n")));
        for (int node = 1; node <= 3; node++) {
            configuration = configuration.replace("lock-" + node + ":7431", setup.address(HTTP + node));
        }
        Files.writeString(
                folder.resolve("tls/prometheus.yaml"),
                "global: { scrape_interval: 2s, evaluation_interval: 1s }\n"
                        + configuration.replaceAll("(?m)^global:.*", ""));
        Files.copy(CHECKOUT.resolve("config/monitoring/alerts.yaml"), folder.resolve("tls/alerts.yaml"));

        try (Running prometheus = setup.begin(
                STRANGER,
                "exec prometheus --config.file tls/prometheus.yaml --storage.tsdb.path metrics"
                        + " --web.listen-address " + setup.address(SPARE))) {
            await().atMost(Duration.ofMinutes(1))
                    .ignoreExceptionsInstanceOf(IOException.class)
                    .failFast(() -> assertThat(prometheus.process().isAlive())
                            .as(prometheus.output())
                            .isTrue())
                    .untilAsserted(
                            () -> assertThat(prometheus("targets").all("\"lastError\":\"(.*?)\",\"lastScrape\":\"[^0]"))
                                    .as("the error of each target")
                                    .containsExactly("", "", ""));
            Instant scraped = Instant.now();

            await().atMost(Duration.ofMinutes(1)).untilAsserted(() -> {
                SearchedText rules = prometheus("rules");
                assertThat(rules.all("\"lastEvaluation\":\"(.*?)\""))
                        .allMatch(it -> OffsetDateTime.parse(it).toInstant().isAfter(scraped));
                assertThat(rules.all("\"health\":\"(.*?)\"")).containsOnly("ok");
                String alerts = prometheus("alerts").text();
                assertThat(alerts).contains("\"alerts\":[");
                assertThat(ALERT_NAME.matcher(alerts).results().map(it -> it.group(1)))
                        .as("alerts")
                        .isSubsetOf(alertsCausedByThisMachine());
                assertThat(count("up == 1")).isEqualTo("3");
                assertThat(count("count by (instance) (holdfast_certificate_expiry_timestamp_seconds > time())"))
                        .isEqualTo("3");
            });
        }
    }

    /**
     * Returns the alerts that a healthy cluster may raise here. A busy machine can cause the first three. The alert
     * about the disk is right only if less than a tenth of the disk is free.
     */
    private static List<String> alertsCausedByThisMachine() throws IOException {
        List<String> alerts =
                new ArrayList<>(List.of("HoldfastSlowCommits", "HoldfastLeasesExpire", "HoldfastLeaderChanges"));
        FileStore disk = Files.getFileStore(folder);
        if (disk.getUsableSpace() < disk.getTotalSpace() / 10) {
            alerts.add("HoldfastDisk");
        }
        return alerts;
    }

    private static String count(String query) throws IOException {
        return prometheus("query?query=" + URLEncoder.encode("count(" + query + ")", UTF_8))
                .all("\"value\":\\[[\\d.]+,\"(.*?)\"")
                .getFirst();
    }

    private static SearchedText prometheus(String path) throws IOException {
        try (InputStream answer = URI.create("http://" + setup.address(SPARE) + "/api/v1/" + path)
                .toURL()
                .openStream()) {
            return new SearchedText(new String(answer.readAllBytes(), UTF_8));
        }
    }

    @Test
    @Order(LATE)
    void certificates_are_made_and_the_nodes_use_renewed_ones_without_a_restart() throws IOException {
        List<String> recipes = blocks(Recipes.CERTIFICATES);
        Files.createDirectory(folder.resolve("own"));
        // The first recipe uses the authority of the cluster. The others make a second one, and a client of it.
        setup.run(STRANGER, recipes.getFirst() + "cd own\n" + String.join("", recipes.subList(1, recipes.size())));
        Files.copy(folder.resolve("own/shop.pem"), folder.resolve("tls/foreign.pem"));
        String key = Files.readString(folder.resolve("tls/n1.key"));
        String before = Files.readString(folder.resolve("tls/n1.pem"));

        String renewed = setup.run(STRANGER, script(Recipes.RENEWAL));

        assertThat(renewed).contains("renewed tls/n1.pem", "renewed tls/app.pem", "not renewed: tls/foreign.pem");
        assertThat(folder.resolve("tls/n1.key")).hasContent(key);
        assertThat(setup.run(STRANGER, "openssl pkcs12 -in tls/app.p12 -passin pass:holdfast -nodes"))
                .contains(setup.run(STRANGER, "openssl x509 -in tls/app.pem"), "BEGIN PRIVATE KEY");
        assertThat(folder.resolve("tls/n1.pem")).content().isNotEqualTo(before);
        for (int node = 1; node <= 3; node++) {
            String expected = setup.run(STRANGER, "openssl x509 -in tls/n" + node + ".pem");
            for (int port : List.of(CLIENT, REDIS, HTTP)) {
                String served = "openssl s_client -alpn h2,http/1.1 -cert tls/n1.pem -key tls/n1.key -connect "
                        + setup.address(port + node);
                await().atMost(TIMEOUT)
                        .pollDelay(Duration.ZERO)
                        .untilAsserted(
                                () -> assertThat(setup.attempt(STRANGER, served).output())
                                        .contains(expected));
            }
        }
    }

    @Test
    @Order(LATE + 1)
    void a_certificate_alone_names_a_principal_and_its_key_can_be_in_sec_1() {
        String output = setup.run("cluster/app", """
                openssl ec -in tls/app.key -out sec1.key
                grep 'BEGIN EC PRIVATE KEY' sec1.key
                unset HOLDFAST_ACCESS_TOKEN_FILE
                holdfast acquire app/sec1 --tls-key sec1.key
                """);

        assertThat(output).contains("app/sec1\n  token");
        assertThat(setup.attempt(SHOP, "unset HOLDFAST_ACCESS_TOKEN_FILE\nholdfast get orders/1")
                        .exitCode())
                .as("a certificate of no principal")
                .isEqualTo(5);
    }

    @Test
    @Order(LATE + 2)
    void a_member_is_added_leads_and_is_removed() throws Exception {
        setup.run(STRANGER, "holdfast certs n4,127.0.0.1");
        String members = new SearchedText(Files.readString(folder.resolve("cluster/n1/config.yaml")))
                .all("(?ms)(^members:.*?)^bind:")
                .getFirst();
        Files.writeString(
                folder.resolve("n4.yaml"),
                "cluster: local\nnode: n4\ndata: n4\n" + members
                        + "  - { id: n4, client: '" + setup.address(CLIENT + 4) + "', raft: '"
                        + setup.address(RAFT + 4) + "' }\n"
                        + "tls: { certificate: tls/n4.pem, key: tls/n4.key, ca: tls/ca.pem, client-ca: tls/ca.pem,"
                        + " raft: required }\n");
        String add = page("docs/operators/addresses.md")
                .section("A cluster without init")
                .all("`(holdfast cluster add .*?)`")
                .getFirst()
                .replace("lock-4:7401", setup.address(CLIENT + 4))
                .replace("lock-4:7411", setup.address(RAFT + 4));

        try (Running node = setup.begin(STRANGER, "exec holdfast server --config n4.yaml --log-format json")) {
            node.awaitOutput("holdfast cluster add n4");
            setup.run(ADMIN, add);
            // A transfer fails if the node is too slow to win its election.
            await().atMost(TIMEOUT)
                    .pollInSameThread()
                    .untilAsserted(() -> setup.run(ADMIN, "holdfast cluster transfer-leader n4"));
            setup.run(SHOP, "holdfast acquire orders/n4 --endpoints " + setup.address(CLIENT + 4));
            setup.run(ADMIN, "holdfast cluster remove n4");

            assertThat(node.process().waitFor()).as(node.output()).isEqualTo(70);
            assertThat(node.output())
                    .containsPattern(
                            "(?m)^\\{\"timestamp\":\\d+,\"level\":\"INFO\",.*\"formattedMessage\":\"[^\"]*n4 is the leader now");
        }
    }

    @Test
    @Order(LATE + 3)
    void a_stopped_node_gives_a_backup_and_rejoins_and_the_cluster_is_restored() throws Exception {
        String etcdctl = "etcdctl --endpoints " + setup.address(ETCD + 1);
        setup.run(SHOP, etcdctl + " put orders/etcd-kept before");
        try (CuratorFramework curator = curator()) {
            curator.create().creatingParentsIfNeeded().forPath("/orders/zookeeper-kept", "before".getBytes(UTF_8));
        }
        String token = acquire("orders/kept");
        String get = "curl -sS '" + site(3) + "/v1/lock?name=orders/kept";
        await().atMost(TIMEOUT)
                .untilAsserted(
                        () -> assertThat(setup.run(SHOP, get + "&stale=true'")).contains(token));
        long pid = Long.parseLong(
                Files.readString(folder.resolve("cluster/n3/node.pid")).strip());
        setup.run(STRANGER, "kill " + pid);
        // A process whose parent has ended can stay in the list of processes, but it loses its command.
        await().atMost(TIMEOUT)
                .until(() ->
                        ProcessHandle.of(pid).flatMap(it -> it.info().command()).isEmpty());

        String grantIndex = Long.toString(Long.parseLong(token) / 65_536);
        String backup = onNode(3, command("restore.md", "Backup from a stopped node", "holdfast backup"));
        assertThat(setup.run(STRANGER, backup + " --up-to " + grantIndex))
                .containsPattern("index +" + grantIndex + ",");
        String rejoin = onNode(3, command("recovery.md", "A damaged file", "holdfast server"));
        assertThat(setup.run(STRANGER, rejoin)).contains("the old data is now in");
        try (Running node = setup.begin(STRANGER, "exec " + rejoin.replace(" --rejoin --no-start", ""))) {
            await().atMost(TIMEOUT)
                    .failFast(() -> assertThat(node.process().isAlive())
                            .as(node.output())
                            .isTrue())
                    .pollInterval(Duration.ofMillis(500))
                    .untilAsserted(() ->
                            assertThat(setup.run(SHOP, get + "&stale=true'")).contains(token));
        }

        restoreCluster();

        // The nodes now have the default of tls.principals.
        String certificateOnly = "PATH=${PATH#*:}\nexport no_proxy=127.0.0.1\n"
                + "tls='--cacert tls/ca.pem --cert tls/app.pem --key tls/app.key'\n"
                + "redis-cli --tls $tls -p " + setup.port(REDIS + 1) + " GET app/1\n"
                + etcdctl + " --dial-timeout 1m --command-timeout 1m $tls get app/1";
        assertThat(setup.attempt(STRANGER, certificateOnly).output()).contains("NOAUTH", "user name is empty");
        try (CuratorFramework curator = curator("app", "")) {
            assertThatThrownBy(() -> curator.checkExists().forPath("/app/1")).isInstanceOf(KeeperException.class);
        }
        assertThat(setup.run(SHOP, get + "'")).contains(token);
        assertThat(acquire("orders/restored")).hasSize(19);
        assertThat(setup.run(SHOP, etcdctl + " get orders/etcd-kept")).contains("before");
        assertThat(setup.run(SHOP, etcdctl + " lock orders/etcd-restored printenv ETCD_LOCK_REV"))
                .containsPattern("\\d{19}");
        try (CuratorFramework curator = curator()) {
            assertThat(curator.getData().forPath("/orders/zookeeper-kept"))
                    .asString(UTF_8)
                    .isEqualTo("before");
            InterProcessMutex lock = new InterProcessMutex(curator, "/orders/zookeeper-restored");
            lock.acquire();
            String node = lock.getParticipantNodes().iterator().next();
            assertThat(curator.checkExists().forPath(node).getMzxid()).isGreaterThan(Long.parseLong(token));
        }
        String payroll = "curl -sS " + site(1) + "/v1/lock?name=payroll/1";
        assertThat(setup.attempt(SHOP, payroll).output()).contains("'shop' does not have the permission");
        setup.run(SHOP, "HOLDFAST_ACCESS_TOKEN_FILE=access-tokens " + payroll);
    }

    /** Restores {@code locks.zip} on n1, which the others join. The nodes also get a file with access tokens. */
    private static void restoreCluster() throws IOException {
        setup.run(STRANGER, "holdfast down --data cluster\n" + script(Recipes.TOKEN_FILE));
        String restore = "holdfast restore locks.zip --config /etc/holdfast/node.yaml --discard-newer ";
        for (int node = 1; node <= 3; node++) {
            Path config = folder.resolve("cluster/n" + node + "/config.yaml");
            Files.writeString(
                    config,
                    Files.readString(config).replace("  principals: all-ports\n", "")
                            + "access: { tokens: ../../access-tokens }\n");
            setup.run(
                    STRANGER,
                    onNode(node, restore)
                            + (node == 1 ? "--replace --force-new-epoch --trust-backup-access" : "--join"));
        }
        setup.run(STRANGER, UP);
        awaitReady(1);
        awaitReady(3);
    }

    private static String onNode(int node, String recipe) {
        return recipe.replace("/etc/holdfast/node.yaml", "cluster/n" + node + "/config.yaml");
    }
}
