package io.holdfast.statemachine.ratis.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.holdfast.statemachine.port.Ports;
import io.holdfast.statemachine.ratis.RaftNode;
import io.holdfast.statemachine.ratis.Recorder;
import io.holdfast.statemachine.ratis.Replicas;
import io.holdfast.statemachine.ratis.config.RaftNodeConfig;
import io.holdfast.statemachine.ratis.identity.FormerMembers;
import java.io.IOException;
import java.math.BigInteger;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.SecureRandom;
import java.security.cert.Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.apache.ratis.proto.RaftProtos.GroupListReplyProto;
import org.apache.ratis.proto.RaftProtos.GroupListRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.netty.NettyProtos.RaftNettyServerReplyProto;
import org.apache.ratis.proto.netty.NettyProtos.RaftNettyServerRequestProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the tests of the connections with TLS, and checks who is accepted. */
class PeerTlsIT extends PeerConnectionsTest {
    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final char[] PASSWORD = "changeit".toCharArray();
    private static final RaftNettyServerRequestProto VOTE = RaftNettyServerRequestProto.newBuilder()
            .setRequestVoteRequest(RequestVoteRequestProto.getDefaultInstance())
            .build();
    private static final RaftNettyServerRequestProto PROBE = RaftNettyServerRequestProto.newBuilder()
            .setGroupListRequest(GroupListRequestProto.getDefaultInstance())
            .build();

    /** Contains the authority of the nodes, and certificates that it has signed. */
    private static KeyStore ours;

    private static KeyStore foreign;

    @BeforeAll
    static void makeCertificates() throws Exception {
        GeneralName loopback = new GeneralName(GeneralName.iPAddress, "127.0.0.1");
        ours = keys(Map.of(
                "node", loopback,
                "wildcard", new GeneralName(GeneralName.dNSName, "*.locks.example"),
                "application", new GeneralName(GeneralName.dNSName, "shop"),
                "new", new GeneralName(GeneralName.dNSName, "localhost")));
        foreign = keys(Map.of("node", loopback));
    }

    private static KeyStore keys(Map<String, GeneralName> hostsByAlias) throws Exception {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
        generator.initialize(256);
        KeyPair signer = generator.generateKeyPair();
        Certificate authority = sign("ca", signer, signer, Extension.basicConstraints, new BasicConstraints(true));
        KeyStore keys = KeyStore.getInstance("PKCS12");
        keys.load(null, null);
        keys.setCertificateEntry("ca", authority);
        for (Map.Entry<String, GeneralName> it : hostsByAlias.entrySet()) {
            KeyPair own = generator.generateKeyPair();
            Certificate signed =
                    sign(it.getKey(), own, signer, Extension.subjectAlternativeName, new GeneralNames(it.getValue()));
            keys.setKeyEntry(it.getKey(), own.getPrivate(), PASSWORD, new Certificate[] {signed, authority});
        }
        return keys;
    }

    private static Certificate sign(
            String name, KeyPair own, KeyPair signer, ASN1ObjectIdentifier extension, ASN1Encodable value)
            throws Exception {
        X509v3CertificateBuilder draft = new JcaX509v3CertificateBuilder(
                        new X500Name("CN=ca"),
                        new BigInteger(64, new SecureRandom()),
                        Date.from(Instant.EPOCH),
                        Date.from(Instant.now().plus(Duration.ofDays(90))),
                        new X500Name("CN=" + name),
                        own.getPublic())
                .addExtension(extension, false, value);
        return new JcaX509CertificateConverter()
                .getCertificate(draft.build(new JcaContentSignerBuilder("SHA256withECDSA").build(signer.getPrivate())));
    }

    private static PeerTls tls(KeyStore keys, String alias, boolean isRequired) {
        try {
            KeyStore own = KeyStore.getInstance("PKCS12");
            own.load(null, null);
            own.setKeyEntry(alias, keys.getKey(alias, PASSWORD), PASSWORD, keys.getCertificateChain(alias));
            KeyManagerFactory key = KeyManagerFactory.getInstance("PKIX");
            key.init(own, PASSWORD);
            KeyStore authority = KeyStore.getInstance("PKCS12");
            authority.load(null, null);
            authority.setCertificateEntry("ca", Objects.requireNonNull(keys.getCertificate("ca")));
            TrustManagerFactory trusted = TrustManagerFactory.getInstance("PKIX");
            trusted.init(authority);
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(key.getKeyManagers(), trusted.getTrustManagers(), null);
            PeerTls tls = PeerTls.of(context, isRequired);
            tls.addMembers(List.of("127.0.0.1:7411", "n1.locks.example:7411"));
            return tls;
        } catch (GeneralSecurityException | IOException e) {
            throw new IllegalStateException(e);
        }
    }

    @Override
    PeerTls tls() {
        return tls(ours, "node", false);
    }

    private static RaftNettyServerReplyProto answer(RaftNettyServerRequestProto request) {
        return request.hasGroupListRequest()
                ? RaftNettyServerReplyProto.newBuilder()
                        .setGroupListReply(GroupListReplyProto.getDefaultInstance())
                        .build()
                : RaftNettyServerReplyProto.newBuilder()
                        .setRequestVoteReply(RequestVoteReplyProto.getDefaultInstance())
                        .build();
    }

    /** Sends a request from one node to another. */
    private static RaftNettyServerReplyProto ask(PeerTls from, PeerTls to, RaftNettyServerRequestProto request)
            throws IOException {
        int port;
        try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            port = free.getLocalPort();
        }
        try (RaftPortListener listener =
                new RaftPortListener(PeerTlsIT::answer, "127.0.0.1:7401", to, new RaftPortCounts(), PATIENCE)) {
            listener.listen(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
            try (PeerConnection connection = PeerConnection.open("127.0.0.1:" + port, from, PATIENCE)) {
                return connection.ask(request, PATIENCE, reply -> {});
            }
        }
    }

    @Test
    void members_accept_each_other() throws Exception {
        PeerTls node = tls(ours, "node", true);

        assertThat(ask(node, node, VOTE).hasRequestVoteReply()).isTrue();
        assertThat(ask(tls(ours, "wildcard", true), node, VOTE).hasRequestVoteReply())
                .isTrue();
    }

    @Test
    void a_removed_member_is_refused_by_its_host_or_its_key_also_on_an_open_connection() throws Exception {
        PeerTls node = tls(ours, "node", true);
        String key = FormerMembers.keyOf(Objects.requireNonNull(ours.getCertificate("wildcard")));
        int port = Ports.free();
        try (RaftPortListener listener =
                new RaftPortListener(PeerTlsIT::answer, "127.0.0.1:7401", node, new RaftPortCounts(), PATIENCE)) {
            listener.listen(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
            for (FormerMembers removed : List.of(
                    new FormerMembers(Set.of("n1.locks.example"), Set.of()),
                    new FormerMembers(Set.of(), Set.of(key)))) {
                node.refuse(FormerMembers.NONE);
                try (PeerConnection open =
                        PeerConnection.open("127.0.0.1:" + port, tls(ours, "wildcard", true), PATIENCE)) {
                    assertThat(open.ask(VOTE, PATIENCE, reply -> {}).hasRequestVoteReply())
                            .isTrue();

                    node.refuse(removed);

                    assertThatThrownBy(() -> open.ask(VOTE, PATIENCE, reply -> {}))
                            .hasMessageContaining("CN=wildcard");
                }
            }
        }
    }

    @Test
    void a_node_follows_a_leader_that_was_added_while_it_was_stopped(@TempDir Path data) throws Exception {
        try (Replicas replicas =
                Replicas.of(data, 3).withTls(id -> tls(ours, id.equals("n4") ? "new" : "node", true))) {
            replicas.startAll();
            replicas.commit(Replicas.acquire("before", "owner"));
            replicas.agreement();
            RaftNodeConfig withoutN4 = replicas.config("n3");
            replicas.stop(replicas.get("n3"));
            RaftNodeConfig.Member n4 = replicas.startNew("n4", "localhost");
            // On a busy machine, the leader can change during each step.
            await().atMost(PATIENCE.multipliedBy(3))
                    .pollInSameThread()
                    .ignoreExceptions()
                    .until(() -> {
                        RaftNode leader = replicas.leader().node();
                        if (!leader.members().contains(n4)) {
                            var unused = leader.addMember(n4, PATIENCE);
                        }
                        var unusedResult = leader.transferLeadership("n4", PATIENCE);
                        return replicas.leader().id().equals("n4");
                    });
            replicas.commit(Replicas.acquire("after", "owner"));

            Replicas.Replica n3 = replicas.start(withoutN4, new Recorder());

            await().atMost(PATIENCE.multipliedBy(2)).until(() -> {
                n3.node().poll();
                return n3.tokenOf("after").isPresent();
            });
        }
    }

    @Test
    void a_node_without_tls_is_refused_if_tls_is_required_and_learns_why() {
        PeerTls required = tls(ours, "node", true);

        assertThatThrownBy(() -> ask(PeerTls.none(), required, VOTE))
                .isInstanceOf(RefusedException.class)
                .hasMessageContaining("does not use TLS, which tls.raft requires");
        assertThatThrownBy(() -> ask(required, PeerTls.none(), VOTE)).isInstanceOf(IOException.class);
    }

    @Test
    void nodes_with_and_without_tls_can_talk_while_it_is_optional() throws Exception {
        PeerTls optional = tls(ours, "node", false);

        assertThat(ask(optional, PeerTls.none(), VOTE).hasRequestVoteReply()).isTrue();
        assertThat(ask(PeerTls.none(), optional, VOTE).hasRequestVoteReply()).isTrue();
        assertThat(ask(optional, tls(ours, "node", true), VOTE).hasRequestVoteReply())
                .isTrue();
    }

    @Test
    void a_certificate_of_another_authority_is_refused_by_both_sides() {
        PeerTls node = tls(ours, "node", true);
        PeerTls stranger = tls(foreign, "node", true);

        assertThatThrownBy(() -> ask(stranger, node, PROBE)).isInstanceOf(IOException.class);
        assertThatThrownBy(() -> ask(node, stranger, PROBE)).isInstanceOf(IOException.class);
    }

    @Test
    void an_application_with_a_certificate_of_the_authority_can_only_ask_for_the_members() throws Exception {
        PeerTls node = tls(ours, "node", true);
        PeerTls application = tls(ours, "application", true);

        assertThat(ask(application, node, PROBE).hasGroupListReply()).isTrue();
        assertThatThrownBy(() -> ask(application, node, VOTE))
                .isInstanceOf(RefusedException.class)
                .hasMessageContaining("CN=application is for the hosts [shop]");
        assertThatThrownBy(() -> ask(node, application, PROBE)).hasMessageContaining("is for the hosts [shop]");
    }

    @Test
    void an_application_cannot_send_a_large_request() {
        RaftNettyServerRequestProto large = RaftNettyServerRequestProto.newBuilder()
                .setGroupListRequest(GroupListRequestProto.newBuilder()
                        .setRpcRequest(RaftRpcRequestProto.newBuilder()
                                .setRequestorId(ByteString.copyFrom(new byte[1 << 16]))))
                .build();

        assertThatThrownBy(() -> ask(tls(ours, "application", true), tls(ours, "node", true), large))
                .isInstanceOf(IOException.class)
                .isNotInstanceOf(RefusedException.class);
    }
}
