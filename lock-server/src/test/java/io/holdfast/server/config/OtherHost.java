package io.holdfast.server.config;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.TlsChannelCredentials;
import io.grpc.netty.NettyChannelBuilder;
import io.holdfast.statemachine.ratis.wire.PeerConnection;
import io.holdfast.statemachine.ratis.wire.PeerTls;
import io.holdfast.v1.GetLockRequest;
import io.holdfast.v1.LockServiceGrpc;
import java.io.BufferedReader;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import javax.net.SocketFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.apache.ratis.client.impl.ClientProtoUtils;
import org.apache.ratis.proto.netty.NettyProtos.RaftNettyServerRequestProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.GroupListRequest;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;

/** The client in {@link ClosedPortsIT}. For each line of its input, it prints the ports that serve it. */
final class OtherHost {
    private static final int TIMEOUT_MILLIS = 20_000;

    private final Path authority;
    private final boolean hasTls;
    private final SocketFactory sockets;

    private OtherHost(Path authority, boolean hasTls) throws IOException, GeneralSecurityException {
        this.authority = authority;
        this.hasTls = hasTls;
        this.sockets = hasTls ? trusting(authority) : SocketFactory.getDefault();
    }

    public static void main(String[] arguments) throws Exception {
        BufferedReader titles = new BufferedReader(new InputStreamReader(System.in, UTF_8));
        System.err.println("serves nothing yet");
        for (String title = titles.readLine(); title != null; title = titles.readLine()) {
            OtherHost host = new OtherHost(Path.of(arguments[0], "ca.pem"), title.contains("tls"));
            System.err.println(
                    "serves " + NodeHost.PORTS.stream().filter(host::isServed).toList());
        }
    }

    private static SocketFactory trusting(Path authority) throws IOException, GeneralSecurityException {
        KeyStore trusted = KeyStore.getInstance("PKCS12");
        trusted.load(null, null);
        try (InputStream in = Files.newInputStream(authority)) {
            trusted.setCertificateEntry(
                    "ca", CertificateFactory.getInstance("X.509").generateCertificate(in));
        }
        TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
        trust.init(trusted);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, trust.getTrustManagers(), null);
        return context.getSocketFactory();
    }

    private boolean isServed(String port) {
        int number = NodeHost.number(port);
        try {
            return switch (port) {
                case "client" -> readsLock(number);
                case "raft" -> listsGroups(number);
                case "metrics" -> isOk(SocketFactory.getDefault(), number, "GET /metrics", "");
                case "redis" ->
                    firstLine(sockets, number, "*2\r\n$3\r\nGET\r\n$1\r\na\r\n").equals("$-1");
                case "etcd" -> isOk(sockets, number, "POST /v3/kv/range", "{\"key\": \"YQ==\"}");
                case "zookeeper" -> readsRoot(number);
                case "http" ->
                    isOk(sockets, number, "GET /metrics", "")
                            || isOk(
                                    sockets,
                                    number,
                                    "POST /v1/lock/acquire",
                                    "{\"name\": \"a\", \"owner\": \"b\", \"ttl\": \"5s\"}");
                default -> throw new IllegalArgumentException(port);
            };
        } catch (IOException | StatusRuntimeException e) {
            return false;
        }
    }

    private boolean readsLock(int port) throws IOException {
        ManagedChannel channel = NettyChannelBuilder.forAddress(
                        new InetSocketAddress(NodeHost.ADDRESS, port),
                        hasTls
                                ? TlsChannelCredentials.newBuilder()
                                        .trustManager(authority.toFile())
                                        .build()
                                : InsecureChannelCredentials.create())
                .build();
        try {
            var unused = LockServiceGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)
                    .getLock(GetLockRequest.newBuilder().setName("a").build());
            return true;
        } finally {
            channel.shutdownNow();
        }
    }

    private static boolean listsGroups(int port) throws IOException {
        Duration timeout = Duration.ofMillis(TIMEOUT_MILLIS);
        GroupListRequest list =
                new GroupListRequest(ClientId.randomId(), RaftPeerId.valueOf("n1"), RaftGroupId.randomId(), 1);
        RaftNettyServerRequestProto request = RaftNettyServerRequestProto.newBuilder()
                .setGroupListRequest(ClientProtoUtils.toGroupListRequestProto(list))
                .build();
        try (PeerConnection connection = PeerConnection.open(NodeHost.ADDRESS + ":" + port, PeerTls.none(), timeout)) {
            return connection.ask(request, timeout, reply -> {}).hasGroupListReply();
        }
    }

    private static boolean isOk(SocketFactory sockets, int port, String request, String body) throws IOException {
        String head =
                " HTTP/1.1\r\nHost: " + NodeHost.ADDRESS + "\r\nContent-Type: application/json\r\nContent-Length: ";
        return firstLine(sockets, port, request + head + body.length() + "\r\n\r\n" + body)
                .matches("HTTP/1.1 (200|409) .*"); // a held lock is an answer too
    }

    private static String firstLine(SocketFactory sockets, int port, String request) throws IOException {
        try (Socket socket = sockets.createSocket(NodeHost.ADDRESS, port)) {
            socket.setSoTimeout(TIMEOUT_MILLIS);
            socket.getOutputStream().write(request.getBytes(ISO_8859_1));
            return String.valueOf(
                    new BufferedReader(new InputStreamReader(socket.getInputStream(), ISO_8859_1)).readLine());
        }
    }

    /** Opens a session of ZooKeeper, and asks for the children of the root. */
    private boolean readsRoot(int port) throws IOException {
        try (Socket socket = sockets.createSocket(NodeHost.ADDRESS, port)) {
            socket.setSoTimeout(TIMEOUT_MILLIS);
            DataInputStream in = new DataInputStream(socket.getInputStream());
            // Length, version, last zxid, timeout, session, and a password of 16 zeros.
            socket.getOutputStream()
                    .write(ByteBuffer.allocate(48)
                            .putInt(44)
                            .putInt(0)
                            .putLong(0)
                            .putInt(10_000)
                            .putLong(0)
                            .putInt(16)
                            .array());
            in.skipNBytes(in.readInt());
            // Length, xid, the operation getChildren, the path, and no watch.
            socket.getOutputStream()
                    .write(ByteBuffer.allocate(18)
                            .putInt(14)
                            .putInt(1)
                            .putInt(8)
                            .putInt(1)
                            .put((byte) '/')
                            .array());
            in.skipNBytes(16); // length, xid and zxid
            return in.readInt() == 0;
        }
    }
}
