package io.holdfast.server.config;

import io.holdfast.core.model.FeatureLevel;
import io.holdfast.port.PortSetting;
import io.holdfast.port.ProtocolPort;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * All keys of the configuration file, in the order of {@code config/holdfast.yaml}: type, default, allowed values and
 * explanation.
 *
 * <p>The parser, its error messages and {@code config/holdfast.yaml} follow from these declarations. After a change
 * here, a test fails and writes the new {@code holdfast.yaml}.
 */
public final class ConfigKeys {
    // Each declaration below adds its key.
    private static final List<ConfigKey<?>> DECLARED = new ArrayList<>();

    public static final ConfigKey<String> CLUSTER = add(name("cluster", """
            Name of the cluster. Nodes of clusters with different names do not talk to each other."""));

    public static final ConfigKey<String> NODE = add(text("node", "the id of a member", """
            The member that this node is: the id of a member."""));

    public static final ConfigKey<Path> DATA = add(folder("data", """
            Path of a folder for the data of this node, relative to the folder of this file. The node creates it at the first
            start, and closes it to other users. It belongs to this node of this cluster for ever: no other node starts
            with it."""));

    /** The list of members; {@link #OF_MEMBER} are the keys of each item. */
    static final String MEMBERS = "members";

    static final int MAX_MEMBERS = 9;
    static final ConfigKey<String> MEMBER_ID = name("id", "Unique in the cluster.");
    static final ConfigKey<HostPort> MEMBER_CLIENT =
            hostPort("client", "", "The address for clients and the other members (gRPC).");
    static final ConfigKey<HostPort> MEMBER_RAFT = hostPort("raft", "", "The address for replication between members.");
    static final ConfigKey<Integer> MEMBER_PRIORITY =
            count("priority", "0", 0, 100, "The highest one leads (docs/operators/network.md). Default: 0.");
    static final List<ConfigKey<?>> OF_MEMBER = List.of(MEMBER_ID, MEMBER_CLIENT, MEMBER_RAFT, MEMBER_PRIORITY);

    public static final ConfigKey<HostPort> BIND_CLIENT =
            add(hostPort("bind.client", "this member's client", "For clients and requests of other members."));

    public static final ConfigKey<HostPort> BIND_RAFT =
            add(hostPort("bind.raft", "this member's raft", "For replication."));

    public static final ConfigKey<Optional<HostPort>> BIND_METRICS = add(optionalHostPort("bind.metrics", """
            /metrics for Prometheus and /health for load balancers, over HTTP without authentication. Other hosts can
            use it only if access.open-to-everybody names it. See docs/operators/metrics.md."""));

    public static final ConfigKey<Optional<HostPort>> BIND_HTTP = add(optionalHostPort("bind.http", """
            The console for browsers, the HTTP API, and metrics and health over HTTP. Has the same encryption and
            permissions as the client port. See docs/developers/http.md."""));

    public static final ConfigKey<Duration> ELECTION_TIMEOUT_MIN =
            add(duration("raft.election-timeout-min", "500ms", "50ms", "30s", """
            If a member has not heard from the leader for a random time between these two values, it starts an election.
            A leader that has not heard from a majority for the longer one steps down, and answers pending requests with
            "outcome unknown". Choose values above the longest pause (garbage collection, virtual machine) that should
            not change the leader. Half a second to a second is right on shared machines."""));

    public static final ConfigKey<Duration> ELECTION_TIMEOUT_MAX =
            add(duration("raft.election-timeout-max", "750ms", "100ms", "60s", """
            Must be more than election-timeout-min. If that is 750ms or more, the default is twice as much."""));

    public static final ConfigKey<Duration> PRIORITY_DELAY =
            add(duration("raft.priority-delay", "1m", "1s", "1h", """
            How long a member with a higher priority than the leader must have been healthy before it asks for the
            leadership. After each transfer it waits four times as long, until it has led for an hour or is stopped on
            purpose."""));

    public static final ConfigKey<Duration> DEAD_PEER_TIMEOUT =
            add(duration("network.dead-peer-timeout", "1m", "10s", "1h", """
            The node closes a connection, at any of its ports, if the host at the other end has answered nothing for this
            time. It also closes that of a client that has read none of its waiting output for so long. An idle client on
            a running host stays connected."""));

    public static final ConfigKey<Duration> TICK_MAX_INTERVAL =
            add(duration("tick.max-interval", "1s", "100ms", "10s", """
            While leases exist, the leader commits the lease time at least this often. A change of the leader can extend
            leases by at most this time. Leases still expire exactly when they are due."""));

    public static final ConfigKey<Duration> TICK_MAX_STEP =
            add(duration("tick.max-step", "2 × tick.max-interval", "100ms", "60s", """
            The largest step of the lease time in one log entry, at least tick.max-interval. Without it, a leader that
            was frozen would expire all leases when it continues."""));

    public static final ConfigKey<Duration> FAILOVER_GRACE = add(duration("failover.grace", "1s", "0s", "60s", """
            How long the lease time stands still after a change of the leader, so that clients can find the new one and
            renew."""));

    public static final ConfigKey<Integer> MAX_ENTRY_COMMANDS =
            add(count("proposer.max-entry-commands", "2048", 1, 16_384, """
            Maximum number of commands in one log entry."""));

    public static final ConfigKey<Long> MAX_ENTRY_BYTES =
            add(size("proposer.max-entry-bytes", "256KiB", "4KiB", "1MiB", """
            Maximum size of the commands in one log entry."""));

    public static final ConfigKey<Integer> MAX_QUEUED_COMMANDS =
            add(count("proposer.max-queued-commands", "65536", 64, 4_194_304, """
            Maximum number of commands that wait for a log entry; more are refused with OVERLOADED. Renewals have a
            queue of the same size for themselves, so that holders keep their leases under overload."""));

    public static final ConfigKey<Long> SNAPSHOT_LOG_BYTES =
            add(size("snapshot.log-bytes", "128MiB", "1MiB", "1GiB", """
            The node takes a snapshot after this much log, and then deletes the log before it. A smaller value saves
            disk space and makes a restart faster; a larger one writes less. ('holdfast snapshot' takes one at once.)
            The node also takes a snapshot after 250,000 log entries. Each node varies snapshot.log-bytes,
            snapshot.changes and snapshot.interval by up to a quarter, so that the nodes take their snapshots at
            different times."""));

    public static final ConfigKey<Integer> SNAPSHOT_CHANGES =
            add(count("snapshot.changes", "65536", 1_000, 1_000_000, """
            The node also takes a snapshot after this many changed sessions, locks and waiting requests. All requests
            wait while the changes are collected, so a large value means a longer pause."""));

    public static final ConfigKey<Duration> SNAPSHOT_INTERVAL =
            add(duration("snapshot.interval", "10s", "0s", "1h", """
            Minimum time between two snapshots that are taken because of changes, unless there are four times as many. A
            lease that is renewed several times is then written once."""));

    public static final ConfigKey<Integer> SNAPSHOT_KEEP = add(count("snapshot.keep", "3", 2, 16, """
            Number of snapshots to keep. They share unchanged files. One that a follower is receiving is kept in addition."""));

    public static final ConfigKey<Long> DISK_RESERVE = add(size("disk.reserve", "64MiB", "0B", "1024GiB", """
            With less free space than this, a leader transfers leadership to another node, and the node reports the
            problem in its log, health and metrics. A node with a full disk stops. 0B: no warning before that."""));

    /** The value of {@link #BACKUP_FOLDER} for a folder that moves with {@link #DATA}. */
    public static final String BESIDE_DATA_FOLDER = "beside-data-folder";

    public static final ConfigKey<Optional<Path>> BACKUP_FOLDER =
            add(optionalFile("backup.folder", "a folder, " + BESIDE_DATA_FOLDER, """
            The node makes and verifies its own backups in this folder, which must be outside of the data folder. The
            value beside-data-folder means the path in "data" with the ending ".backups". A backup leaves disk.reserve
            and twice snapshot.log-bytes free. Give each node its own folder."""));

    public static final ConfigKey<Duration> BACKUP_INTERVAL = add(duration("backup.interval", "6h", "1m", "24h", """
            Time between two backups."""));

    public static final ConfigKey<Integer> BACKUP_KEEP = add(count("backup.keep", "8", 1, 1_000, """
            Number of backups to keep. Those from before a restore are deleted after 30 days, if there are this many newer ones."""));

    public static final ConfigKey<Duration> BACKUP_FETCH_WITHIN =
            add(duration("backup.fetch-within", "2d", "0s", "400d", """
            If no client has fetched a backup for this time, the node reports that the backups exist only on the hosts.
            Write 0s if you copy backup.folder to another machine yourself."""));

    public static final ConfigKey<Integer> MAX_FEATURE_LEVEL = add(count(
            "upgrade.max-feature-level",
            Integer.toString(FeatureLevel.NEWEST),
            FeatureLevel.OLDEST_SERVED,
            FeatureLevel.NEWEST,
            """
            The highest feature level that this node permits. When all members know and permit a higher level, the
            leader raises it, and older versions can no longer read the log. To be able to go back after an upgrade, set
            this to the present level ('holdfast cluster status -o json' shows it) on at least one node before the
            upgrade. Remove it later."""));

    public static final ConfigKey<Long> MAX_REQUEST_BYTES =
            add(size("grpc.max-request-bytes", "1MiB", "16KiB", "2MiB", """
            Maximum size of a request over gRPC or HTTP; a larger one is refused with REQUEST_TOO_LARGE."""));

    public static final ConfigKey<Integer> MAX_CONNECTIONS =
            add(count("grpc.max-connections", "10000", 1, 1_000_000, """
            Maximum number of connections; more are closed at once."""));

    public static final ConfigKey<Integer> MAX_CALLS_PER_CONNECTION =
            add(count("grpc.max-calls-per-connection", "10000", 1, 1_000_000, """
            Maximum number of simultaneous calls on one connection; more wait at the client. Each waiting acquire is one
            call."""));

    public static final ConfigKey<Duration> LEADER_WAIT = add(duration("requests.leader-wait", "2s", "0s", "30s", """
            How long a request waits for the election of a leader before it is refused with NO_LEADER. Its own deadline
            can be shorter."""));

    public static final ConfigKey<Duration> FORWARD_TIMEOUT =
            add(duration("requests.forward-timeout", "10s", "100ms", "30s", """
            How long a request that was forwarded to the leader can get no byte of its answer, in addition to its wait
            time, before it is answered with OUTCOME_UNKNOWN. Its own deadline can be shorter."""));

    public static final ConfigKey<Integer> MAX_PAGE_SIZE = add(count("reads.max-page-size", "1000", 1, 10_000, """
            Maximum number of locks in one answer of ListLocks, and of sessions in one of ListSessions."""));

    public static final ConfigKey<Integer> MAX_WAITERS = add(count("reads.max-waiters", "10000", 1, 100_000, """
            Maximum number of waiting requests in one answer of GetLock or ListLocks."""));

    public static final ConfigKey<Integer> MAX_WATCHERS_PER_CONNECTION =
            add(count("watch.max-per-connection", "1000", 1, 1_000_000, """
            Maximum number of watches on one connection; more are refused with LIMIT_REACHED."""));

    public static final ConfigKey<Integer> MAX_WATCHERS = add(count("watch.max-watchers", "20000", 1, 1_000_000, """
            Maximum number of watches of this node. Each needs about 2 KiB, and up to 8 KiB more while its client reads
            slowly. All slow ones together need up to 64 MiB in addition."""));

    public static final ConfigKey<Integer> WATCH_BUFFER_EVENTS =
            add(count("watch.buffer-events", "65536", 64, 4_194_304, """
            Number of events that are kept for watches whose clients read slowly. A watch that is further behind ends
            with WATCH_TOO_SLOW. The buffer has 512 bytes for each event, so it keeps fewer events with large values."""));

    public static final ConfigKey<Optional<Path>> TLS_CERTIFICATE =
            add(optionalFile("tls.certificate", "a PEM file", """
            The certificate of this node for the hosts in its "client" and "raft", followed by intermediate
            certificates. If it is set, clients must use TLS."""));

    public static final ConfigKey<Optional<Path>> TLS_KEY = add(optionalFile("tls.key", "a PEM file", """
            Its private key (PKCS #8, PKCS #1 or SEC 1, without a password), readable by the node only."""));

    public static final ConfigKey<Optional<Path>> TLS_CA = add(optionalFile("tls.ca", "a PEM file", """
            The authority that signed the certificates of the other members. Without it, those of the JDK are used."""));

    public static final ConfigKey<Optional<Path>> TLS_CLIENT_CA = add(optionalFile("tls.client-ca", "a PEM file", """
            If it is set, clients must show a certificate that this authority signed. Members are accepted by tls.ca too."""));

    /** Whether a client certificate names a principal at the ports of other protocols too. */
    public static final ConfigKey<Boolean> CERTIFICATES_AT_ALL_PORTS = add(key(
            "tls.principals",
            "grpc-and-http",
            "grpc-and-http or all-ports",
            """
            The ports at which a client without an access token is the principal that the common name (CN) of its
            certificate names. all-ports adds those for Redis, etcd and ZooKeeper clients, and needs tls.client-ca.""",
            text -> Optional.ofNullable(
                    Map.of("grpc-and-http", false, "all-ports", true).get(text))));

    public static final ConfigKey<RaftEncryption> TLS_RAFT = add(key(
            "tls.raft",
            "optional",
            "required, optional or insecure",
            """
            TLS on the raft port. required: each connection must show the certificate of a member, which tls.ca has
            signed. insecure: no TLS; only if a firewall or a private network lets nobody but the members reach the port.
            optional: accepts connections with and without TLS; use it only on a loopback address, or with
            access.open-to-everybody while a running cluster changes to TLS (docs/operators/security.md).""",
            text -> Arrays.stream(RaftEncryption.values())
                    .filter(it -> it.name().toLowerCase(Locale.ROOT).equals(text))
                    .findFirst()));

    public static final ConfigKey<Optional<Path>> ACCESS_TOKENS = add(optionalFile("access.tokens", "a file", """
            The first administrators, which the cluster imports once. Afterwards, only 'holdfast auth' changes access.
            With this key, each request except health checks needs credentials. A line has a token of 16 to 256 visible
            ASCII characters; "#" begins a comment. With tls.raft: required, write "sha256 HASH" instead, so that this
            host cannot use the token, or "principal NAME admin HASH" to choose its name too."""));

    /** Whether the certificate of a member has all permissions. */
    public static final ConfigKey<Boolean> MEMBERS_ARE_ADMINISTRATORS = add(key(
            "access.member-certificates",
            "status",
            "status or admin",
            """
            What a gRPC client can do if it shows the certificate of a present member and sends no access token. status lets
            it see the state of the nodes. admin gives it all permissions, so that commands on the hosts need no token, and
            needs tls.raft: required.""",
            text -> Optional.ofNullable(Map.of("status", false, "admin", true).get(text))));

    /** The names of ports as in the group {@code bind}, or {@link #ALL_PORTS}. */
    public static final ConfigKey<Set<String>> OPEN_PORTS = add(key(
            "access.open-to-everybody",
            "none",
            "none, all, or a list of ports such as [client, http]",
            """
            The ports that may serve other hosts without credentials, by their names under "bind". The node does not start
            if another port that is not on a loopback address would do so. This key switches no protection off.""",
            text -> Optional.of(text.equals("none") ? Set.of() : Set.copyOf(List.of(text.split(" *, *", -1))))));

    static final String ALL_PORTS = "all";

    public static final ConfigKey<Optional<Integer>> MAX_CONNECTIONS_PER_ADDRESS =
            add(optionalCount("clients.max-connections-per-address", """
            Maximum number of connections from one address to the ports for clients; more are closed at once. Other
            members are clients too."""));

    public static final ConfigKey<Optional<Integer>> MAX_REQUESTS_PER_SECOND =
            add(optionalCount("clients.max-requests-per-second", """
            Maximum number of requests that one principal, or one address without credentials, can send to this node
            within a second; more are refused with OVERLOADED. Renewals and releases do not count."""));

    /** The value of {@link #AUDIT_FILE} for a log that moves with {@link #DATA}. */
    public static final String IN_DATA_FOLDER = "in-data-folder";

    public static final ConfigKey<Optional<Path>> AUDIT_FILE =
            add(optionalFile("audit.file", "a file, " + IN_DATA_FOLDER, """
            The node writes a line of JSON for each administrative request, forced release and refused request that it
            receives. The present file has this name and ".0"; older ones have higher numbers. Only the user of the
            node can read them. The value in-data-folder means audit.log in the folder that "data" names."""));

    public static final ConfigKey<Long> AUDIT_MAX_BYTES = add(size("audit.max-bytes", "16MiB", "64KiB", "1GiB", """
            Size at which a new file begins."""));

    public static final ConfigKey<Integer> AUDIT_KEEP = add(count("audit.keep", "10", 1, 1_000, """
            Number of files to keep."""));

    public static final ConfigKey<Integer> HTTP_MAX_CONNECTIONS =
            add(count("http.max-connections", "10000", 1, 1_000_000, """
            Maximum number of connections of HTTP clients; more are closed at once. Each waiting acquire and each event
            stream needs one."""));

    private ConfigKeys() {}

    /** {@return all keys of a node with these ports, except {@code members}, which is a list} */
    public static List<ConfigKey<?>> all(List<ProtocolPort> ports) {
        List<ConfigKey<?>> all = new ArrayList<>(DECLARED);
        for (ProtocolPort port : ports) {
            all.add(all.indexOf(BIND_HTTP), bind(port));
            if (port.announcesNodes()) {
                all.add(advertise(port));
            }
            all.add(maxConnections(port));
            all.add(maxBufferBytes(port));
            port.settings().forEach(setting -> all.add(of(port, setting)));
        }
        return all;
    }

    /** {@return the key with the address of a port} */
    public static ConfigKey<Optional<HostPort>> bind(ProtocolPort port) {
        return optionalHostPort(
                "bind." + port.name(),
                "For programs that use " + port.protocol()
                        + " for locks. Has the same encryption as the client port. See docs/developers/" + port.name()
                        + ".md.");
    }

    /** {@return the key with the address that the clients of a port are told} */
    public static ConfigKey<Optional<HostPort>> advertise(ProtocolPort port) {
        return new ConfigKey<>(
                port.name() + ".advertise",
                "auto",
                HostPort.LIMIT + ", or auto",
                "The address of this node that " + port.protocol() + " clients get when they ask for the nodes of the"
                        + " cluster. auto is bind." + port.name() + ", with the host of this member's client address in"
                        + " place of 0.0.0.0.",
                text -> optional(text, "auto", HostPort::parse),
                HostPort::hint);
    }

    /** {@return the key that limits the connections of a port} */
    public static ConfigKey<Integer> maxConnections(ProtocolPort port) {
        return count(
                port.name() + ".max-connections",
                "10000",
                1,
                1_000_000,
                "Maximum number of connections of " + port.protocol() + " clients; more are closed at once.");
    }

    /** {@return the key that limits the memory of all connections of a port} */
    public static ConfigKey<Long> maxBufferBytes(ProtocolPort port) {
        return size(
                port.name() + ".max-buffer-bytes",
                "32MiB",
                "32MiB",
                "4GiB",
                "Maximum memory for the requests and replies of all " + port.protocol()
                        + " clients; above it, the connection that holds most is closed. Their waiting requests and"
                        + " watches can use as much again; more are refused. If you raise it, raise the heap by as"
                        + " much.");
    }

    /** {@return the key for a setting of a port} */
    @SuppressWarnings("unchecked") // each kind of setting declares the type of its key
    public static <T> ConfigKey<T> of(ProtocolPort port, PortSetting<T> setting) {
        String name = port.name() + "." + setting.name();
        PortSetting<?> any = setting;
        ConfigKey<?> key = switch (any) {
            case PortSetting.Size it -> size(name, it.defaultText(), it.min(), it.max(), it.explanation());
            case PortSetting.Time it -> duration(name, it.defaultText(), it.min(), it.max(), it.explanation());
            case PortSetting.Word it ->
                key(
                        name,
                        it.defaultText(),
                        it.limit(),
                        it.explanation(),
                        text -> Optional.of(text).filter(word -> word.matches(it.pattern())));
            case PortSetting.OptionalFile it -> optionalFile(name, "a file", it.explanation());
        };
        return (ConfigKey<T>) key;
    }

    private static <T> ConfigKey<T> add(ConfigKey<T> key) {
        DECLARED.add(key);
        return key;
    }

    private static <T> ConfigKey<T> key(
            String name, String defaultText, String limit, String explanation, Function<String, Optional<T>> parser) {
        return new ConfigKey<>(name, defaultText, limit, explanation, parser, text -> Optional.empty());
    }

    private static ConfigKey<String> name(String name, String explanation) {
        return key(name, "", Names.LIMIT, explanation, text -> Optional.of(text).filter(Names::isName));
    }

    private static ConfigKey<String> text(String name, String limit, String explanation) {
        return key(name, "", limit, explanation, text -> Optional.of(text).filter(it -> !it.isBlank()));
    }

    private static ConfigKey<Path> folder(String name, String explanation) {
        return key(name, "", "a folder", explanation, ConfigKeys::path);
    }

    private static ConfigKey<Optional<Path>> optionalFile(String name, String kind, String explanation) {
        return key(name, "none", kind + ", or none", explanation, text -> optional(text, "none", ConfigKeys::path));
    }

    private static Optional<Path> path(String text) {
        try {
            return text.isBlank() ? Optional.empty() : Optional.of(Path.of(text));
        } catch (InvalidPathException e) {
            return Optional.empty();
        }
    }

    private static ConfigKey<HostPort> hostPort(String name, String defaultText, String explanation) {
        return new ConfigKey<>(name, defaultText, HostPort.LIMIT, explanation, HostPort::parse, HostPort::hint);
    }

    private static ConfigKey<Optional<HostPort>> optionalHostPort(String name, String explanation) {
        return new ConfigKey<>(
                name,
                "nowhere",
                HostPort.LIMIT + ", or nowhere",
                explanation,
                text -> optional(text, "nowhere", HostPort::parse),
                HostPort::hint);
    }

    /** Parses a value that can be absent. The outer result is empty if the text is not allowed. */
    private static <T> Optional<Optional<T>> optional(
            String text, String absent, Function<String, Optional<T>> parser) {
        return text.equals(absent)
                ? Optional.of(Optional.empty())
                : parser.apply(text).flatMap(it -> Optional.of(Optional.of(it)));
    }

    private static ConfigKey<Duration> duration(
            String name, String defaultText, String min, String max, String explanation) {
        Function<String, Optional<Duration>> parser =
                text -> inRange(Quantity.duration(text), Quantity.duration(min), Quantity.duration(max));
        Predicate<String> isAllowed = text -> parser.apply(text).isPresent();
        return new ConfigKey<>(
                name,
                defaultText,
                min + " to " + max,
                explanation,
                parser,
                text -> Quantity.durationHint(text, defaultText, isAllowed));
    }

    private static ConfigKey<Long> size(String name, String defaultText, String min, String max, String explanation) {
        Function<String, Optional<Long>> parser =
                text -> inRange(Quantity.bytes(text), Quantity.bytes(min), Quantity.bytes(max));
        Predicate<String> isAllowed = text -> parser.apply(text).isPresent();
        return new ConfigKey<>(
                name,
                defaultText,
                min + " to " + max,
                explanation,
                parser,
                text -> Quantity.bytesHint(text, isAllowed));
    }

    private static ConfigKey<Integer> count(String name, String defaultText, int min, int max, String explanation) {
        return key(
                name,
                defaultText,
                min + " to " + max,
                explanation,
                text -> Quantity.count(text)
                        .filter(it -> it >= min && it <= max)
                        .map(Long::intValue));
    }

    private static ConfigKey<Optional<Integer>> optionalCount(String name, String explanation) {
        ConfigKey<Integer> count = count(name, "", 1, 1_000_000, explanation);
        return key(
                name, "none", count.limit() + ", or none", explanation, text -> optional(text, "none", count.parser()));
    }

    private static <T extends Comparable<T>> Optional<T> inRange(Optional<T> value, Optional<T> min, Optional<T> max) {
        return value.filter(it -> it.compareTo(min.orElseThrow()) >= 0 && it.compareTo(max.orElseThrow()) <= 0);
    }
}
