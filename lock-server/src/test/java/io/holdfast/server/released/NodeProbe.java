package io.holdfast.server.released;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;

import com.google.errorprone.annotations.FormatMethod;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import io.holdfast.server.node.TestNode;
import io.holdfast.v1.AccessServiceGrpc;
import io.holdfast.v1.ClusterServiceGrpc;
import io.holdfast.v1.InspectServiceGrpc;
import io.holdfast.v1.Job;
import io.holdfast.v1.JobRun;
import io.holdfast.v1.JobServiceGrpc;
import io.holdfast.v1.Limit;
import io.holdfast.v1.LockServiceGrpc;
import io.holdfast.v1.SessionServiceGrpc;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Sends requests to one node of any version, and lists its content. It never follows member lists. */
final class NodeProbe implements AutoCloseable {
    static final String ADMIN_TOKEN = "test-token-of-the-principal-ops";
    static final String SHOP_TOKEN = "test-token-of-the-principal-shop";
    static final Duration TIMEOUT = Duration.ofSeconds(60);

    /** The prefixes of names: what is stored in the snapshot, and what is stored only in the log. */
    static final List<String> PARTS = List.of("snapshot", "log");

    /** Fields that change with the time, and defaults that a later version may change. */
    private static final Set<String> IGNORED = Set.of(
            "header",
            "held_ms",
            "remaining_ms",
            "waited_ms",
            "lease_remaining_ms",
            "wait_remaining_ms",
            "last_used_wall_time_ms",
            "usual",
            "highest");

    private final String clientAddress;
    private final String identity;
    private final String redisAddress = TestNode.freeAddress();
    private final String etcdAddress = TestNode.freeAddress();
    private final String zooKeeperAddress = TestNode.freeAddress();
    final EtcdProbe etcd = new EtcdProbe(etcdAddress);
    final ZooKeeperProbe zooKeeper = new ZooKeeperProbe(zooKeeperAddress);
    private final ManagedChannel connection;
    private final int level;
    private Channel channel;

    /** Creates the probe of a cluster's only node. Takes the feature level at which the data was or will be written. */
    NodeProbe(int level) {
        this(level, 1, List.of(TestNode.freeAddress()), List.of(TestNode.freeAddress()));
    }

    private NodeProbe(int level, int number, List<String> clients, List<String> rafts) {
        this.level = level;
        this.clientAddress = clients.get(number - 1);
        this.identity = "node: n" + number + "\nmembers:\n"
                + IntStream.range(0, clients.size())
                        .mapToObj(i -> "  - {id: n%d, client: '%s', raft: '%s'}\n"
                                .formatted(i + 1, clients.get(i), rafts.get(i)))
                        .collect(Collectors.joining());
        this.connection =
                ManagedChannelBuilder.forTarget(clientAddress).usePlaintext().build();
        this.channel = connection;
    }

    /**
     * {@return the probe of one of three nodes} Their data contains their addresses, so they cannot use free ports.
     * Each level has loopback addresses that nothing else uses.
     */
    static NodeProbe ofMember(int level, int number) {
        List<String> hosts =
                Stream.of(1, 2, 3).map(it -> "127.254." + level + "." + it).toList();
        return new NodeProbe(
                level,
                number,
                hosts.stream().map(it -> it + ":7401").toList(),
                hosts.stream().map(it -> it + ":7411").toList());
    }

    /** {@return the configuration of the node, with its data in the folder {@code data}} */
    String configuration() {
        return "cluster: released\ndata: data\n" + identity
                + (level < 4 ? "" : "bind:\n  redis: '" + redisAddress + "'\n")
                + (level < 8 ? "" : "  etcd: '" + etcdAddress + "'\n  zookeeper: '" + zooKeeperAddress + "'\n");
    }

    String clientAddress() {
        return clientAddress;
    }

    /** Sends an access token with all further gRPC requests. */
    void authenticate(String token) {
        Metadata headers = new Metadata();
        headers.put(Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER), "Bearer " + token);
        channel = ClientInterceptors.intercept(connection, MetadataUtils.newAttachHeadersInterceptor(headers));
    }

    /** {@return a stub that repeats no request} */
    LockServiceGrpc.LockServiceBlockingStub locks() {
        return LockServiceGrpc.newBlockingStub(channel);
    }

    void logOut() {
        channel = connection;
    }

    /** Sends a request in the text format of protobuf, and repeats it while the node is not ready. */
    @FormatMethod
    <Q, R> R call(MethodDescriptor<Q, R> method, String text, Object... values) throws IOException {
        var marshaller = (MethodDescriptor.PrototypeMarshaller<Q>) method.getRequestMarshaller();
        Message.Builder request = ((Message) marshaller.getMessagePrototype()).newBuilderForType();
        TextFormat.merge(String.format(text, values), request);
        Q message = marshaller.getMessageClass().cast(request.build());
        return await().atMost(TIMEOUT)
                .pollDelay(Duration.ZERO)
                .ignoreExceptionsMatching(e -> e instanceof StatusRuntimeException failure
                        && failure.getStatus().getCode() == Status.Code.UNAVAILABLE)
                .until(
                        () -> {
                            connection.resetConnectBackoff();
                            CallOptions options =
                                    CallOptions.DEFAULT.withDeadlineAfter(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
                            return ClientCalls.blockingUnaryCall(channel, method, options, message);
                        },
                        response -> true);
    }

    /** {@return the lines of another node's content that this node lacks} It may report further fields. */
    List<String> missing(List<String> written) throws IOException {
        List<String> content = content();
        return written.stream().filter(line -> !content.contains(line)).toList();
    }

    /** {@return the reply to an inline Redis command, with spaces in place of its line breaks} */
    String redis(String token, String command) throws IOException {
        return redis(token, 0, command);
    }

    String redis(String token, int database, String command) throws IOException {
        int port = Integer.parseInt(redisAddress.substring(redisAddress.indexOf(':') + 1));
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            socket.setSoTimeout((int) TIMEOUT.toMillis());
            socket.getOutputStream()
                    .write(("AUTH " + token + "\r\n" + (database == 0 ? "" : "SELECT " + database + "\r\n") + command
                                    + "\r\n")
                            .getBytes(UTF_8));
            BufferedReader input = new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8));
            String prepared = reply(input);
            if (database != 0 && prepared.equals("+OK")) {
                prepared = reply(input);
            }
            return prepared.equals("+OK") ? reply(input) : prepared;
        }
    }

    private static String reply(BufferedReader input) throws IOException {
        String first = input.readLine();
        StringBuilder reply = new StringBuilder(first);
        if (first.matches("\\$\\d+")) {
            reply.append(' ').append(input.readLine());
        } else if (first.startsWith("*")) {
            for (int i = Integer.parseInt(first.substring(1)); i > 0; i--) {
                reply.append(' ').append(reply(input));
            }
        }
        return reply.toString();
    }

    /** {@return everything that the node has stored, one line for each value} */
    List<String> content() throws IOException {
        List<String> lines = new ArrayList<>();
        add(lines, "list", call(LockServiceGrpc.getListLocksMethod(), "max_waiters: 10"));
        add(lines, "sessions", call(SessionServiceGrpc.getListSessionsMethod(), ""));
        for (Limit limit : call(ClusterServiceGrpc.getListLimitsMethod(), "").getLimitsList()) {
            if (limit.getMost() != limit.getUsual()) {
                lines.add("limit " + limit.getName() + " = " + limit.getMost());
            }
        }
        if (level >= 2) { // the first format has no history
            for (String part : PARTS) {
                add(
                        lines,
                        "history of " + part,
                        call(InspectServiceGrpc.getGetHistoryMethod(), "name: '%s/released'", part));
            }
        }
        if (level >= 4) {
            add(lines, "access", call(AccessServiceGrpc.getListPrincipalsMethod(), ""));
            for (String part : PARTS) {
                for (String read : List.of(
                        "GET shop/%s/string",
                        "HOLDFAST.TOKEN shop/%s/string",
                        "GET shop/%s/number",
                        "TTL shop/%s/number",
                        "HGETALL shop/%s/hash",
                        "LRANGE shop/%s/list 0 -1",
                        "ZSCORE shop/%s/sorted member",
                        "EVALSHA " + ReleasedDataWriter.scriptId(part) + " 1 shop/%s/hash")) {
                    String command = read.replace("%s", part);
                    lines.add(command + " = " + redis(SHOP_TOKEN, command));
                }
            }
        }
        if (level >= 8) {
            lines.addAll(zooKeeper.content());
            lines.addAll(etcd.content());
            for (String part : PARTS) {
                lines.add("members of " + part + " = " + redis(SHOP_TOKEN, "SMEMBERS shop/" + part + "/set"));
                lines.add("database 1 of " + part + " = " + redis(ADMIN_TOKEN, 1, "GET shop/" + part + "/string"));
            }
        }
        if (level >= 10) {
            for (String part : PARTS) {
                lines.add("seen by a script in " + part + " = " + redis(SHOP_TOKEN, "GET shop/" + part + "/seen"));
            }
        }
        if (level >= 13) {
            call(JobServiceGrpc.getListJobsMethod(), "max_runs: 20")
                    .getJobsList()
                    .forEach(job -> addJob(lines, job));
        }
        return lines;
    }

    /** Leaves out the state of the job and the duration of a run under way, because both change with the time. */
    private static void addJob(List<String> lines, Job job) {
        String path = "job " + job.getName();
        add(lines, path + ".expected_every_ms", job.getExpectedEveryMs());
        add(lines, path + ".skipped", job.getSkipped());
        add(lines, path + ".runs", job.getRunsList());
        add(lines, path + ".last_success", job.getLastSuccess());
        add(
                lines,
                path + ".running",
                job.getRunningList().stream().map(JobRun::getToken).toList());
    }

    private static void add(List<String> lines, String path, Object value) {
        switch (value) {
            case Message message ->
                message.getAllFields().forEach((field, inner) -> {
                    if (!IGNORED.contains(field.getName())) {
                        add(lines, path + "." + field.getName(), inner);
                    }
                });
            case List<?> list -> {
                lines.add(path + " has " + list.size());
                for (int i = 0; i < list.size(); i++) {
                    add(lines, path + "[" + i + "]", list.get(i));
                }
            }
            case ByteString bytes -> lines.add(path + " = " + HexFormat.of().formatHex(bytes.toByteArray()));
            default -> lines.add(path + " = " + value);
        }
    }

    @Override
    public void close() {
        connection.shutdownNow();
    }
}
