package io.holdfast.server.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.holdfast.server.config.ConfigFile;
import io.holdfast.server.net.ClientLimits;
import io.holdfast.v1.LockServiceGrpc;
import io.holdfast.v1.RevokeRequest;
import io.holdfast.v1.RevokeResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AuditLogTest {
    @TempDir
    Path folder;

    @Test
    void a_forced_release_has_a_line_although_its_client_leaves_before_the_answer() throws Exception {
        Path config = Files.writeString(folder.resolve("config.yaml"), """
            cluster: test
            node: n1
            data: data
            members: [{id: n1, client: "127.0.0.1:7401", raft: "127.0.0.1:7411"}]
            audit: {file: audit.log}
            """);
        try (AuditLog audit = AuditLog.of(ConfigFile.load(config))) {
            audit.open();
            AtomicReference<ServerCall<RevokeRequest, RevokeResponse>> handled = new AtomicReference<>();
            PermissionCheck check = new PermissionCheck(new AccessControl(Optional.empty(), audit), ClientLimits.NONE);
            ServerCall.Listener<RevokeRequest> listener = CallProperties.begin(Context.ROOT, new Metadata(), null)
                    .call(() -> check.interceptCall(new RevokeCall(), new Metadata(), (call, headers) -> {
                        handled.set(call);
                        return new ServerCall.Listener<>() {};
                    }));
            listener.onMessage(RevokeRequest.newBuilder().setName("orders/1").build());

            listener.onCancel();
            Objects.requireNonNull(handled.get()).close(Status.OK, new Metadata());
        }

        assertThat(Files.readAllLines(folder.resolve("audit.log.0")))
                .singleElement()
                .asString()
                .contains("LockService/Revoke", "orders/1", "OUTCOME_UNKNOWN", "the client left");
    }

    private static final class RevokeCall extends ServerCall<RevokeRequest, RevokeResponse> {
        @Override
        public void request(int messages) {}

        @Override
        public void sendHeaders(Metadata headers) {}

        @Override
        public void sendMessage(RevokeResponse response) {}

        @Override
        public void close(Status status, Metadata trailers) {}

        @Override
        public boolean isCancelled() {
            return false;
        }

        @Override
        public MethodDescriptor<RevokeRequest, RevokeResponse> getMethodDescriptor() {
            return LockServiceGrpc.getRevokeMethod();
        }
    }
}
