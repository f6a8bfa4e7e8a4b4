package io.holdfast.client.internal.connect;

import com.google.protobuf.MessageLite;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.protobuf.StatusProto;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import io.holdfast.v1.CallAnswers;
import io.holdfast.v1.CallServiceGrpc;
import io.holdfast.v1.Calls;
import java.io.IOException;
import java.util.List;

/** Passes the calls of a shared stream to other services, as a node does. */
final class FakeCallService extends CallServiceGrpc.CallServiceImplBase implements AutoCloseable {
    private final Server server;
    private final ManagedChannel channel;

    FakeCallService(List<ServerServiceDefinition> services) throws IOException {
        String name = InProcessServerBuilder.generateName();
        server = InProcessServerBuilder.forName(name)
                .addServices(services)
                .build()
                .start();
        channel = InProcessChannelBuilder.forName(name).build();
    }

    @Override
    public StreamObserver<Calls> carryCalls(StreamObserver<CallAnswers> out) {
        return new StreamObserver<>() {
            @Override
            public void onNext(Calls message) {
                for (Calls.Call call : message.getCallsList()) {
                    forward(method(call.getMethod()), call, out);
                }
            }

            @Override
            public void onError(Throwable failure) {}

            @Override
            public void onCompleted() {}
        };
    }

    private MethodDescriptor<?, ?> method(String name) {
        return server.getServices().stream()
                .flatMap(it -> it.getServiceDescriptor().getMethods().stream())
                .filter(it -> it.getFullMethodName().equals(name))
                .findFirst()
                .orElseThrow();
    }

    private <Q, R> void forward(MethodDescriptor<Q, R> method, Calls.Call call, StreamObserver<CallAnswers> out) {
        Q request = method.parseRequest(call.getRequest().newInput());
        ClientCalls.asyncUnaryCall(channel.newCall(method, CallOptions.DEFAULT), request, new StreamObserver<R>() {
            @Override
            public void onNext(R response) {
                send(CallAnswers.Answer.newBuilder().setResponse(((MessageLite) response).toByteString()));
            }

            @Override
            public void onError(Throwable failure) {
                com.google.rpc.Status status = StatusProto.fromStatusAndTrailers(
                        Status.fromThrowable(failure), Status.trailersFromThrowable(failure));
                send(CallAnswers.Answer.newBuilder().setError(status.toByteString()));
            }

            @Override
            public void onCompleted() {}

            private void send(CallAnswers.Answer.Builder answer) {
                synchronized (out) {
                    out.onNext(CallAnswers.newBuilder()
                            .addAnswers(answer.setNumber(call.getNumber()))
                            .build());
                }
            }
        });
    }

    @Override
    public void close() {
        channel.shutdownNow();
        server.shutdownNow();
    }
}
