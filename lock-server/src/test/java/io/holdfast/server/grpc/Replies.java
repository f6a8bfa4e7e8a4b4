package io.holdfast.server.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/**
 * Collects the responses of a stream.
 *
 * @param <A> kind of answer
 */
public final class Replies<A> implements StreamObserver<A> {
    final BlockingQueue<A> answers = new LinkedBlockingQueue<>();
    private final BlockingQueue<String> ends = new LinkedBlockingQueue<>();

    public A next() throws InterruptedException {
        A answer = answers.poll(20, TimeUnit.SECONDS);
        assertThat(answer).isNotNull();
        return answer;
    }

    /** The reason why it ended, or "completed". */
    public String end() throws InterruptedException {
        String end = ends.poll(20, TimeUnit.SECONDS);
        assertThat(end).isNotNull();
        return end;
    }

    @Override
    public void onNext(A answer) {
        answers.add(answer);
    }

    @Override
    public void onError(Throwable failure) {
        ends.add(TestPort.infoOf((StatusRuntimeException) failure).getReason());
    }

    @Override
    public void onCompleted() {
        ends.add("completed");
    }
}
