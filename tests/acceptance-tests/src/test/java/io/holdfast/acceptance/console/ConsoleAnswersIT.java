package io.holdfast.acceptance.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.holdfast.acceptance.ports.ProtectedCluster;
import io.holdfast.client.Acquisition;
import io.holdfast.client.Grant;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.JobStart;
import io.holdfast.client.LockRequest;
import io.holdfast.client.LockSetRequest;
import io.holdfast.client.Owner;
import io.holdfast.client.SessionInfo;
import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.process.RealCluster;
import io.holdfast.support.Checkout;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.By;
import org.openqa.selenium.Keys;
import org.openqa.selenium.OutputType;
import org.openqa.selenium.WebDriverException;
import org.openqa.selenium.WebElement;
import org.openqa.selenium.chrome.ChromeDriver;

/** The console shows what the cluster answers, and all that the command shows. It runs at a follower, with tokens. */
@Tag("slow")
@Timeout(300)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class ConsoleAnswersIT {
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final Duration HOUR = Duration.ofHours(1);

    @TempDir
    private static Path folder;

    private static ProtectedCluster cluster;
    private static HoldfastClient client;
    private static ChromeDriver browser;
    private static NodeProcess serving;
    private static String token;

    @BeforeAll
    static void start() throws Exception {
        browser = Browser.start(folder.resolve("browser"));
        cluster = ProtectedCluster.start(folder.resolve("cluster"), 3, "");
        client = cluster.operator();
        token = cluster.createPrincipal("night-shift", "admin");
        serving = cluster.nodes().followers().getFirst();
        String[] names = IntStream.range(1_100, 1_220)
                .mapToObj(i -> "payments/batch-" + i)
                .toArray(String[]::new);
        var unused = client.acquireAll(LockSetRequest.of(names).withTtl(HOUR));
    }

    @AfterAll
    static void stop() {
        if (browser != null) {
            browser.quit();
        }
        if (cluster != null) {
            cluster.close();
        }
    }

    @BeforeEach
    void signInWithWideWindow() {
        setWidth(1_280);
        browser.get("http://" + serving.httpAddress() + "/errors");
        browser.executeScript("sessionStorage.setItem('holdfast-access-token', arguments[0])", token);
    }

    @Test
    void a_revocation_shows_its_reason_and_principal_also_after_the_holder_has_released() throws Exception {
        Grant grant = acquire(LockRequest.of("reports/daily"));
        open(lockPage("reports/daily"), "Held by");

        revoke("it blocks the night run", 600);
        awaitText("revoked by night-shift: it blocks the night run");
        var unused = client.release(grant);

        awaitText("released, after a revocation by night-shift: it blocks the night run");
        open("#/events", "told to release by night-shift: it blocks the night run, token " + grant.token());
    }

    @Test
    void a_revocation_needs_a_reason_that_fits_and_has_the_principal_beside_the_typed_name() throws Exception {
        var unused = acquire(LockRequest.of("reports/named"));
        open(lockPage("reports/named"), "Held by");

        revoke("   ", 0);
        awaitText("The reason has only spaces.");
        browser.executeScript("document.querySelector('[name=reason]').value = '\\u{1F512}'.repeat(200)");
        browser.findElement(By.name("by")).sendKeys("admin", Keys.ENTER);
        awaitText("The reason has 800 bytes in UTF-8, and the limit is 512.");
        browser.findElement(By.name("reason")).clear();
        browser.findElement(By.name("reason")).sendKeys("stuck", Keys.ENTER);

        awaitText("revoked by admin (principal night-shift): stuck");
    }

    @Test
    void a_tab_stays_signed_in_at_no_console_that_it_has_left() {
        open("#/nodes", "Its console");
        click("Its console");
        awaitText("Access token");
        enterToken(token);
        awaitText("Its console");
        click("Sign out");
        awaitText("You are signed out at this node.");

        browser.navigate().back();

        await().atMost(PATIENCE)
                .until(() -> Objects.toString(browser.getCurrentUrl()).contains(serving.httpAddress()));
        awaitText("Access token");
        assertThat(text()).doesNotContain("night-shift");
    }

    @Test
    void signing_out_leads_to_a_console_that_the_tab_has_reached_by_its_address() {
        NodeProcess other = cluster.nodes().nodes().stream()
                .filter(it -> !it.id().equals(serving.id()))
                .findFirst()
                .orElseThrow();
        browser.get("http://" + other.httpAddress() + "/errors");
        browser.executeScript("sessionStorage.setItem('holdfast-access-token', arguments[0])", token);
        open("#/nodes", "Its console");
        await().atMost(PATIENCE).until(() -> links("Its console").size() == 2);
        awaitScript("return JSON.parse(sessionStorage.getItem('holdfast-other-consoles'))?.length === 2");

        click("Sign out");
        click("sign out at " + other.id());

        await().atMost(PATIENCE)
                .until(() -> Objects.toString(browser.getCurrentUrl()).endsWith(other.httpAddress() + "/#/"));
        awaitText("Access token");
        assertThat(browser.executeScript("return sessionStorage.getItem('holdfast-access-token')"))
                .isNull();
    }

    @Test
    void a_job_that_runs_again_shows_its_failure_is_no_election_and_warns_before_it_is_forgotten() throws Exception {
        JobStart failing =
                client.jobs().start("night/" + "long-name-".repeat(20), "host".repeat(60), Duration.ofDays(1));
        LockRequest request = LockRequest.of("night/" + "long-name-".repeat(20)).withTtl(HOUR);
        Grant first = ((Acquisition.Granted) failing.acquire(request, _ -> {})).grant();
        var unusedRevocation = client.holds().revoke(request.name(), first.token(), Duration.ZERO, "it hangs", "");
        var again = client.jobs()
                .start(request.name(), "host".repeat(60), Duration.ofDays(1))
                .acquire(LockRequest.of(request.name()).withTtl(HOUR), _ -> {});
        assertThat(again).isInstanceOf(Acquisition.Granted.class);
        Path file = Files.writeString(folder.resolve("token"), token);
        ProcessBuilder periodic = new ProcessBuilder(
                        Checkout.file("holdfast").toString(),
                        "run",
                        "daily",
                        "--once-per",
                        "1d",
                        "--timeout",
                        "1m",
                        "--endpoints",
                        serving.address().endpoint(),
                        "--access-token-file",
                        file.toString(),
                        "true")
                .inheritIO();
        periodic.environment().put("HOLDFAST_BUILD", "never");
        assertThat(periodic.start().waitFor()).isZero();

        open("#/elections", "No leader is elected.");
        open("#/jobs", "running since");
        assertThat(text()).containsPattern("failed\\s+running since").contains("every 1 d");
        awaitScript("const it = document.querySelector('.table'); return it.scrollWidth <= it.clientWidth");
        click(request.name());
        click("Forget…");
        awaitText("It is running now, so the end of that run creates a new record");
        var unused = client.jobs().forget(request.name());
        click("Forget the job");
        awaitText("was no longer recorded");
        awaitScript("return document.activeElement.id === 'main'");
    }

    @Test
    void the_places_of_a_queue_are_readable_on_a_phone() throws Exception {
        var unused = acquire(LockRequest.of("queue/phone"));
        var waiter = client.async()
                .acquire(LockRequest.of("queue/phone").withTtl(HOUR).withMaxWait(HOUR));
        setWidth(390);

        open(lockPage("queue/phone"), "Queue (1)");

        assertThat(browser.executeScript(
                        "return document.querySelector('td.place').getBoundingClientRect().width > 30"))
                .isEqualTo(true);
        waiter.cancel(true);
    }

    @Test
    void closing_a_session_records_the_reason_for_more_locks_than_one_answer_names() throws Exception {
        SessionInfo session = client.sessions().open(HOUR, "importer");
        String[] names = IntStream.range(100, 205).mapToObj(i -> "many/" + i).toArray(String[]::new);
        var unused = client.acquireAll(LockSetRequest.of(names).withOwner(new Owner.Session(session.id())));
        open("#/sessions?contains=importer", "importer");
        click(session.id());

        click("Close the session…");
        click("Close the session");

        awaitText("is closed. It held 105 locks.");
        open(lockPage("many/204"), "its session was closed in the console");
        open("#/sessions?contains=importer", "To end a ZooKeeper session or an etcd lease, revoke one of its locks.");
    }

    @Test
    void a_second_revocation_names_the_deadline_of_the_first() throws Exception {
        Grant grant = acquire(LockRequest.of("reports/twice"));
        var unused = client.holds().revoke("reports/twice", grant.token(), Duration.ofMinutes(10), "first", "");
        open(lockPage("reports/twice"), "Held by");

        revoke("second", 3_600);

        awaitText("must release the lock within");
        assertThat(text()).containsPattern("must release the lock within [5-9] min");
    }

    @Test
    void a_wrong_token_gets_an_error_at_the_form_and_the_header_names_who_has_signed_in() {
        open("#/locks", "night-shift");
        click("Sign out");
        awaitText("Access token");
        assertThat(text()).doesNotContain("night-shift", "payments/");

        enterToken("0123456789abcdef-wrong");
        await().atMost(PATIENCE)
                .until(() -> !browser.findElements(By.cssSelector("form.access .bad"))
                        .isEmpty());
        assertThat(browser.findElement(By.name("token")).getDomProperty("value"))
                .isEqualTo("0123456789abcdef-wrong");
        enterToken("“" + token + "”");
        awaitText("(U+201C). Paste it without quotes");
        browser.navigate().refresh();
        awaitText("Access token");
        enterToken(" " + token + " ");

        awaitText("payments/batch-1100");
        awaitText("night-shift");
        assertThat(browser.findElements(By.name("token"))).isEmpty();
    }

    @Test
    void the_rows_disappear_when_the_token_is_revoked() throws Exception {
        String own = cluster.createPrincipal("auditor", "read=payments/");
        browser.executeScript("sessionStorage.setItem('holdfast-access-token', arguments[0])", own);
        open("#/locks", "payments/batch-1100");

        cluster.access().delete("auditor");

        awaitText("no longer accepts the access token");
        await().atMost(PATIENCE).untilAsserted(() -> assertThat(text()).doesNotContain("payments/batch", "auditor"));
    }

    @Test
    void a_lock_leads_to_its_session_whose_closing_names_the_locks_that_it_has_now() throws Exception {
        var unused = client.sessions().open(HOUR, "catalog@app-3");
        SessionInfo session = client.sessions().open(HOUR, "catalog@app-3", "pod catalog-7f9c", "");
        Owner owner = new Owner.Session(session.id());
        open("#/sessions", "pod catalog-7f9c");
        browser.findElement(By.name("contains")).sendKeys("7F9C ", Keys.ENTER);
        await().atMost(PATIENCE)
                .until(() -> browser.findElements(By.cssSelector("tbody tr")).size() == 1);
        click(session.id());
        awaitText("Holds 0 locks");

        for (int i = 1; i <= 5; i++) {
            var grant = acquire(LockRequest.of("catalog/" + i).withOwner(owner));
            assertThat(grant.token()).isPositive();
        }
        click("catalog/3");
        awaitText("Held by catalog@app-3");
        click(session.id());
        click("Close the session…");
        awaitText("It loses 5 locks");
        click("Close the session");

        awaitText("is closed. It held 5 locks.");
        assertThat(client.sessions().get(session.id())).isEmpty();
        open(lockPage("catalog/3"), "revoked by night-shift: its session was closed in the console");
    }

    @Test
    void searches_find_the_middle_of_a_name_and_hide_no_match() throws Exception {
        var unused = acquire(LockRequest.of("batch-11"));
        open("#/events", "batch-11");
        browser.findElement(By.name("contains")).sendKeys("tch-1150 ", Keys.ENTER);
        await().atMost(PATIENCE)
                .untilAsserted(
                        () -> assertThat(text()).contains("payments/batch-1150").doesNotContain("batch-1151"));

        browser.findElement(By.name("lock")).sendKeys("batch-1 ", Keys.ENTER);

        awaitText("payments/batch-1219");
        assertThat(links("batch-11")).hasSize(1);
    }

    @Test
    void a_phone_shows_whole_names_tokens_and_events_without_scrolling_sideways() throws Exception {
        Grant grant = acquire(LockRequest.of("long/owner").withOwner(new Owner.OneShot("o".repeat(256))));
        var unused = client.holds().revoke("long/owner", grant.token(), HOUR, "r".repeat(512), "");
        setWidth(390);
        Map<String, String> views = Map.of(
                "#/locks?prefix=payments/",
                "payments/batch-1105",
                "#/locks?contains=batch-115",
                "payments/batch-1150",
                "#/events?prefix=long/",
                "told to release",
                "#/nodes",
                "leader",
                lockPage("long/owner"),
                "rrrr");

        for (Map.Entry<String, String> view : views.entrySet()) {
            open(view.getKey(), view.getValue());
            screenshot(view.getKey());
            assertThat((List<?>) browser.executeScript("""
                            return [...document.querySelectorAll('main, .table, td, .name')]
                              .filter(it => it.scrollWidth > it.clientWidth + 1 || it.getBoundingClientRect().right > innerWidth)
                              .map(it => it.outerHTML.slice(0, 80))
                            """)).as(view.getKey()).isEmpty();
        }
        setWidth(1_280);
        open(lockPage("long/owner"), "rrrr");
        screenshot("wide");
        assertThat(browser.executeScript("return document.querySelector('main').scrollWidth <= innerWidth"))
                .isEqualTo(true);
    }

    @Test
    void back_closes_a_dialog_and_returns_to_the_position_in_the_list() {
        open("#/locks?prefix=payments/", "payments/batch-1100");
        browser.executeScript("document.querySelector('.table').scrollTop = 2000");
        click("payments/batch-1170");
        click("Revoke…");
        awaitText("Grace period");

        browser.navigate().back();

        awaitText("payments/batch-1170");
        await().atMost(PATIENCE)
                .until(() -> Objects.equals(
                        true, browser.executeScript("return document.querySelector('.tall')?.scrollTop === 2000")));
        assertThat(browser.findElements(By.tagName("dialog"))).isEmpty();
    }

    @Test
    @Order(Order.DEFAULT + 1) // it stops the node
    void a_page_whose_node_has_died_leads_to_another_console_which_names_the_leader() {
        open("#/nodes", "only when it is asked in its own console");
        await().atMost(PATIENCE).until(() -> links("Its console").size() == 2);
        browser.executeScript("location.hash = '#/'");
        awaitText("The cluster is healthy.");

        serving.kill();

        awaitText("Open the console of");
        assertThat(browser.findElements(By.cssSelector(".dot.good, b.leader"))).isEmpty();
        click(serving.id().equals("n1") ? "n2" : "n1");
        awaitText("Access token");
        enterToken(token);
        awaitText("The cluster works, but " + serving.id() + " does not answer.");
        assertThat(text()).containsPattern("does not answer\\. n\\d leads\\.");
    }

    @Test
    void an_imported_certificate_signs_in_and_the_browser_checks_that_of_the_node() throws Exception {
        ChromeDriver usual = browser;
        try (ProtectedCluster secure =
                ProtectedCluster.start(folder.resolve("secure"), 1, RealCluster.WITH_CLIENT_CERTIFICATES)) {
            String address = secure.nodes().leader().httpAddress();
            browser.get("https://" + address + "/livez");
            awaitText("ERR_CERT_AUTHORITY_INVALID");
            Path profile = folder.resolve("with-certificate");
            Process importing = new ProcessBuilder("sh", "-ec", """
                            db=$0/.pki/nssdb
                            mkdir -p "$db"
                            openssl pkcs12 -export -in "$1.pem" -inkey "$1.key" -passout pass:holdfast -out own.p12
                            certutil -d "sql:$db" -N --empty-password
                            certutil -d "sql:$db" -A -n holdfast -t C,, -i ca.pem
                            pk12util -d "sql:$db" -i own.p12 -W holdfast
                            """, profile.toString(), RealCluster.CLIENT_NAME)
                    .directory(secure.nodes().folder().toFile())
                    .redirectErrorStream(true)
                    .start();
            String output = importing.inputReader().readAllAsString();
            assertThat(importing.waitFor()).as(output).isZero();
            secure.allow(RealCluster.CLIENT_NAME, "read");
            // In place of the dialog in which a person chooses the certificate.
            browser = Browser.start(
                    profile,
                    Map.of(
                            "profile.content_settings.exceptions.auto_select_certificate",
                            Map.of("*,*", Map.of("setting", Map.of("filters", List.of(Map.of()))))));

            browser.get("https://" + address + "/");

            awaitText("The cluster");
            awaitText("by certificate; close the browser to sign out");
            assertThat(text()).contains(RealCluster.CLIENT_NAME).doesNotContain("Access token");
            setWidth(1_280);
            awaitScript(
                    "return document.getElementById('state').offsetTop < document.querySelector('nav').offsetHeight");

            click("Use a token");
            enterToken(secure.createPrincipal("ops2", "admin"));
            awaitText("ops2");
            click("Sign out");
            awaitText("by certificate");
        } finally {
            if (!browser.equals(usual)) {
                browser.quit();
                browser = usual;
            }
        }
    }

    private static Grant acquire(LockRequest request) throws InterruptedException {
        boolean hasOwnLease = request.owner() instanceof Owner.OneShot;
        return ((Acquisition.Granted) client.acquire(hasOwnLease ? request.withTtl(HOUR) : request)).grant();
    }

    private static void revoke(String reason, int graceSeconds) {
        click("Revoke…");
        awaitText("Grace period");
        browser.findElement(By.name("reason")).sendKeys(reason);
        WebElement grace = browser.findElement(By.name("grace"));
        grace.clear();
        grace.sendKeys(Integer.toString(graceSeconds), Keys.ENTER);
    }

    private static void enterToken(String text) {
        WebElement field = browser.findElement(By.name("token"));
        field.clear();
        field.sendKeys(text, Keys.ENTER);
    }

    private static List<WebElement> links(String text) {
        return browser.findElements(By.xpath("//*[self::a or self::button][normalize-space() = '" + text + "']"));
    }

    private static void click(String text) {
        await("a click on " + text)
                .atMost(PATIENCE)
                .pollInterval(Duration.ofMillis(50))
                .ignoreExceptions() // the page can replace its elements meanwhile
                .untilAsserted(() -> links(text).getFirst().click());
    }

    private static void setWidth(int width) {
        browser.executeCdpCommand(
                "Emulation.setDeviceMetricsOverride",
                Map.of("width", width, "height", 800, "deviceScaleFactor", 1, "mobile", false));
    }

    private static String lockPage(String name) {
        return "#/lock?name=" + URLEncoder.encode(name, StandardCharsets.UTF_8);
    }

    private static void open(String view, String text) {
        browser.get("about:blank");
        browser.get("http://" + serving.httpAddress() + "/" + view);
        awaitText(text);
    }

    private static void awaitText(String text) {
        await().atMost(PATIENCE)
                .pollInterval(Duration.ofMillis(50))
                .ignoreExceptionsInstanceOf(WebDriverException.class) // the page can be loading
                .untilAsserted(() -> assertThat(text()).contains(text));
    }

    private static void awaitScript(String condition) {
        await(condition).atMost(PATIENCE).until(() -> Objects.equals(true, browser.executeScript(condition)));
    }

    private static String text() {
        return Objects.toString(browser.executeScript("return document.body.innerText"));
    }

    private static void screenshot(String name) throws Exception {
        Files.write(
                Files.createDirectories(Path.of("target", "console")).resolve(name.replaceAll("\\W", "") + ".png"),
                browser.getScreenshotAs(OutputType.BYTES));
    }
}
