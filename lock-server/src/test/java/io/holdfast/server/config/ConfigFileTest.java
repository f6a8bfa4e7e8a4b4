package io.holdfast.server.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.assertj.core.api.Assertions.tuple;

import io.holdfast.server.config.ConfigException.Problem;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ConfigFileTest {
    private static final String MINIMAL = """
        cluster: test
        node: n1
        data: data
        members:
          - id: n1
            client: 127.0.0.1:7401
            raft: 127.0.0.1:7411
          - id: n2
            client: 127.0.0.1:7402
            raft: 127.0.0.1:7412
        """;

    @TempDir
    Path folder;

    @Test
    void a_missing_key_has_its_default() throws Exception {
        ServerConfig config = load(MINIMAL);

        assertThat(config.cluster()).isEqualTo("test");
        assertThat(config.node()).isEqualTo("n1");
        assertThat(config.data()).isEqualTo(folder.resolve("data"));
        assertThat(config.members())
                .containsExactly(
                        new MemberConfig("n1", new HostPort("127.0.0.1", 7401), new HostPort("127.0.0.1", 7411)),
                        new MemberConfig("n2", new HostPort("127.0.0.1", 7402), new HostPort("127.0.0.1", 7412)));
        assertThat(config.get(ConfigKeys.BIND_CLIENT)).isEqualTo(new HostPort("127.0.0.1", 7401));
        assertThat(config.get(ConfigKeys.BIND_RAFT)).isEqualTo(new HostPort("127.0.0.1", 7411));
        assertThat(config.get(ConfigKeys.BIND_METRICS)).isEmpty();
        assertThat(config.get(ConfigKeys.TICK_MAX_STEP)).isEqualTo(Duration.ofSeconds(2));
        assertThat(config.get(ConfigKeys.MAX_ENTRY_BYTES)).isEqualTo(256 * 1024);
        assertThat(config.values()).hasSize(ConfigKeys.all(ProtocolPorts.ALL).size());
    }

    @Test
    void members_can_have_the_same_priority() throws Exception {
        String text = MINIMAL.replace("    raft:", "    priority: 7\n    raft:");

        assertThat(load(text).members()).extracting(MemberConfig::priority).containsExactly(7, 7);
        assertThatThrownBy(() -> load(text.replace("priority: 7", "priority: high")))
                .hasMessageContaining("members[0].priority is \"high\"; it must be 0 to 100");
    }

    @Test
    void an_alias_has_the_value_of_its_anchor() throws Exception {
        ServerConfig config = load(MINIMAL.replace("node: n1", "node: &me n1")
                        .replace("data: data", "data: *me")
                        .replace("id: n1", "id: *me")
                + "grpc: &few {max-connections: 5}\nhttp: *few\n");

        assertThat(config.self().id()).isEqualTo("n1");
        assertThat(config.data()).isEqualTo(folder.resolve("n1"));
        assertThat(config.get(ConfigKeys.HTTP_MAX_CONNECTIONS)).isEqualTo(5);
        assertThat(config.warnings()).isEmpty();
    }

    @Test
    void data_that_an_earlier_version_has_stored_under_the_name_of_an_alias_is_found() throws Exception {
        Files.createFile(Files.createDirectory(folder.resolve("me")).resolve("identity"));
        ServerConfig config = load(MINIMAL.replace("data: data", "data: *me").replace("node: n1", "node: &me n1"));

        assertThat(config.data()).isEqualTo(folder.resolve("me"));
        assertThat(config.warnings()).singleElement().asString().contains("the alias *me");
    }

    @ParameterizedTest
    @ValueSource(strings = {"me:secret@lock-1:7431", "https://me:a secret@lock-1", "lock-1?password=secret"})
    void the_password_of_an_address_is_not_repeated(String address) {
        assertThatThrownBy(() -> load(MINIMAL + "bind: {http: '" + address + "'}\n"))
                .hasMessageContainingAll("bind.http is", "lock-1")
                .hasMessageNotContaining("secret");
    }

    @Test
    void an_alias_without_an_anchor_is_refused() {
        assertThatThrownBy(() -> load(MINIMAL.replace("data: data", "data: *me")))
                .hasMessageContaining("holdfast.yaml:3: not YAML: found undefined alias me");
    }

    @Test
    void an_alias_that_contains_itself_is_refused() throws IOException {
        assertThat(messages(MINIMAL + "tick: &t {max-step: *t}\n"))
                .singleElement()
                .asString()
                .startsWith("tick.max-step is a group of keys");
    }

    @Test
    void a_change_of_a_text_keeps_its_comments_and_touches_only_its_own_key() {
        String text = "\ufeff# \uD83D\uDD12 key: old.key\n" + MINIMAL + "\n# ours\ntls: {'key': \"a b\" } # secret\n";
        MemberConfig only = new MemberConfig("n3", new HostPort("h", 1), new HostPort("h", 2));

        assertThat(ConfigText.withValue(text, "tls.key", "new.key")).isEqualTo(text.replace("\"a b\"", "new.key"));
        assertThat(ConfigText.withGroup(text, "tls", "ca", "ca.pem")).isEqualTo(text);
        assertThat(ConfigText.withMembers(text, List.of(only)))
                .isEqualTo(text.replaceFirst("(?s)- id: n1.*7412", "- { id: n3, client: 'h:1', raft: 'h:2' }"));
    }

    @Test
    void a_path_for_a_shell_names_the_same_folder_as_before_and_gets_a_warning() throws Exception {
        for (String path : List.of("~/hf", "${STATE_DIRECTORY}/data", "$HOME/data")) {
            ServerConfig config = load(MINIMAL.replace("data: data", "data: " + path));

            assertThat(config.data()).isEqualTo(folder.resolve(path));
            assertThat(config.warnings()).singleElement().asString().contains("data is " + path, "does not expand");
        }
        assertThatThrownBy(() -> load(MINIMAL + "access: {tokens: ~/tokens}\n"))
                .hasMessageContaining("does not expand");
    }

    @Test
    void every_type_of_value_is_read() throws Exception {
        ServerConfig config = load(MINIMAL + """
            bind: {client: "0.0.0.0:8401", raft: "[::1]:8411", metrics: "127.0.0.1:8431"}
            tick: {max-interval: 3s, max-step: 4s}
            snapshot: {log-bytes: 1GiB, changes: 1_000_000, interval: 1h, keep: 16}
            disk: {reserve: 1024GiB}
            access: {tokens: holdfast.yaml}
            """);

        assertThat(config.get(ConfigKeys.BIND_CLIENT)).isEqualTo(new HostPort("0.0.0.0", 8401));
        assertThat(config.get(ConfigKeys.BIND_RAFT)).isEqualTo(new HostPort("::1", 8411));
        assertThat(config.get(ConfigKeys.BIND_METRICS)).contains(new HostPort("127.0.0.1", 8431));
        assertThat(config.get(ConfigKeys.TICK_MAX_STEP)).isEqualTo(Duration.ofSeconds(4));
        assertThat(config.get(ConfigKeys.SNAPSHOT_LOG_BYTES)).isEqualTo(1L << 30);
        assertThat(config.get(ConfigKeys.SNAPSHOT_CHANGES)).isEqualTo(1_000_000);
        assertThat(config.get(ConfigKeys.SNAPSHOT_INTERVAL)).isEqualTo(Duration.ofHours(1));
        assertThat(config.get(ConfigKeys.DISK_RESERVE)).isEqualTo(1L << 40);
        assertThat(config.get(ConfigKeys.ACCESS_TOKENS)).contains(folder.resolve("holdfast.yaml"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "bind: {raft: '0.0.0.0:7411', http: '127.0.0.1:7431'}",
                "bind: {raft: '192.0.2.1:7411', redis: '127.0.0.1:7421'}",
                "bind: {raft: '0.0.0.0:7411'}",
                "bind: {raft: '0.0.0.0:7411'}\naccess: {open-to-everybody: client}",
                "bind: {raft: '0.0.0.0:7411'}\ntls: {raft: optional, certificate: F, key: F, ca: F}"
            })
    void a_raft_port_that_is_open_to_other_machines_is_refused_only_for_a_node(String keys) throws Exception {
        assertThat(problems(MINIMAL + keys.replace("F", "holdfast.yaml") + "\n"))
                .singleElement()
                .satisfies(problem -> assertThat(problem.message())
                        .startsWith("tls.raft is ")
                        .contains(
                                ":7411 can change the cluster",
                                "holdfast certs",
                                "add [raft] to access.open-to-everybody"));
        assertThat(ConfigFile.loadWithoutNode(folder.resolve("holdfast.yaml")).members())
                .hasSize(2);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "bind: {raft: 'localhost:7411'}",
                "bind: {raft: '0.0.0.0:7411'}\ntls: {raft: insecure}",
                "bind: {raft: '0.0.0.0:7411'}\ntls: {raft: required, certificate: F, key: F, ca: F}",
                "bind: {raft: '0.0.0.0:7411'}\naccess: {open-to-everybody: [raft]}"
            })
    void a_raft_port_is_accepted_if_it_is_protected_or_open_on_purpose(String keys) throws Exception {
        ServerConfig config = load(MINIMAL + keys.replace("F", "holdfast.yaml") + "\n");

        assertThat(config.get(ConfigKeys.BIND_RAFT).port()).isEqualTo(7411);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "bind: {client: '0.0.0.0:7401'}\ntls:\n  certificate:\n  key:",
                "bind: {client: '0.0.0.0:7401'}\ntls:\n  certificate: any\n  key: any\n  client-ca:",
                "bind: {client: '0.0.0.0:7401', http: '0.0.0.0:7431'}\naccess:\n  tokens:",
                "bind: {redis: '0.0.0.0:6379'}\nredis:\n  password-file:"
            })
    void a_blank_key_that_leaves_a_port_open_to_other_machines_is_refused(String keys) throws Exception {
        Files.writeString(folder.resolve("any"), "");

        assertThat(problems(MINIMAL + keys + "\n"))
                .singleElement()
                .satisfies(problem ->
                        assertThat(problem.message()).contains(" is blank, so it does not protect the port 0.0.0.0:"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "tls:\n  certificate:\n  key:\n  ca:\n  client-ca:\n  raft:\naccess:\n  tokens:",
                "bind: {client: '0.0.0.0:7401'}\ntls:\n  certificate: null\naccess:\n  tokens: ~\n  open-to-everybody: all",
                "bind: {client: '0.0.0.0:7401'}\ntls:\n  certificate: none\n  key:\n  client-ca:\nredis:\n  password-file:\naccess: {tokens: any}",
                "bind: {client: '0.0.0.0:7401'}\ntls:\n  certificate: any\n  key: any\n  ca:\naccess: {tokens: any}"
            })
    void a_blank_key_that_opens_nothing_has_its_default(String keys) throws Exception {
        Files.writeString(folder.resolve("any"), "");

        assertThat(load(MINIMAL + keys + "\n").get(ConfigKeys.TLS_CLIENT_CA)).isEmpty();
    }

    @Test
    void a_port_is_opened_by_its_name_and_a_refusal_names_both_ways_out() throws Exception {
        String ports = MINIMAL + "bind: {client: '0.0.0.0:7401', http: '[::]:7431', metrics: '192.0.2.1:7441'}\n";

        assertThat(problems(ports + "access: {open-to-everybody: [client]}\n"))
                .extracting(Problem::message)
                .satisfiesExactlyInAnyOrder(
                        it -> assertThat(it)
                                .contains("the port http ([::]:7431)", "set access.tokens", "add [http] to"),
                        it -> assertThat(it)
                                .contains("bind.metrics is 192.0.2.1:7441", "bind.http", "add [metrics] to"));
        assertThat(load(ports + "access:\n  open-to-everybody: client, http, metrics\n")
                        .get(ConfigKeys.OPEN_PORTS))
                .containsExactlyInAnyOrder("client", "http", "metrics");
    }

    @ParameterizedTest
    @ValueSource(strings = {"true", "false", "''", "[all, http]", "[grpc]", "[[http]]"})
    void only_ports_can_be_opened(String value) {
        assertThatThrownBy(() -> load(MINIMAL + "access: {open-to-everybody: " + value + "}\n"))
                .hasMessageContaining("it must be none, all, or a list of some of these ports: client, raft, metrics");
    }

    @ParameterizedTest
    @CsvSource({"749ms, 750", "750ms, 1500", "2s, 4000", "30s, 60000"})
    void the_longest_election_timeout_follows_a_long_shortest_one(String shortest, long millis) throws Exception {
        assertThat(load(MINIMAL + "raft: {election-timeout-min: " + shortest + "}\n")
                        .get(ConfigKeys.ELECTION_TIMEOUT_MAX))
                .isEqualTo(Duration.ofMillis(millis));
    }

    @Test
    void the_longest_step_of_lease_time_follows_the_interval() throws Exception {
        assertThat(load(MINIMAL + "tick: {max-interval: 4s}\n").get(ConfigKeys.TICK_MAX_STEP))
                .isEqualTo(Duration.ofSeconds(8));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "node: n1       | node: n9         | 2 | node is \"n9\"; it must be the id of a member: n1, n2",
                "node: n1       | node:            | 2 | node is missing; it must be the id of a member",
                "node: n1       | node: [n1]       | 2 | node is a list; it must be the id of a member",
                "node: n1       | node: a b        | 2 | node is \"a b\"; it must be the id of a member",
                "cluster: test  | cluster: {a: b}  | 1 | cluster is a group of keys; it must be 1 to 64 letters",
                "cluster: test  | clutser: test    | 1 | clutser is not a known key; did you mean cluster?",
                "cluster: test  | <<: {cluster: a} | 1 | << is not a known key; YAML 1.2 has no merge keys",
                "data: data     | data:            | 3 | data is missing; it must be a folder",
                "data: data     | data: \"a\\0b\"  | 3 | data is ",
                "data: data     | date: data       | 3 | date is not a known key; did you mean data?",
                "- id: n2       | - id: n1         | 8 | members[1].id is n1, and so is members[0].id",
                "- id: n2       | - name: n2       | 8 | members[1].name is not a known key",
                "- id: n2       | - idd: n2        | 8 | members[1].idd is not a known key; did you mean id?",
                "127.0.0.1:7412 | 127.0.0.1:7402   | 10 | members[1].raft is 127.0.0.1:7402, and so is"
                        + " members[1].client",
                "127.0.0.1:7412 | 127.0.0.1        | 10 | members[1].raft is \"127.0.0.1\"; it must be host:port",
                "127.0.0.1:7412 | 127.0.0.1:70000  | 10 | members[1].raft is \"127.0.0.1:70000\"; it must be host:port",
                "127.0.0.1:7412 | ::1:7412         | 10 | members[1].raft is \"::1:7412\"; it must be host:port",
                "127.0.0.1:7412 | :7412            | 10 | members[1].raft is \":7412\"; it must be host:port",
            })
    void a_wrong_value_is_refused_with_key_value_limit_and_line(String right, String wrong, int line, String message)
            throws IOException {
        assertThat(problems(MINIMAL.replace(right, wrong)))
                .anySatisfy(problem -> {
                    assertThat(problem.message()).startsWith(message);
                    assertThat(problem.line()).isEqualTo(line);
                    assertThat(problem.file()).isEqualTo(folder.resolve("holdfast.yaml"));
                })
                .hasSizeLessThanOrEqualTo(2);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "tick: {max-interval: 99ms}          | tick.max-interval is \"99ms\"; it must be 100ms to 10s",
                "tick: {max-interval: 11s}           | tick.max-interval is \"11s\"; it must be 100ms to 10s",
                "tick: {max-interval: -1s}           | tick.max-interval is \"-1s\"; it must be 100ms to 10s",
                "tick: {max-interval: 1}             | tick.max-interval is \"1\"; it must be 100ms to 10s",
                "tick: {max-interval: 9999999999999h} | tick.max-interval is \"9999999999999h\"; it must be",
                "tick: {max-step: 900ms}             | tick.max-step is \"900ms\"; it must be at least"
                        + " tick.max-interval, which is 1000ms",
                "tick: {max-step: 61s}               | tick.max-step is \"61s\"; it must be 100ms to 60s",
                "tick: 1s                            | tick is \"1s\"; it must be a group of keys",
                "tick: {max-intervall: 1s}           | tick.max-intervall is not a known key; did you mean"
                        + " tick.max-interval?",
                "max-interval: 1s                    | max-interval is not a known key; did you mean"
                        + " tick.max-interval?",
                "tick.max-interval: 1s               | tick.max-interval is not a known key; write max-interval,"
                        + " indented, under tick:",
                "raft: {election-timeout-min: 49ms}  | raft.election-timeout-min is \"49ms\"; it must be 50ms to 30s",
                "raft: {election-timeout-max: 61s}   | raft.election-timeout-max is \"61s\"; it must be 100ms to 60s",
                "raft: {election-timeout-max: 500ms} | raft.election-timeout-max is \"500ms\"; it must be more than"
                        + " raft.election-timeout-min, which is 500ms",
                "raft: {election-timeout-min: 800ms, election-timeout-max: 750ms} | raft.election-timeout-max is"
                        + " \"750ms\"; it must be more than raft.election-timeout-min, which is 800ms",
                "tls: {certificate: holdfast.yaml}   | tls.key is not set; it must be a PEM file, because"
                        + " tls.certificate and tls.key must be set together",
                "tls: {key: holdfast.yaml}           | tls.certificate is not set; it must be a PEM file, because"
                        + " tls.certificate and tls.key must be set together",
                "tls: {client-ca: holdfast.yaml}     | tls.certificate is not set; it must be a PEM file, because"
                        + " tls.ca and tls.client-ca need it",
                "tls: {principals: all-ports}        | tls.client-ca is not set; it must be a PEM file, because"
                        + " tls.principals is all-ports",
                "tls: {principals: all}              | tls.principals is \"all\"; it must be grpc-and-http or all-ports",
                "access: {member-certificates: admin} | tls.raft is not set; it must be required, because"
                        + " access.member-certificates is admin",
                "tls: {key: no.key}                  | tls.key is \"no.key\"; it must be a PEM file, or none; ",
                "access: {tokens: nowhere}           | access.tokens is \"nowhere\"; it must be a file, or none; ",
                "bind: {http: 'a:1', redis: 'a:1'}   | bind.http is \"a:1\"; it must be different from bind.redis",
                "bind: {metrics: 'a:1', http: 'a:1'} | bind.http is \"a:1\"; it must be different from bind.metrics",
                "bind: {redis: 'a:1', metrics: 'a:1'}| bind.redis is \"a:1\"; it must be different from bind.metrics",
                "failover: {grace: 61s}              | failover.grace is \"61s\"; it must be 0s to 60s",
                "proposer: {max-entry-commands: 0}   | proposer.max-entry-commands is \"0\"; it must be 1 to 16384",
                "proposer: {max-entry-bytes: 2MiB}   | proposer.max-entry-bytes is \"2MiB\"; it must be 4KiB to 1MiB",
                "proposer: {max-entry-bytes: 4096}   | proposer.max-entry-bytes is \"4096\"; it must be 4KiB to 1MiB",
                "proposer: {max-queued-commands: 63} | proposer.max-queued-commands is \"63\"; it must be 64 to"
                        + " 4194304",
                "snapshot: {log-bytes: 1023KiB}      | snapshot.log-bytes is \"1023KiB\"; it must be 1MiB to 1GiB",
                "snapshot: {log-bytes: 2GiB}         | snapshot.log-bytes is \"2GiB\"; it must be 1MiB to 1GiB",
                "snapshot: {changes: 999}            | snapshot.changes is \"999\"; it must be 1000 to 1000000",
                "snapshot: {changes: 1000001}        | snapshot.changes is \"1000001\"; it must be 1000 to 1000000",
                "snapshot: {keep: 1}                 | snapshot.keep is \"1\"; it must be 2 to 16",
                "snapshot: {keep: 17}                | snapshot.keep is \"17\"; it must be 2 to 16",
                "disk: {reserve: -1B}                | disk.reserve is \"-1B\"; it must be 0B to 1024GiB",
                "disk: {reserve: 1025GiB}            | disk.reserve is \"1025GiB\"; it must be 0B to 1024GiB",
                "disk: {reserve: 9999999999GiB}      | disk.reserve is \"9999999999GiB\"; it must be 0B to 1024GiB",
                "grpc: {max-request-bytes: 3MiB}     | grpc.max-request-bytes is \"3MiB\"; it must be 16KiB to 2MiB",
                "grpc: {max-connections: lots}       | grpc.max-connections is \"lots\"; it must be 1 to 1000000",
                "grpc: {max-calls-per-connection: 0} | grpc.max-calls-per-connection is \"0\"; it must be 1 to 1000000",
                "requests: {leader-wait: 31s}        | requests.leader-wait is \"31s\"; it must be 0s to 30s",
                "reads: {max-page-size: 0}           | reads.max-page-size is \"0\"; it must be 1 to 10000",
                "reads: {max-waiters: 0}             | reads.max-waiters is \"0\"; it must be 1 to 100000",
                "bind: {client: here}                | bind.client is \"here\"; it must be host:port",
                "bind: {raft: '127.0.0.1:7401'}      | bind.raft is \"127.0.0.1:7401\"; it must be different"
                        + " from bind.client",
                "nonsense: 1                         | nonsense is not a known key; config/holdfast.yaml shows all"
                        + " keys",
            })
    void a_value_out_of_range_is_refused_with_its_limit(String line, String message) throws IOException {
        assertThat(problems(MINIMAL + line + "\n"))
                .singleElement()
                .satisfies(problem -> assertThat(problem.message()).startsWith(message));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "snapshot: {interval: 10}      | it must be 0s to 1h. The unit is missing: write 10s",
                "snapshot: {log-bytes: 32MB}   | it must be 1MiB to 1GiB. Write 32MiB: sizes are multiples of 1024",
                "snapshot: {log-bytes: 32m}    | it must be 1MiB to 1GiB. Write 32MiB: sizes are multiples of 1024",
                "disk: {reserve: 4096}         | it must be 0B to 1024GiB. The unit is missing: write 4096B for bytes",
                "bind: {metrics: 127.0.0.1}    | or nowhere. The port is missing, for example 127.0.0.1:7401",
                "bind: {http: 7431}            | or nowhere. The host is missing, for example 127.0.0.1:7431",
                "bind: {http: ':7431'}         | or nowhere. The host is missing, for example 127.0.0.1:7431",
                "failover: {grace: 1000}       | it must be 0s to 60s. The unit is missing: write 1000ms",
                "snapshot: {log-bytes: 32}     | it must be 1MiB to 1GiB. The unit is missing: write 32MiB",
                "bind: {client: 'http://h:1'}  | with a port of 1 to 65535. Leave out http://",
                "bind: {client: '::1:7401'}    | An IPv6 address needs brackets, for example [::1]:7401",
                "failover: {grace: “1s”}       | Note: there is the character U+201C (left double quotation mark) in column 19",
            })
    void a_wrong_value_is_refused_with_its_cause(String line, String cause) throws IOException {
        assertThat(messages(MINIMAL + line + "\n")).singleElement().asString().contains(cause);
    }

    @Test
    void a_member_without_a_port_is_the_only_problem() throws IOException {
        assertThat(messages(MINIMAL.replace("127.0.0.1:7401", "127.0.0.11")))
                .containsExactly(
                        "members[0].client is \"127.0.0.11\"; it must be host:port, with a port of 1 to 65535. The"
                                + " port is missing, for example 127.0.0.11:7401");
    }

    @Test
    void quantities_are_read_as_people_write_them() throws Exception {
        ServerConfig config = load(MINIMAL + """
            snapshot: {log-bytes: 64 MIB, interval: 1m30s}
            requests: {leader-wait: PT10S, forward-timeout: 10 S}
            """);

        assertThat(config.get(ConfigKeys.SNAPSHOT_LOG_BYTES)).isEqualTo(64L << 20);
        assertThat(config.get(ConfigKeys.SNAPSHOT_INTERVAL)).isEqualTo(Duration.ofSeconds(90));
        assertThat(config.get(ConfigKeys.LEADER_WAIT)).isEqualTo(Duration.ofSeconds(10));
        assertThat(config.get(ConfigKeys.FORWARD_TIMEOUT)).isEqualTo(Duration.ofSeconds(10));
    }

    @Test
    void invisible_characters_in_a_file_are_named() throws Exception {
        assertThat(problems(MINIMAL.replace("  - id: n2", "\t- id: n2")))
                .singleElement()
                .asString()
                .endsWith(":8: there is a tab in column 1; YAML allows only spaces there");
        assertThat(problems("```yaml\n" + MINIMAL + "```\n"))
                .singleElement()
                .asString()
                .endsWith(":1: this line is a Markdown fence, not part of the configuration; remove it");
        assertThat(problems(MINIMAL.replace("cluster: test", "cluster:\u00a0test")))
                .singleElement()
                .asString()
                .endsWith(":1: there is the character U+00A0 (no-break space) in column 9, as copied from a web page or"
                        + " document; type it again");
        assertThat(load(MINIMAL.replace("node: n1", "node: n1\u00a0")).node()).isEqualTo("n1");
        assertThat(messages(MINIMAL.replace("node: n1", "node: n\u00a01")))
                .singleElement()
                .asString()
                .contains("it must be the id of a member: n1, n2. Note: there is the character U+00A0");
    }

    @Test
    void all_problems_are_reported_together_in_the_order_of_the_file() throws IOException {
        String text = MINIMAL.replace("cluster: test", "cluster: '!'").replace("127.0.0.1:7402", "x")
                + "tick: {max-interval: never}\nwhat: ever\n";

        assertThat(problems(text))
                .extracting(Problem::line, Problem::key)
                .containsExactly(
                        tuple(1, "cluster"),
                        tuple(9, "members[1].client"),
                        tuple(11, "tick.max-interval"),
                        tuple(12, "what"));
    }

    @Test
    void a_problem_is_formatted_like_a_compiler_error() throws IOException {
        assertThat(problems(MINIMAL + "what: ever\n"))
                .first()
                .hasToString(folder.resolve("holdfast.yaml")
                        + ":11: what is not a known key; config/holdfast.yaml shows all keys");
    }

    @Test
    void no_members_and_too_many_are_refused() throws IOException {
        String none = MINIMAL.substring(0, MINIMAL.indexOf("members:"));
        StringBuilder many = new StringBuilder(none + "members:\n");
        for (int i = 1; i <= 10; i++) {
            many.append("  - {id: n%d, client: 'h:%d', raft: 'r:%d'}\n".formatted(i, i, i));
        }

        assertThat(messages(none))
                .containsExactly("members is missing; it must be a list of 1 to 9 members, each with id, client, raft");
        assertThat(messages(none + "members: []\n"))
                .anyMatch(it -> it.startsWith("members is a list; it must be a list of 1 to 9 members"));
        assertThat(messages(many.toString()))
                .anyMatch(it -> it.startsWith("members has 10 members; it must be a list of 1 to 9 members"));
    }

    @Test
    void a_file_that_is_not_a_configuration_is_refused_in_one_line() throws IOException {
        assertThat(problems("")).singleElement().asString().endsWith("holdfast.yaml: the file is empty");
        assertThat(problems("- a\n")).singleElement().asString().endsWith(":1: the file must contain keys with values");
        assertThat(problems("a: [\n")).singleElement().asString().contains("not YAML: ");
        assertThat(problems(MINIMAL + "node: n2\n")).singleElement().asString().endsWith(":11: node is set twice");
        assertThat(problems("a: \"\\UFFFFFFFF\"")).singleElement().asString().contains("not YAML: ");
        assertThat(problems(MINIMAL + "---\na: b\n")).singleElement().asString().contains("a single document");
        assertThat(problems("#".repeat(2_000_000))).singleElement().asString().contains("larger than");
        ConfigException absent =
                catchThrowableOfType(ConfigException.class, () -> ConfigFile.load(folder.resolve("absent.yaml")));
        assertThat(absent).hasMessageEndingWith("absent.yaml: there is no such file");
    }

    @Test
    void a_file_that_a_windows_editor_saved_as_utf16_is_read() throws Exception {
        Path file = folder.resolve("holdfast.yaml");
        Files.write(file, ("\ufeff" + MINIMAL).getBytes(StandardCharsets.UTF_16LE));
        assertThat(ConfigFile.load(file).cluster()).isEqualTo("test");
    }

    @Test
    void bytes_that_are_not_utf8_are_refused() throws IOException {
        Path file = folder.resolve("holdfast.yaml");
        Files.write(file, new byte[] {'a', ':', ' ', (byte) 0xff});

        assertThat(catchThrowableOfType(ConfigException.class, () -> ConfigFile.load(file)))
                .hasMessageContaining("UTF-8");
        assertThat(problems(new String(MINIMAL.getBytes(StandardCharsets.UTF_16LE), StandardCharsets.UTF_8)))
                .singleElement()
                .asString()
                .contains("not UTF-8");
    }

    @Test
    void the_configuration_written_for_a_node_can_be_read_back() throws Exception {
        List<MemberConfig> members = List.of(
                new MemberConfig("n1", new HostPort("127.0.0.1", 7401), new HostPort("127.0.0.1", 7411)),
                new MemberConfig("n2", new HostPort("::1", 7402), new HostPort("::1", 7412)));

        ServerConfig config = load(ConfigText.of("test", "n2", Path.of("/it's a 'b': #c"), members));

        assertThat(config.cluster()).isEqualTo("test");
        assertThat(config.node()).isEqualTo("n2");
        assertThat(config.data()).isEqualTo(Path.of("/it's a 'b': #c"));
        assertThat(config.members()).isEqualTo(members);
    }

    private ServerConfig load(String text) throws IOException, ConfigException {
        return ConfigFile.load(write(text));
    }

    private List<String> messages(String text) throws IOException {
        return problems(text).stream().map(Problem::message).toList();
    }

    private List<Problem> problems(String text) throws IOException {
        Path file = write(text);
        return catchThrowableOfType(ConfigException.class, () -> ConfigFile.load(file))
                .problems();
    }

    private Path write(String text) throws IOException {
        return Files.writeString(folder.resolve("holdfast.yaml"), text, StandardCharsets.UTF_8);
    }
}
