package io.holdfast.acceptance.console;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.holdfast.cli.CommandInThisJvm;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.JobInfo;
import io.holdfast.client.LockRequest;
import io.holdfast.client.LockSetAcquisition;
import io.holdfast.client.LockSetRequest;
import io.holdfast.client.PermissionInfo;
import io.holdfast.jepsen.process.ClassArchive;
import io.holdfast.jepsen.process.NodeProcess;
import io.holdfast.jepsen.process.RealCluster;
import io.holdfast.support.Checkout;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.URLConnection;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.By;
import org.openqa.selenium.Dimension;
import org.openqa.selenium.OutputType;
import org.openqa.selenium.chrome.ChromeDriver;

/** Six jobs run at night. After other traffic and faults, the command, the metrics and the console tell their ends. */
@Tag("faults")
@Timeout(400)
final class JobsIT {
    private static final Path LAUNCHER = Checkout.file("holdfast");
    private static final Duration PATIENCE = Duration.ofSeconds(90);
    private static final int OTHER_LOCKS = 100_000;
    private static final int LOCKS_PER_REQUEST = 125;

    /** The rows of the list, with the worst first. */
    private static final List<String> ROWS = List.of(
            "night/failing\\s+failed\\s.*exit code 7\\s+web-2@",
            "night/killed\\s+failed\\s.*vanished host\\s+web-2@",
            "night/revoked\\s+failed\\s.*lost lock\\s+web-1@",
            "night/slow\\s+failed\\s.*time limit\\s+web-1@",
            "night/never\\s+overdue\\s.*never",
            "day/good\\s+ok\\s.*success\\s+web-1@");

    @TempDir
    private Path folder;

    private final List<Process> started = new ArrayList<>();
    private String endpoints = "";

    @AfterEach
    void killJobs() {
        started.forEach(JobsIT::kill);
    }

    @Test
    void each_job_has_the_right_answer_in_the_morning() throws Exception {
        try (RealCluster cluster =
                RealCluster.start(folder.resolve("cluster"), 3, ClassArchive.quickJava(), RealCluster.WITH_HTTP_PORT)) {
            endpoints = cluster.endpoints();
            try (HoldfastClient client = connect()) {
                runJobs(client);
                takeOtherLocks(client);
            }
            assertRows(holdfast(0, "jobs"));
            assertThat(holdfast(1, "history", "night/failing")).contains("jobs night/failing");

            cluster.leader().kill();
            cluster.heal();
            assertRows(holdfast(0, "jobs"));

            Path backup = folder.resolve("locks.zip");
            holdfast(0, "backup", backup.toString());
            cluster.nodes().forEach(NodeProcess::kill);
            cluster.nodes().forEach(NodeProcess::wipe);
            cluster.nodes().getFirst().restore(backup);
            cluster.heal();

            checkCommand();
            String follower = "http://" + cluster.followers().getFirst().httpAddress();
            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(get(follower + "/metrics"))
                            .contains("holdfast_jobs 6.0", "holdfast_jobs_failed 4.0", "holdfast_jobs_overdue 1.0")
                            .contains(
                                    "holdfast_job_failed{name=\"night/slow\"} 1.0",
                                    "holdfast_job_overdue{name=\"night/never\"} 1.0"));
            checkConsole(follower);
            checkPermissions(cluster.followers().getFirst());
        }
    }

    private void runJobs(HoldfastClient client) throws Exception {
        holdfast(0, "jobs", "night/never", "--expect-every", "1s");
        Process good = run("web-1", "day/good --expect-every 1d --once-per 31d -q true");
        Process failing = run("web-2", "night/failing --value v1 sh -c 'exit 7'");
        Process slow = run("web-1", "night/slow --max-time 1s sleep 1000");
        assertThat(List.of(good.waitFor(), failing.waitFor(), slow.waitFor())).containsExactly(0, 7, 124);
        assertThat(holdfast(0, "history", "night/failing")).contains("run failed with exit code 7");

        Process killed = run("web-2", "night/killed --ttl 9s sh -c 'echo started; exec sleep 1000'");
        Process revoked = run("web-1", "night/revoked --ttl 9s sh -c 'echo $HOLDFAST_TOKEN; exec sleep 1000'");
        assertThat(killed.inputReader().readLine()).isEqualTo("started");
        long token = Long.parseLong(revoked.inputReader().readLine());
        assertThat(holdfast(0, "jobs", "night/revoked")).containsPattern("running\\s+web-1@\\S+\\s+" + token);
        assertThat(run("web-2", "night/revoked true").waitFor()).isEqualTo(1);
        kill(killed);
        var unused = client.holds().revoke("night/revoked", token, Duration.ZERO, "it hangs", "");
        assertThat(run("web-2", "day/good --once-per 31d -q false").waitFor()).isEqualTo(79);
        assertThat(revoked.waitFor()).isEqualTo(4);
        await().atMost(PATIENCE)
                .until(() -> client.jobs().get("night/killed").orElseThrow().state() == JobInfo.State.FAILED);
    }

    private static void takeOtherLocks(HoldfastClient client) {
        IntStream.range(0, OTHER_LOCKS / LOCKS_PER_REQUEST).parallel().forEach(set -> {
            List<String> names = IntStream.range(0, LOCKS_PER_REQUEST)
                    .mapToObj(i -> "web/" + set + "/" + i)
                    .toList();
            LockSetRequest request = LockSetRequest.of(names.toArray(String[]::new));
            try {
                assertThat(client.acquireAll(request)).isInstanceOf(LockSetAcquisition.Granted.class);
                client.releaseAll(names, request.owner(), OptionalLong.empty());
            } catch (InterruptedException e) {
                throw new IllegalStateException(e);
            }
        });
    }

    private void checkCommand() {
        assertRows(holdfast(0, "jobs"));
        assertThat(holdfast(0, "jobs", "day/good")).contains("every 24h", "1 skipped, 0 without the lock");
        assertThat(holdfast(0, "jobs", "night/revoked")).contains("0 skipped, 1 without the lock");
        assertThat(holdfast(0, "jobs", "night/failing", "-o", "json"))
                .contains("\"state\":\"FAILED\"", "\"result\":\"EXIT_CODE\",\"exitCode\":7");
        assertThat(holdfast(1, "doctor"))
                .contains("night/failing has failed on web-2@", "night/never is overdue")
                .doesNotContain("day/good");
        assertThat(holdfast(1, "jobs", "unknown")).contains("no job unknown is recorded");
        assertThat(holdfast(2, "jobs", "a", "--expect-every", "10ms")).contains("'10ms' must be 1s to 400d");
    }

    private void checkConsole(String address) throws IOException, InterruptedException {
        ChromeDriver browser = Browser.start(folder.resolve("browser"));
        try {
            browser.manage().window().setSize(new Dimension(1280, 600));
            browser.get(address + "/#/jobs");
            awaitText(browser, "Needs attention");
            awaitText(browser, "day/good");
            assertRows(String.join(
                    "\n",
                    browser.findElements(By.cssSelector("tr")).stream()
                            .map(row -> row.getText().replace('\n', ' '))
                            .toList()));
            assertThat(browser.findElements(By.cssSelector(".strip rect.bad"))).hasSize(4);
            assertThat(browser.findElements(By.cssSelector(".strip rect.good"))).hasSize(1);
            Files.write(
                    Files.createDirectories(Path.of("target", "console")).resolve("jobs.png"),
                    browser.getScreenshotAs(OutputType.BYTES));

            browser.findElement(By.linkText("night/never")).click();
            awaitText(browser, "It has never succeeded. It must succeed every 1.0 s. It is overdue since");
            browser.findElement(By.xpath("//button[.='Forget…']")).click();
            browser.findElement(By.xpath("//button[.='Forget the job']")).click();
            awaitText(browser, "night/never is forgotten.");
            holdfast(1, "jobs", "night/never");

            checkLinksToJobs(browser, address);
            checkLongList(browser, address);
        } finally {
            browser.quit();
        }
    }

    private static void checkLinksToJobs(ChromeDriver browser, String address) {
        browser.get(address + "/#/");
        awaitText(browser, "night/failing (failed: exit code 7)");
        browser.findElement(By.name("lock")).sendKeys("slow");
        awaitText(browser, "Jobs with this text: night/slow (failed: time limit)");
        browser.get(address + "/#/lock?name=night/slow");
        awaitText(browser, "Jobs with this lock: night/slow");
        browser.findElement(By.linkText("night/slow")).click();
        awaitText(browser, "Duration of each run");
    }

    private void checkLongList(ChromeDriver browser, String address) throws InterruptedException {
        try (HoldfastClient client = connect()) {
            for (int i = 100; i < 220; i++) {
                client.jobs().expect("import/" + i, Duration.ofDays(1));
            }
            var unused = client.jobs()
                    .start("z-running", "web-1", Duration.ZERO)
                    .acquire(LockRequest.of("z-running").withTtl(Duration.ofHours(1)), _ -> {});
        }
        browser.get(address + "/#/jobs");
        awaitText(browser, "Show more");
        assertThat(browser.findElements(By.cssSelector("td .name")).get(4).getText())
                .isEqualTo("z-running");
        browser.findElement(By.cssSelector("button.more")).click();
        awaitText(browser, "day/good");
        browser.findElement(By.linkText("z-running")).click();
        awaitText(browser, "Its lock");
        browser.navigate().back();
        awaitText(browser, "day/good");
        browser.findElement(By.cssSelector("input.filter")).sendKeys("PORT/21");
        await().atMost(PATIENCE)
                .until(() -> browser.findElements(By.cssSelector("td .name")).size() == 10);
    }

    private void checkPermissions(NodeProcess follower) throws Exception {
        String token;
        try (HoldfastClient client = connect()) {
            client.admin().access().setPermissions("day", List.of(PermissionInfo.parse("acquire=day/")));
            token = client.admin().access().addToken("day");
        }
        String file = Files.writeString(folder.resolve("token"), token).toString();
        endpoints = follower.address().endpoint();

        assertThat(holdfast(0, "jobs", "--access-token-file", file))
                .contains("day/good")
                .doesNotContain("night/");
        holdfast(5, "jobs", "night/slow", "--ack", "--access-token-file", file);
        URLConnection metrics = URI.create("http://" + follower.httpAddress() + "/metrics")
                .toURL()
                .openConnection();
        metrics.setRequestProperty("Authorization", "Bearer " + token);
        try (InputStream page = metrics.getInputStream()) {
            assertThat(new String(page.readAllBytes(), UTF_8))
                    .contains("holdfast_job_failed{name=\"\"} 4.0")
                    .doesNotContain("night/");
        }
        try (HoldfastClient day = HoldfastClient.builder()
                .endpoints(List.of(endpoints))
                .accessToken(token)
                .allowUnencryptedToken(true)
                .timeout(PATIENCE)
                .build()) {
            assertThatThrownBy(() -> day.jobs()
                            .start("night/slow", "", Duration.ZERO)
                            .acquire(LockRequest.of("day/lock"), _ -> {}))
                    .isInstanceOf(HoldfastException.Denied.class);
        }
        holdfast(5, "jobs", "night/slow", "--access-token-file", file);
        holdfast(5, "jobs", "night/slow", "--forget", "--access-token-file", file);
        assertThat(holdfast(0, "jobs", "--prefix", "day/", "--forget", "--access-token-file", file))
                .isEqualTo("day/good forgotten\n");
    }

    private static void assertRows(String table) {
        assertThat(table.lines().skip(1).toList())
                .zipSatisfy(ROWS, (row, expected) -> assertThat(row).containsPattern(expected));
    }

    private static void awaitText(ChromeDriver browser, String text) {
        await().atMost(PATIENCE)
                .untilAsserted(
                        () -> assertThat(Objects.toString(browser.executeScript("return document.body.innerText")))
                                .contains(text));
    }

    private HoldfastClient connect() {
        return HoldfastClient.builder()
                .endpoints(List.of(endpoints.split(",", -1)))
                .timeout(PATIENCE)
                .build();
    }

    /** Starts a job. The name of its user stands for its host. */
    private Process run(String host, String words) throws IOException {
        ProcessBuilder line = new ProcessBuilder(
                        "sh", "-c", "exec \"$0\" run --timeout 1m " + words, LAUNCHER.toString())
                .redirectError(ProcessBuilder.Redirect.INHERIT);
        line.environment().put("HOLDFAST_BUILD", "never");
        line.environment().put("HOLDFAST_ENDPOINTS", endpoints);
        line.environment().put("HOLDFAST_COMMAND_OPTS", "-Duser.name=" + host);
        started.add(line.start());
        return started.getLast();
    }

    /** Ends all processes of a job at once, so that none of them reports the end of another one. */
    private static void kill(Process job) {
        List<String> line = new ArrayList<>(List.of("sh", "-c", "kill -STOP \"$@\"; kill -KILL \"$@\"", "sh"));
        if (job.isAlive()) {
            line.add(Long.toString(job.pid()));
            job.descendants().forEach(it -> line.add(Long.toString(it.pid())));
            try {
                new ProcessBuilder(line).start().onExit().join();
            } catch (IOException e) {
                throw new IllegalStateException(e);
            }
        }
    }

    /** {@return all output of a command, which must have this exit code} */
    private String holdfast(int code, String... words) {
        List<String> line = new ArrayList<>(List.of(words));
        line.addAll(List.of("--endpoints", endpoints, "--timeout", "1m"));
        CommandInThisJvm run = CommandInThisJvm.of(line);
        assertThat(run.code()).as("%s: %s", line, run.output()).isEqualTo(code);
        return run.output();
    }

    private static String get(String address) throws IOException {
        try (InputStream in = URI.create(address).toURL().openStream()) {
            return new String(in.readAllBytes(), UTF_8);
        }
    }
}
