package io.holdfast.cli.setup;

import static io.holdfast.cli.setup.TestHosts.DENIED;
import static io.holdfast.cli.setup.TestHosts.eventually;
import static io.holdfast.cli.setup.TestHosts.succeeds;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.client.HeldLock;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.LockRequest;
import io.holdfast.server.access.AccessTokens;
import io.holdfast.statemachine.disk.Folders;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;

/**
 * A year with a cluster of three hosts, in which a holder keeps its lock until the restore at its end. It needs the
 * commands {@code init}, {@code setup}, {@code auth create|recover|revoke|resume}, {@code backup} and {@code restore}.
 */
final class Year {
    private final TestHosts hosts;
    private final Path app;

    private Year(TestHosts hosts) throws Exception {
        this.hosts = hosts;
        this.app = hosts.token(hosts.folder.resolve("app"), "auth", "create", "app", "--allow", "acquire=year/");
    }

    static void liveThrough(TestHosts hosts) throws Exception {
        Year year = new Year(hosts);
        try (HoldfastClient client = hosts.client(year.app);
                HeldLock held = Objects.requireNonNull(
                        client.tryLock(LockRequest.of("year/job").withTtl(Duration.ofMinutes(1))))) {
            year.replaceDeadHost();
            year.growWhileOneIsDown();
            year.replaceTokenOfOperator();
            year.changeAuthority();
            assertThat(held.isHeld()).isTrue();
            assertThat(succeeds(hosts.as(year.app, "check", "year/job", "" + held.token()))
                            .out())
                    .contains("CURRENT");
        }
        year.loseMajorityAndRestore();
    }

    private void replaceDeadHost() throws Exception {
        assertThat(hosts.takesForMember(1, hosts.home(3), 3)).isTrue();
        hosts.stop(3);

        String advice =
                hosts.init("--remove", hosts.name(3), "--add", hosts.name(4)).out();
        assertThat(advice).contains("ssh " + hosts.name(4)).doesNotContain("ssh " + hosts.name(1));
        hosts.init("--remove", hosts.name(3), "--add", hosts.name(4));
        hosts.setUpAndStart(4);

        hosts.awaitMembers("n1", "n2", "n4");
        assertThat(hosts.setup(4).out()).contains("n4 serves");
        eventually(() -> assertThat(hosts.takesForMember(1, hosts.home(3), 3)).isFalse());
    }

    /** The name of the dead host returns. The second host is down meanwhile, and gets no new file. */
    private void growWhileOneIsDown() throws Exception {
        Path oldDisk = Files.move(hosts.home(3), hosts.folder.resolve("old-disk"));
        hosts.stop(2);
        hosts.init("--add", hosts.name(3), hosts.name(5));
        hosts.setUpAndStart(3);
        hosts.setUpAndStart(5);
        eventually(() -> succeeds(hosts.as(hosts.ops, "cluster", "transfer-leader", "n6")));
        hosts.start(2);

        hosts.awaitMembers("n1", "n2", "n4", "n5", "n6");
        assertThat(hosts.takesForMember(2, hosts.home(3), 3)).isTrue();
        assertThat(hosts.takesForMember(2, oldDisk, 3)).isFalse();

        hosts.init("--remove", hosts.name(3), hosts.name(5));
        assertThat(hosts.awaitEnd(3)).contains("removed");
        assertThat(hosts.awaitEnd(5)).contains("removed");
    }

    private void replaceTokenOfOperator() throws Exception {
        Path earlier = hosts.token(hosts.folder.resolve("earlier"), "auth", "recover", "operator");
        hosts.token(hosts.ops, "auth", "recover", "operator");

        assertThat(hosts.as(earlier, "auth", "list").code()).isEqualTo(DENIED);
        assertThat(succeeds(hosts.as(hosts.ops, "auth", "whoami")).out()).startsWith("operator: admin");
    }

    private void changeAuthority() throws Exception {
        String before = Files.readString(hosts.authority());
        assertThat(hosts.init("--new-authority").out()).contains("Step 1 of 3");
        for (int step = 2; step <= 3; step++) {
            assertThat(hosts.tryInit("--new-authority").err()).contains("do not serve with the files of step");
            hosts.running().forEach(it -> hosts.setup(it, "--no-start"));
            String title = "Step " + step + " of 3";
            eventually(() -> assertThat(hosts.tryInit("--new-authority").out()).contains(title));
        }
        hosts.running().forEach(it -> hosts.setup(it, "--no-start"));

        assertThat(hosts.authority()).content().doesNotContain(before.strip());
        hosts.awaitMembers("n1", "n2", "n4");
    }

    private void loseMajorityAndRestore() throws Exception {
        String backup = hosts.folder.resolve("locks.zip").toString();
        Path leaked = hosts.token(hosts.folder.resolve("leaked"), "auth", "token", "app");
        succeeds(hosts.as(hosts.ops, "backup", backup));
        String id = AccessTokens.hash(Files.readString(leaked).strip()).substring(0, 12);
        succeeds(hosts.as(hosts.ops, "auth", "revoke", "app", id));
        eventually(() -> succeeds(hosts.as(hosts.ops, "cluster", "transfer-leader", "n1")));
        succeeds(hosts.as(app, "acquire", "year/late", "--ttl", "1h"));
        assertThat(hosts.restore(1, backup, "--replace", "--force-new-epoch").err())
                .contains("a majority of the cluster runs");
        hosts.stop(1);
        eventually(() -> succeeds(hosts.as(app, "acquire", "year/lost", "--owner", "lost", "--ttl", "1h")));
        hosts.close();
        Folders.delete(hosts.home(2).resolve("data"));

        assertThat(succeeds(hosts.restore(1, backup, "--replace", "--force-new-epoch"))
                        .out())
                .contains("all principals are suspended", "adds n2, n4");
        hosts.start(1);
        hosts.start(2);
        assertThat(hosts.as(app, "get", "year/late").err()).contains("suspended", "auth resume");
        assertThat(succeeds(hosts.as(hosts.ops, "auth", "resume")).out()).contains("app", "operator");

        hosts.start(4);
        assertThat(hosts.awaitEnd(4)).contains("holdfast restore --join");
        eventually(() -> assertThat(hosts.restore(4, backup, "--replace", "--force-new-epoch")
                        .err())
                .contains("nothing was changed", "stop all nodes", "year/lost"));
        assertThat(hosts.restore(4, "--replace", "--force-new-epoch").err()).contains("nothing was changed", "--join");
        assertThat(hosts.restore(4, "--join").err()).contains("nothing was changed", "year/lost", "--discard-newer");
        assertThat(succeeds(hosts.restore(4, "--join", "--discard-newer")).err())
                .contains("given up", "year/lost");
        hosts.start(4);
        hosts.awaitMembers("n1", "n2", "n4");
        assertThat(succeeds(hosts.restore(4, backup, "--replace", "--force-new-epoch"))
                        .out())
                .contains("nothing is restored on this host");

        assertThat(hosts.as(leaked, "get", "year/late").code()).isEqualTo(DENIED);
        assertThat(hosts.as(app, "acquire", "year/late").code()).isOne();
        succeeds(hosts.as(app, "acquire", "year/next"));
    }
}
