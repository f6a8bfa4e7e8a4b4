package io.holdfast.server.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.StatusProto;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import io.holdfast.server.grpc.Replies;
import io.holdfast.server.grpc.Requests;
import io.holdfast.server.grpc.TestPort;
import io.holdfast.v1.CallAnswers;
import io.holdfast.v1.CallServiceGrpc;
import io.holdfast.v1.Calls;
import io.holdfast.v1.ClusterServiceGrpc;
import io.holdfast.v1.GetNodeStatusRequest;
import io.holdfast.v1.KeepAliveRequest;
import io.holdfast.v1.KeepAliveResponse;
import io.holdfast.v1.RenewLeasesRequest;
import io.holdfast.v1.SessionServiceGrpc;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A port that asks for access tokens. */
class AccessTokensTest {
    private static final String TOKEN = "a-token-0123456789";

    @TempDir
    Path folder;

    private Path file;
    private TestPort port;
    private Channel channel;

    @BeforeEach
    void open() throws IOException {
        file = Files.writeString(folder.resolve("tokens"), TOKEN + "\n");
        port = TestPort.leading(
                PortSecurity.plain(new AccessControl(Optional.of(AccessTokens.in(file)), AuditLog.NONE)));
        channel = ClientInterceptors.intercept(
                port.channel, MetadataUtils.newAttachHeadersInterceptor(AccessControl.headers(TOKEN)));
    }

    @AfterEach
    void close() {
        port.close();
    }

    @Test
    void a_removed_token_no_longer_works_on_open_streams() throws Exception {
        Replies<KeepAliveResponse> renewed = new Replies<>();
        StreamObserver<KeepAliveRequest> renewals =
                SessionServiceGrpc.newStub(channel).keepAlive(renewed);
        renewals.onNext(renewal(1));
        assertThat(renewed.next().getNumber()).isOne();
        Replies<CallAnswers> answered = new Replies<>();
        StreamObserver<Calls> calls = CallServiceGrpc.newStub(channel).carryCalls(answered);
        calls.onNext(nodeStatus(1));
        assertThat(answered.next().getAnswers(0).hasError()).isFalse();

        Files.writeString(file, "another-" + TOKEN + "\n");
        await().until(this::isDenied);

        renewals.onNext(renewal(2));
        assertThat(renewed.end()).isEqualTo("ACCESS_DENIED");
        calls.onNext(nodeStatus(2));
        var refusal = StatusProto.toStatusRuntimeException(
                com.google.rpc.Status.parseFrom(answered.next().getAnswers(0).getError()));
        assertThat(TestPort.infoOf(refusal).getReason()).isEqualTo("ACCESS_DENIED");
    }

    @ParameterizedTest
    @ValueSource(strings = {"UTF-8", "ISO-8859-1"})
    void a_comment_can_follow_a_token_in_each_usual_encoding(String encoding) throws IOException {
        String text = "# für alle\r\nfirst-token-0123456789  # Jürgen\r\nsecond#token-0123456789\t#old\r\n";
        AccessTokens tokens =
                AccessTokens.in(Files.writeString(folder.resolve("other"), text, Charset.forName(encoding)));

        assertThat(tokens.own()).contains("first-token-0123456789");
        assertThat(tokens.content().principals()).containsKey(AccessTokens.hash("second#token-0123456789"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"UTF-16", "x-UTF-16LE-BOM", "UTF-16LE", "UTF-16BE"})
    void a_file_in_utf_16_is_refused(String encoding) throws IOException {
        Path file = Files.writeString(
                folder.resolve("other"), "# all\r\nfirst-token-0123456789\r\n", Charset.forName(encoding));

        assertThatThrownBy(() -> AccessTokens.in(file)).hasMessageContaining("save the file as UTF-8");
    }

    @Test
    void each_token_gets_a_principal_whose_name_the_file_states_or_nobody_can_expect() throws IOException {
        Path file = Files.write(
                folder.resolve("other"),
                List.of(
                        "principal operator admin " + "a".repeat(64),
                        "sha256 " + "b".repeat(64),
                        "metrics " + "c".repeat(64),
                        "sha256 " + "d".repeat(64),
                        "withdrawn " + "d".repeat(64),
                        "host n1 " + "e".repeat(64)));

        assertThat(AccessTokens.in(file).content().principals().values())
                .map(it -> it.getName() + " " + it.getPermissionsCount())
                .containsExactly("operator 1", "admin-bbbbbbbbbbbb 1", "metrics-cccccccccccc 0");
    }

    @Test
    void the_import_withdraws_the_key_of_a_host_that_was_removed_during_the_upgrade() throws IOException {
        Path file = Files.write(
                folder.resolve("other"), List.of(TOKEN, "host n1 " + "a".repeat(64), "host n3 " + "b".repeat(64)));

        assertThat(AccessTokens.in(file).content().toImport("n1"::equals).getWithdrawnList())
                .containsExactly("b".repeat(64));
    }

    private boolean isDenied() {
        StatusRuntimeException failure = catchThrowableOfType(
                StatusRuntimeException.class,
                () -> ClusterServiceGrpc.newBlockingStub(channel)
                        .getNodeStatus(GetNodeStatusRequest.getDefaultInstance()));
        return failure != null && TestPort.infoOf(failure).getReason().equals("ACCESS_DENIED");
    }

    private static KeepAliveRequest renewal(long number) {
        return KeepAliveRequest.newBuilder()
                .setNumber(number)
                .setLeases(RenewLeasesRequest.newBuilder().addSessionIds(Requests.id(1)))
                .build();
    }

    private static Calls nodeStatus(long number) {
        return Calls.newBuilder()
                .addCalls(Calls.Call.newBuilder()
                        .setNumber(number)
                        .setMethod(ClusterServiceGrpc.getGetNodeStatusMethod().getFullMethodName()))
                .build();
    }
}
