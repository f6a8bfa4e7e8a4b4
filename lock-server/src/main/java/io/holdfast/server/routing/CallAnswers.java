package io.holdfast.server.routing;

import io.grpc.MethodDescriptor;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.holdfast.server.error.StatusMapper;
import java.util.concurrent.CompletionStage;

/** Answers the calls that this node serves without the leader. */
public final class CallAnswers {
    private CallAnswers() {}

    /** Sends a result, or its failure as an error of the API. */
    public static <A> void answer(MethodDescriptor<?, A> method, StreamObserver<A> out, CompletionStage<A> result) {
        ignoreCancellation(out);
        var unused = result.whenComplete((response, failure) -> {
            if (failure == null) {
                out.onNext(response);
                out.onCompleted();
            } else {
                out.onError(StatusMapper.of(failure, method.getFullMethodName()));
            }
        });
    }

    /** Without a handler, the response to a call that its client has cancelled would throw an exception. */
    private static void ignoreCancellation(StreamObserver<?> out) {
        if (out instanceof ServerCallStreamObserver<?> call) {
            call.setOnCancelHandler(() -> {});
        }
    }
}
