package io.holdfast.acceptance.console;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.holdfast.client.AccessAdmin;
import io.holdfast.client.Acquisition;
import io.holdfast.client.Clients;
import io.holdfast.client.Grant;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.LockRequest;
import io.holdfast.client.LockSetAcquisition;
import io.holdfast.client.LockSetRequest;
import io.holdfast.client.Owner;
import io.holdfast.client.PermissionInfo;
import io.holdfast.client.SessionInfo;
import io.holdfast.jepsen.process.ClassArchive;
import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.process.RealCluster;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URLEncoder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.By;
import org.openqa.selenium.Dimension;
import org.openqa.selenium.Keys;
import org.openqa.selenium.OutputType;
import org.openqa.selenium.WebElement;
import org.openqa.selenium.WindowType;
import org.openqa.selenium.chrome.ChromeDriver;

/** The console in a headless browser, on three real nodes. Each view leaves a screenshot in {@code target/console}. */
@Tag("faults")
@Timeout(300)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("extended") // CI has ESLint, and the tests of the HTTP API that the console calls
final class ConsoleIT {
    /** The console adds the date to a time of another day. */
    private static final String TIME = "(\\d+ \\w+ )?\\d\\d:\\d\\d:\\d\\d \\S+";

    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final Path SCREENSHOTS = Path.of("target", "console");
    private static final Dimension WINDOW = new Dimension(1280, 900);
    private static final int MOST_STARTS = 5;
    private static final int LOCKS_PER_REQUEST = 128;

    /** Number of locks in the long list. */
    private static final int MANY =
            Integer.getInteger("holdfast.console.locks", Boolean.getBoolean("holdfast.nightly") ? 20_000 : 4_000);

    /** Scrolls the list until it shows a text, and returns the time of each frame in ms. */
    private static final String SCROLL_TO = """
            const [text, done] = arguments
            const frames = []
            let before = performance.now()
            requestAnimationFrame(function step(now) {
              frames.push(now - before)
              before = now
              const list = document.querySelector('.table')
              list.scrollTop += 1500
              if (list.textContent.includes(text)) done(frames)
              else requestAnimationFrame(step)
            })
            """;

    private static final String FIND_VIOLATIONS = """
            const done = arguments[0]
            axe.run().then(found => done(found.violations.map(it =>
              `${it.id}: ${it.help}: ${it.nodes.map(node => node.html).join(' ')}`)), e => done([String(e)]))
            """;

    /** Addresses of the console by the ids of the nodes. */
    private static final Map<String, String> HTTP = new HashMap<>();

    private static final List<Future<Acquisition>> WAITING = new ArrayList<>();

    @TempDir
    private static Path folder;

    private static RealCluster cluster;
    private static HoldfastClient client;
    private static ChromeDriver browser;

    @BeforeAll
    static void start() throws Exception {
        browser = Browser.start(folder.resolve("browser"));
        cluster = startCluster(1);
        client = HoldfastClient.connect(cluster.endpoints().split(",", -1));
        createLocks();

        browser.manage().window().setSize(WINDOW);
        browser.manage().timeouts().scriptTimeout(PATIENCE.multipliedBy(3));
        Files.createDirectories(SCREENSHOTS);
    }

    private static RealCluster startCluster(int tries) throws IOException {
        RealCluster nodes = RealCluster.prepare(folder.resolve("cluster-" + tries), 3, ClassArchive.quickJava());
        for (NodeProcess node : nodes.nodes()) {
            String address = freeAddress();
            HTTP.put(node.id(), "http://" + address + "/");
            // The configuration ends with the section "bind".
            Files.writeString(node.config(), "  http: " + address + "\n", StandardOpenOption.APPEND);
        }
        try {
            nodes.heal();
            return nodes;
        } catch (RuntimeException e) {
            String report = nodes.report();
            nodes.close();
            if (tries == MOST_STARTS || !report.contains("in use")) {
                throw new IllegalStateException(report, e);
            }
            return startCluster(tries + 1); // another process has taken a port that was free
        }
    }

    /** Locks as in a shop: one that an importer lost by an expiry, and for which others wait now. */
    private static void createLocks() throws Exception {
        // On a slow machine, this lease expires before the client learns of its grant.
        var unused = client.acquire(request("reports/daily", "importer-3", "etl@batch-1", Duration.ofMillis(500)));
        await().atMost(PATIENCE).until(() -> client.get("reports/daily", false).isEmpty());
        for (String name : List.of("reports/daily", "orders/4711", "orders/4712", "payments/visa", "search/index")) {
            acquire(name, "worker-" + name.length(), "shop@app-2", Duration.ofHours(1));
        }
        for (int i = 1; i <= 3; i++) {
            LockRequest request =
                    request("reports/daily", "importer-" + (i + 3), "etl@batch-2", Duration.ofMinutes(10));
            WAITING.add(client.async().acquire(request.withMaxWait(Duration.ofHours(1))));
        }
        granted(request("services/billing", "billing-1", "billing@app-1", Duration.ofHours(1))
                .withValue("10.0.3.49:8080"));
        SessionInfo session = client.sessions().open(Duration.ofHours(1), "catalog@app-3");
        granted(LockRequest.of("catalog/7").withOwner(new Owner.Session(session.id())));
        await().atMost(PATIENCE)
                .until(() -> client.get("reports/daily", false).orElseThrow().waiterCount() == 3);
    }

    @AfterAll
    static void stop() {
        WAITING.forEach(it -> it.cancel(true));
        if (browser != null) {
            browser.quit();
        }
        if (client != null) {
            client.close();
        }
        if (cluster != null) {
            cluster.close();
        }
    }

    @Test
    void every_view_shows_its_data_and_has_no_accessibility_violation() throws Exception {
        List<View> views = List.of(
                new View("overview", "#/", "The cluster is healthy."),
                new View("locks", "#/locks", "orders/4711"),
                new View("waited-for", "#/locks?by=WAITERS", "reports/daily"),
                new View("lock", lockPage("reports/daily"), "its lease expired"),
                new View("sessions", "#/sessions", "catalog@app-3"),
                new View("clients", "#/clients", "Java process"),
                new View("elections", "#/elections", "10.0.3.49:8080"),
                new View("events", "#/events?prefix=reports/", "lease expired"),
                new View("tree", "#/locks?by=PREFIX", "payments/"),
                new View("principals", "#/principals", "All principals"),
                new View("nodes", "#/nodes", "sessions per namespace"));
        for (String scheme : List.of("dark", "light")) {
            browser.executeCdpCommand(
                    "Emulation.setEmulatedMedia",
                    Map.of("features", List.of(Map.of("name", "prefers-color-scheme", "value", scheme))));
            // The views share their colours, so only a nightly run checks each of them twice.
            boolean checksAll = scheme.equals("dark") || Boolean.getBoolean("holdfast.nightly");
            for (View view : checksAll ? views : views.subList(0, 2)) {
                open("n1", view.address(), view.text());
                screenshot(view.name() + "-" + scheme);
                assertThat(violations()).as(view.name() + ", " + scheme).isEmpty();
            }
        }
    }

    /** A view of the console, and a text that it shows. */
    private record View(String name, String address, String text) {}

    @Test
    @Tag("nightly")
    void five_thousand_connections_are_listed_and_filtered_also_on_a_phone() throws Exception {
        List<String> ports = cluster.portAddresses("redis");
        List<Socket> sockets = new ArrayList<>();
        try {
            for (int i = 0; i < 5_000; i++) {
                String[] address = ports.get(i % ports.size()).split(":", -1);
                Socket socket = new Socket();
                sockets.add(socket);
                if (i == 7) {
                    // Otherwise a connection to another node can get the holder's port, and shows its lock too.
                    socket.bind(null);
                }
                socket.connect(new InetSocketAddress(address[0], Integer.parseInt(address[1])));
                send(socket, "CLIENT SETNAME " + (i == 7 ? "<img/src=x><i>cart</i>" : "cart-" + i));
            }
            send(sockets.get(7), "SET carts/7 a PX 600000");
            Clients.Filter redis = new Clients.Filter("redis", "", "", "", "");
            assertThat(client.inspect()
                            .clients(redis, Clients.Order.NODE, Integer.MAX_VALUE)
                            .connections())
                    .extracting(it -> it.origin().name())
                    .hasSize(5_000)
                    .doesNotHaveDuplicates();

            for (int width : List.of(1_280, 390)) {
                browser.executeCdpCommand(
                        "Emulation.setDeviceMetricsOverride",
                        Map.of("width", width, "height", 800, "deviceScaleFactor", 1, "mobile", false));
                open("n2", "#/clients?by=LOCKS", "Redis: 5,000");
                screenshot("many-clients-" + width);
                assertThat(browser.findElements(By.cssSelector("tbody tr"))).hasSize(100);
                assertThat(browser.executeScript(
                                "const it = document.querySelector('main'); return it.scrollWidth <= innerWidth"))
                        .isEqualTo(true);
                assertThat(violations()).isEmpty();
                browser.findElement(By.name("contains")).sendKeys("cart-4999", Keys.ENTER);
                awaitText("Redis: 1 with");

                open("n2", lockPage("carts/7"), "over redis, <img/src=x><i>cart</i>");
                screenshot("origin-" + width);
                browser.findElement(By.partialLinkText("connected now")).click();
                awaitText("Redis: 1 with");
                assertThat(text()).contains("<img/src=x><i>cart</i>");
                assertThat(browser.findElements(By.cssSelector("main img, main i")))
                        .isEmpty();
            }
        } finally {
            browser.executeCdpCommand("Emulation.clearDeviceMetricsOverride", Map.of());
            for (Socket socket : sockets) {
                socket.close();
            }
        }
    }

    private static void send(Socket redis, String command) throws IOException {
        redis.getOutputStream().write((command + "\r\n").getBytes(UTF_8));
        assertThat(redis.getInputStream().readNBytes(5)).asString(UTF_8).isEqualTo("+OK\r\n");
    }

    @Test
    void each_question_of_an_on_call_engineer_takes_one_click() throws Exception {
        open("n2", "#/", "The cluster is healthy."); // what is wrong?
        await().atMost(PATIENCE).until(() -> !links("reports/daily").isEmpty());
        links("reports/daily").getFirst().click();
        awaitText("its lease expired");

        assertThat(text())
                .containsPattern("Held by worker-13 since " + TIME + " \\(") // who holds it, since when?
                .containsPattern("The lease ends at " + TIME + " unless the holder renews it")
                .containsSubsequence("Queue (3)", "importer-", "importer-", "importer-") // who waits for it?
                .containsSubsequence("Earlier holders", "importer-3", "its lease expired"); // who held it before?
    }

    @Test
    void a_warning_of_all_nodes_is_shown_once() {
        open("n1", "#/", "The cluster is healthy.");

        browser.executeScript("""
                const fetchFromNode = fetch
                window.fetch = async (...request) => {
                  const response = await fetchFromNode(...request)
                  if (!response.url.includes('/v1/nodes')) return response
                  const body = await response.json()
                  body.members.forEach(it => it.status?.troubles.push({ kind: 'TOKEN_EXPIRES', message: 'a token ends soon' }))
                  return Response.json(body)
                }
                """);

        awaitText("n1, n2 and n3 need attention.");
        assertThat(text()).containsOnlyOnce("a token ends soon").contains("n1, n2 and n3: a token ends soon");
    }

    @Test
    void a_preferred_follower_shows_its_priority_and_its_next_attempt() {
        open("n1", "#/nodes", "Limits");

        browser.executeScript("""
                const fetchFromNode = fetch
                window.fetch = async (...request) => {
                  const response = await fetchFromNode(...request)
                  if (!response.url.includes('/v1/nodes')) return response
                  const body = await response.json()
                  Object.assign(body.members[0].status ?? {}, { priority: 3, leadershipAttemptMs: '44200', leadershipObstacle: 'it is not ready' })
                  return Response.json(body)
                }
                """);

        awaitText("priority 3, asks for the leadership in 45");
        assertThat(text()).contains("; it is not ready");
    }

    @Test
    void the_start_page_shows_whole_holders() {
        open("n1", "#/", "Held longest");
        await().atMost(PATIENCE)
                .until(() -> !browser.findElements(By.className("who")).isEmpty());

        assertThat(browser.executeScript("""
                        const holder = document.querySelector('.who')
                        holder.textContent = 'Redis client 1234 10.200.100.123:54321'
                        return holder.scrollWidth <= holder.clientWidth
                        """)).isEqualTo(true);
    }

    @Test
    void the_time_of_a_grant_does_not_depend_on_how_much_lease_time_has_passed() {
        open("n1", lockPage("search/index"), "Held by worker-12 since");
        String since = text().replaceFirst("(?s).*( since \\S+ \\S+ \\().*", "$1");

        // As after a stop of the cluster: the clock has advanced, and lease time has not.
        browser.executeScript("const now = Date.now; Date.now = () => now() + 5 * 3600_000");

        awaitText("(5 h ");
        assertThat(text()).contains(since + "5 h ");
    }

    @Test
    void a_search_finds_holders_and_parts_of_names_and_never_calls_an_unknown_name_free() throws Exception {
        open("n1", "#/", "The cluster is healthy.");
        type("/", "visa", Keys.ENTER);
        awaitText("These locks have the text in their name or holder.");
        assertThat(text())
                .contains("No lock begins with “visa”.", "payments/visa")
                .doesNotContain("Free.");

        open("n1", "#/locks?contains=billing-1", "services/billing");
        open("n1", "#/locks?by=PREFIX&prefix=orders/", "orders/4712");
        assertThat(text()).doesNotContain("payments/");
    }

    @Test
    void a_follower_shows_the_commit_time_of_the_leader() {
        open(cluster.followers().getFirst().id(), "#/", "The cluster is healthy.");

        await().atMost(PATIENCE).untilAsserted(() -> {
            client.release(acquire("commits", "writer", "", Duration.ofMinutes(1)));
            assertThat(text()).containsPattern("Commit time, mean\\s+\\d");
        });
        assertThat(text()).contains("Version", "Certificate expires", "no TLS");
    }

    @Test
    @Order(Integer.MAX_VALUE - 1) // a cluster with principals refuses the status requests of RealCluster
    void a_limited_principal_sees_its_locks_and_why_it_sees_no_others_also_on_a_phone() throws Exception {
        AccessAdmin access = client.admin().access();
        access.setPermissions("ops", List.of(PermissionInfo.parse("admin")));
        access.setPermissions(
                "shop",
                Stream.of("acquire=orders/", "watch=orders/", "read=reports/")
                        .map(PermissionInfo::parse)
                        .toList());
        try {
            useToken(access.addToken("ops"));
            look("admin-overview", "#/", "reports/daily");
            look("admin-principals", "#/principals", "acquire for orders/");
            look("admin-nodes", "#/nodes", "Remove…");
            look("admin-lock", lockPage("reports/daily"), "Revoke…");
            assertThat(isUncovered(".action button"))
                    .as("Revoke is on the screen")
                    .isTrue();
            look("admin-locks", "#/locks", "orders/4711");
            assertThat(isUncovered(".choice a:last-child"))
                    .as("the last order is on the screen")
                    .isTrue();

            useToken(access.addToken("shop"));
            look("limited-overview", "#/", "3 clients");
            awaitText("Not known. This ranking needs the permission read for all locks.");
            assertThat(text())
                    .contains("The principal shop can see only locks that begin with orders/ or reports/.")
                    .doesNotContain("No lock is held", "No lease has expired", "Grants per second");
            look("limited-locks", "#/locks", "reports/daily");
            assertThat(text()).contains("orders/4711").doesNotContain("payments/");
            look("limited-events", "#/events", "orders/4712");
            look("limited-lock", lockPage("orders/4711"), "Held by");
            assertThat(text()).doesNotContain("Revoke");
            open("n1", lockPage("payments/visa"), "does not have the permission");
            assertThat(text()).doesNotContain("Free");
            open("n1", "#/nodes", "The limits need the permission read for all locks.");
            assertThat(text()).doesNotContain("Remove");
        } finally {
            browser.executeCdpCommand("Emulation.clearDeviceMetricsOverride", Map.of());
            useToken("");
        }
    }

    private static void useToken(String token) {
        browser.get(HTTP.get("n1") + "errors");
        browser.executeScript("sessionStorage.setItem('holdfast-access-token', arguments[0])", token);
    }

    /** Opens a view, and takes screenshots in a wide window and then in that of a phone. */
    private static void look(String name, String view, String text) throws IOException {
        open("n1", view, text);
        for (int width : List.of(1280, 390)) {
            browser.executeCdpCommand(
                    "Emulation.setDeviceMetricsOverride",
                    Map.of("width", width, "height", 800, "deviceScaleFactor", 1, "mobile", false));
            screenshot(name + "-" + width);
            assertThat(browser.executeScript("return document.documentElement.scrollWidth <= innerWidth"))
                    .as("%s fits into %d px", name, width)
                    .isEqualTo(true);
        }
    }

    private static boolean isUncovered(String selector) {
        return Objects.equals(true, browser.executeScript("""
                const element = document.querySelector(arguments[0])
                const { right, bottom } = element.getBoundingClientRect()
                return document.elementFromPoint(right - 4, bottom - 4) === element
                """, selector));
    }

    @Test
    void a_view_and_the_text_in_its_field_stay_while_the_node_answers_slowly() {
        open("n1", "#/clients", "gRPC: ");
        WebElement field = browser.findElement(By.name("contains"));
        field.sendKeys("half a wor");

        browser.executeScript("""
                const real = window.fetch
                window.isSlow = true
                window.fetch = (path, options) => window.isSlow && path.startsWith('/v1/clients')
                  ? new Promise((_, reject) => options.signal.addEventListener('abort', () => reject(options.signal.reason)))
                  : real(path, options)
                """);
        await().atMost(PATIENCE)
                .until(() -> !browser.findElements(By.cssSelector("main .note")).isEmpty());
        assertThat(text()).contains("The node answers slowly", "gRPC: ");
        browser.executeScript("window.isSlow = false");
        await().atMost(PATIENCE).until(() -> !text().contains("The node answers slowly"));

        assertThat(field.getDomProperty("value")).isEqualTo("half a wor");
        assertThat(browser.switchTo().activeElement()).isEqualTo(field);
    }

    @Test
    void a_change_is_visible_within_a_second() throws Exception {
        open("n3", lockPage("changes"), "Free.");
        List<Long> millis = new ArrayList<>();
        for (int i = 0; i < 5; i++) {
            String owner = "owner-" + i;
            Grant grant = acquire("changes", owner, "", Duration.ofMinutes(5));
            long start = System.nanoTime();
            awaitText("Held by " + owner);
            millis.add(Duration.ofNanos(System.nanoTime() - start).toMillis());
            client.release(grant);
            awaitText("Free.");
        }
        System.out.println("a change was visible after " + millis + " ms");
        assertThat(millis.stream().sorted().toList().get(2)).isLessThan(1_000);
    }

    @Test
    void the_page_reports_the_loss_of_its_node_and_shows_the_new_leader() throws Exception {
        NodeProcess leader = cluster.leader();
        open(leader.id(), lockPage("payments/visa"), "Held by worker-13");
        leader.kill();
        awaitText("The node that serves this page has not answered since");
        assertThat(text()).contains("Held by worker-13");

        String other = cluster.followers().stream()
                .map(NodeProcess::id)
                .filter(id -> !id.equals(leader.id()))
                .findFirst()
                .orElseThrow();
        String page = browser.getWindowHandle();
        browser.switchTo().newWindow(WindowType.TAB);
        open(other, "#/", "The cluster works, but " + leader.id() + " does not answer.");
        assertThat(text()).contains("Start " + leader.id() + ". The cluster stops if one more node fails.");
        screenshot("node-lost");
        browser.close();
        browser.switchTo().window(page);

        cluster.heal();
        awaitText("Connected again");
        awaitText("is the new leader, after " + leader.id());
    }

    @Test
    @Order(Integer.MAX_VALUE) // the many events displace those of the other tests from the history
    void a_long_list_scrolls_smoothly_and_keeps_few_rows_in_the_page() throws Exception {
        long start = System.nanoTime();
        for (int first = 0; first < MANY; first += LOCKS_PER_REQUEST) {
            String[] names = IntStream.range(first, Math.min(MANY, first + LOCKS_PER_REQUEST))
                    .mapToObj(i -> String.format("tickets/%07d", i))
                    .toArray(String[]::new);
            assertThat(client.acquireAll(LockSetRequest.of(names).withTtl(Duration.ofMinutes(30))))
                    .isInstanceOf(LockSetAcquisition.Granted.class);
        }
        System.out.println(MANY + " locks created in "
                + Duration.ofNanos(System.nanoTime() - start).toMillis() + " ms");
        open("n1", "#/locks?prefix=tickets/", "tickets/0000000");

        String last = String.format("tickets/%07d", MANY - 1);
        List<?> frames = list(browser.executeAsyncScript(SCROLL_TO, last));

        List<Double> millis =
                frames.stream().map(it -> ((Number) it).doubleValue()).sorted().toList();
        System.out.printf(
                "scrolled through %d locks in %d frames: median %.0f ms, p99 %.0f ms%n",
                MANY, millis.size(), millis.get(millis.size() / 2), millis.get(millis.size() * 99 / 100));
        assertThat(text()).contains(last);
        assertThat(browser.findElements(By.cssSelector("tbody tr"))).hasSizeLessThan(150);
        if (Boolean.getBoolean("holdfast.nightly")) { // depends on the speed of the machine
            assertThat(millis.get(millis.size() / 2)).isLessThan(250);
        }
    }

    @Test
    void names_are_shown_as_plain_text() throws Exception {
        String html = "odd/<img src=x onerror=document.title='attacked'><b>bold</b>";
        String rightToLeft = "odd/\u05de\u05e0\u05e2\u05d5\u05dc/\u0645\u0641\u062a\u0627\u062d";
        String reversing = "odd/\u202egnp.exe"; // shows the rest of the line in reverse
        String longest = "odd/" + "0123456789".repeat(51).substring(2);
        for (String name : List.of(html, rightToLeft, reversing, longest, "odd/space ")) {
            assertThat(name.getBytes(UTF_8)).hasSizeLessThanOrEqualTo(512);
            acquire(name, "odd<i>owner</i>", "<u>label</u>", Duration.ofHours(1));
        }

        open("n1", "#/locks?prefix=odd/", html);

        assertThat(text())
                .contains(rightToLeft, "odd/\\u202egnp.exe", "odd/space\\u0020", "odd<i>owner</i>", "<u>label</u>");
        assertThat(browser.findElements(By.cssSelector("tr[data-key^=lock]")))
                .hasSize(5)
                .allSatisfy(row -> assertThat(row.getSize().getHeight()).isBetween(31, 33));
        screenshot("odd-names");
        links(longest).getFirst().click();
        awaitText("Held by odd<i>owner</i>");
        assertThat(browser.findElement(By.tagName("h1")).getText().replaceAll("\\s", ""))
                .isEqualTo(longest);
        browser.manage().window().setSize(new Dimension(420, 900));
        assertThat(browser.executeScript("return document.documentElement.scrollWidth <= innerWidth"))
                .isEqualTo(true);
        screenshot("odd-name-narrow");
        browser.manage().window().setSize(WINDOW);
        assertThat(browser.findElements(By.cssSelector("main img, main i, main u")))
                .isEmpty();
        assertThat(browser.getTitle()).endsWith("Holdfast");
    }

    @Test
    void a_lock_is_found_and_revoked_with_the_keyboard_alone() throws Exception {
        acquire("keys/a", "sleeper", "", Duration.ofHours(1));
        open("n1", "#/", "The cluster is healthy.");

        type("/", "keys/a", Keys.ENTER);
        awaitText("Held by sleeper");
        tabTo("Revoke…");
        type(Keys.ENTER);
        awaitFocus("INPUT");
        assertThat(browser.findElement(By.name("grace")).getDomProperty("value"))
                .as("the TTL")
                .isEqualTo("3600");
        type("it blocks the night run", Keys.TAB, "op", Keys.TAB, Keys.chord(Keys.CONTROL, "a"), "0");
        screenshot("revoke");
        assertThat(violations()).isEmpty();
        type(Keys.ENTER);

        awaitText("The lock was taken from sleeper.");
        awaitText("sleeper held it until");
        assertThat(text()).contains("revoked by op: it blocks the night run");
        assertThat(client.get("keys/a", false)).isEmpty();
    }

    private static void type(CharSequence... keys) {
        for (CharSequence key : keys) {
            browser.switchTo().activeElement().sendKeys(key);
        }
    }

    private static void tabTo(String button) {
        for (int i = 0; i < 50; i++) {
            if (browser.switchTo().activeElement().getText().equals(button)) {
                return;
            }
            type(Keys.TAB);
        }
        throw new AssertionError("Tab does not reach " + button);
    }

    private static void awaitFocus(String tag) {
        await().atMost(PATIENCE)
                .until(() -> browser.switchTo().activeElement().getTagName().equalsIgnoreCase(tag));
    }

    /** Opens a view in a new page, and waits for a text. */
    private static void open(String node, String view, String text) {
        browser.get("about:blank");
        browser.get(HTTP.get(node) + view);
        awaitText(text);
    }

    private static void awaitText(String text) {
        await("the page shows: " + text)
                .atMost(PATIENCE)
                .pollInterval(Duration.ofMillis(20))
                .ignoreExceptions() // the page can replace its elements meanwhile
                .until(() -> text().contains(text));
    }

    private static String text() {
        return Objects.toString(browser.executeScript("return document.body.innerText"));
    }

    private static List<WebElement> links(String lock) {
        return browser.findElements(By.cssSelector("a.name")).stream()
                .filter(it -> lock.equals(it.getDomAttribute("title")))
                .toList();
    }

    private static String lockPage(String name) {
        return "#/lock?name=" + URLEncoder.encode(name, UTF_8);
    }

    private static List<?> violations() throws IOException {
        String axe = "META-INF/resources/webjars/axe-core/4.6.3/axe.min.js";
        try (InputStream in =
                Objects.requireNonNull(ConsoleIT.class.getClassLoader().getResourceAsStream(axe), axe)) {
            browser.executeScript(new String(in.readAllBytes(), UTF_8));
        }
        return list(browser.executeAsyncScript(FIND_VIOLATIONS));
    }

    private static List<?> list(@Nullable Object result) {
        return (List<?>) Objects.requireNonNull(result);
    }

    private static void screenshot(String name) throws IOException {
        Files.write(SCREENSHOTS.resolve(name + ".png"), browser.getScreenshotAs(OutputType.BYTES));
    }

    private static LockRequest request(String name, String owner, String label, Duration ttl) {
        return LockRequest.of(name)
                .withOwner(new Owner.OneShot(owner))
                .withLabel(label)
                .withTtl(ttl);
    }

    private static Grant acquire(String name, String owner, String label, Duration ttl) throws InterruptedException {
        return granted(request(name, owner, label, ttl));
    }

    private static Grant granted(LockRequest request) throws InterruptedException {
        return ((Acquisition.Granted) client.acquire(request)).grant();
    }

    private static String freeAddress() throws IOException {
        try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            return "127.0.0.1:" + socket.getLocalPort();
        }
    }
}
