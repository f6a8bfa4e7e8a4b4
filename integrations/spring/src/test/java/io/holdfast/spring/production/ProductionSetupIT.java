package io.holdfast.spring.production;

import static io.holdfast.spring.production.ProductionSetup.ADMIN;
import static io.holdfast.spring.production.ProductionSetup.HTTP;
import static io.holdfast.spring.production.ProductionSetup.REDIS;
import static io.holdfast.spring.production.ProductionSetup.SHOP;
import static io.holdfast.spring.production.ProductionSetup.SPARE;
import static io.holdfast.spring.production.ProductionSetup.STRANGER;
import static io.holdfast.spring.production.ProductionSetup.TIMEOUT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.holdfast.jepsen.process.JavaCommand;
import io.holdfast.spring.production.ProductionSetup.Result;
import io.holdfast.spring.production.ProductionSetup.Running;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the recipes of the manual on the setup that it recommends: TLS, client certificates, and a principal that is
 * limited to prefixes. The recipes come from the pages, with other addresses, paths and times.
 *
 * <p>{@code -Dholdfast.checkout=DIR} tests the launcher, pages, monitoring files and libraries of another built
 * checkout.
 */
@Timeout(300)
class ProductionSetupIT {
    private static final Path CHECKOUT = Path.of(System.getProperty("holdfast.checkout", "../.."))
            .toAbsolutePath()
            .normalize();

    @TempDir
    static Path folder;

    private static ProductionSetup setup;

    @BeforeAll
    static void start() throws IOException {
        setup = new ProductionSetup(CHECKOUT, folder);
        setup.start();
        Files.createDirectory(folder.resolve("backups"));
        for (String job : List.of("report.sh", "deploy.sh", "train.sh", "scheduler", "bin/pg_dump")) {
            setup.program(job, "echo ran " + job + " $* $HOLDFAST_TOKEN");
        }
    }

    @AfterAll
    static void stop() {
        setup.close();
    }

    private static SearchedText page(String file) throws IOException {
        return SearchedText.read(CHECKOUT.resolve(file));
    }

    /** Turns lines of a crontab into commands, and moves the files of a recipe into the folder of the test. */
    private static String local(String recipe) {
        return recipe.replaceAll("(?m)^HOLDFAST_ENDPOINTS=.*\n", "")
                .replaceAll("(?m)^([\\d*]+ +){5}", "")
                .replace("\\%", "%")
                .replace("/usr/local/bin/", "./")
                .replace("/backups", "backups");
    }

    private static String site(int node) {
        return "https://" + setup.address(HTTP + node);
    }

    @Test
    void the_principal_is_limited_to_its_prefixes() {
        Result refused = setup.attempt(SHOP, "holdfast acquire payroll/1");

        assertThat(refused.exitCode()).isNotZero();
        assertThat(refused.output()).contains("'shop' does not have the permission");
    }

    @Test
    void the_tour_of_the_readme_works() throws IOException {
        SearchedText readme = page("README.md");
        setup.run(SHOP, readme.all("(?m)^(\\./holdfast acquire .*)$").getFirst());

        List<Result> tour =
                readme.prompted().stream().map(it -> setup.attempt(SHOP, it)).toList();

        assertThat(tour).extracting(Result::exitCode).as(tour.toString()).containsExactly(0, 1, 0);
        assertThat(tour.get(1).output()).contains("orders/42 is locked by");
        setup.run(SHOP, readme.inline("./holdfast run").getFirst().replace("sleep 20", "sleep 0"));
        setup.run(SHOP, "holdfast acquire orders/listed --ttl 1h");
        assertThat(setup.run(ADMIN, readme.inline("./holdfast list").getFirst()))
                .contains("orders/listed");
        // A busy machine can give doctor a reason for a warning.
        assertThat(setup.attempt(ADMIN, readme.inline("./holdfast doctor").getFirst())
                        .output())
                .contains("all 3 nodes answer");
    }

    @Test
    void the_recipes_for_scripts_work() throws IOException {
        SearchedText page = page("docs/scripts.md").section("Recipes");
        List<String> recipes = new ArrayList<>(page.blocks(""));
        recipes.addAll(page.inline("holdfast "));

        String output = recipes.stream().map(it -> setup.run(SHOP, local(it))).collect(Collectors.joining());

        assertThat(output)
                .containsPattern("(?m)^ran report.sh \\d+$")
                .containsPattern("(?m)^ran report.sh$")
                .containsPattern("ran deploy.sh --token \\d+")
                .contains("deploy/web released", "ran train.sh", "ran scheduler");
        assertThat(setup.run(SHOP, "cat backups/shop-[0-9]*.sql")).contains("ran bin/pg_dump shop");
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
        // The last recipe inspects the whole cluster and makes a backup.
        String recipes = page("docs/http.md").blocks("sh").stream()
                .map(it -> it.contains("/backup") ? ". ./admin.env\n" + it : it)
                .collect(Collectors.joining())
                .replace("http://127.0.0.1:7431", site(1))
                .replace("--max-time 2", "--max-time 4")
                .replace("orders/42", "orders/http");

        assertThat(setup.run(SHOP, recipes))
                .contains("\"granted\":{\"name\":\"orders/http\"", "\"renewed\":{", "\"released\":{\"token\"")
                .contains("\"granted\":{\"name\":\"report\"", "event: lock\n", "\"role\":\"LEADER\"")
                .doesNotContain("\"notHeld\"", "\"notGranted\"", "ACCESS_DENIED");
        assertThat(folder.resolve("holdfast.backup")).isNotEmptyFile();
    }

    @Test
    void the_recipes_for_redis_work() throws IOException {
        String recipes = String.join("\n", page("docs/redis.md").prompted())
                .replace("-p 7421", "-p " + setup.port(REDIS + 1))
                .replace("-p 7422", "-p " + setup.port(REDIS + 2))
                .replace("orders/42", "orders/redis")
                .replace("PX 10000", "PX 600000");

        assertThat(setup.run(SHOP, recipes)).matches("(?s)OK\n\\(integer\\) (\\d+)\nlock:order:89041.*\\1.*\nOK\n");
    }

    @Test
    void the_recipes_for_backups_work() throws IOException {
        for (String recipe : page("docs/maintenance.md").section("Backup").blocks("")) {
            setup.run(ADMIN, local(recipe));
        }

        assertThat(setup.run(ADMIN, "ls backups")).contains("locks.zip").containsPattern("locks-\\d{4}-.*\\.zip");
    }

    @Test
    void probes_need_no_client_certificate() {
        for (int node = 1; node <= 3; node++) {
            setup.run(STRANGER, "curl -sS " + site(node) + "/livez");
            setup.run(STRANGER, "curl -sS --retry 30 --retry-delay 1 " + site(node) + "/readyz");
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
        Result doctor = setup.attempt(STRANGER, "holdfast doctor");

        assertThat(doctor.exitCode()).isNotZero();
        assertThat(doctor.output())
                .contains("CERTIFICATE_REQUIRED", "--tls-certificate", "--tls-key")
                .doesNotContainIgnoringCase("restart");
    }

    @Test
    void the_spring_example_runs_its_job_leads_and_is_healthy() throws IOException {
        String java = compiled(
                "ShopReport",
                "ShopApplication",
                page("docs/spring.md").blocks("java").getFirst(),
                "ShopReport",
                """
                import org.springframework.boot.SpringApplication;
                import org.springframework.boot.health.contributor.HealthIndicator;

                public class ShopReport {
                    public static void main(String[] args) {
                        var shop = SpringApplication.run(ShopApplication.class, args);
                        System.out.println("health " + shop.getBean(HealthIndicator.class).health());
                    }
                }
                """);
        // Releases without `up --secure` know no token file, and need the switch for TLS.
        String older =
                setup.hasUpSecure() ? "" : "export HOLDFAST_TLS_ENABLED=true HOLDFAST_ACCESS_TOKEN=$(cat shop-token)\n";

        try (Running shop = setup.begin(SHOP, older + "exec " + java + " --holdfast.leader.role=shop/leader")) {
            await().atMost(TIMEOUT)
                    .failFast(() -> assertThat(shop.process().isAlive())
                            .as(shop.output())
                            .isTrue())
                    .untilAsserted(() -> assertThat(shop.output())
                            .contains(
                                    "report under token",
                                    "stock counted under token",
                                    "leader of shop/leader under token")
                            .containsPattern("(?m)^health .*\n"));

            assertThat(shop.output().lines().filter(it -> it.startsWith("health ")))
                    .containsExactly("health UP {}");
        }
    }

    @Test
    void the_shedlock_example_runs_its_job_once() throws IOException {
        String example = page("docs/shedlock.md")
                .blocks("java")
                .getFirst()
                .replace("ofSeconds(30)", "ofMinutes(10)")
                .replace("HoldfastClient.connect(args[0])", """
                        HoldfastClient.builder()
                                .endpoints(java.util.List.of(args[0].split(",")))
                                .tls(io.holdfast.client.ClientTls.trusting(file("tls/ca.pem"))
                                        .withCertificate(file("tls/host-1.pem"), file("tls/host-1.key")))
                                .accessTokenFile(file("shop-token"))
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
        for (String module : List.of("lock-protocol", "lock-client", "integrations/shedlock", "integrations/spring")) {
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
                .with("-Dlogback.configurationFile="
                        + Path.of("../../build-tools/logback-test.xml").toAbsolutePath())
                .running("shop." + mainClass)
                .stream()
                .map(it -> "'" + it + "'")
                .collect(Collectors.joining(" "));
    }

    @Test
    void prometheus_reads_all_nodes_and_raises_no_alert() throws IOException {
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
                assertThat(prometheus("alerts").text()).contains("\"alerts\":[]");
                assertThat(count("up == 1")).isEqualTo("3");
                assertThat(count("count by (instance) (holdfast_certificate_expiry_timestamp_seconds > time())"))
                        .isEqualTo("3");
            });
        }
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
}
