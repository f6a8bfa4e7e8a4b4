package io.holdfast.server.access;

import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.StatusRuntimeException;
import io.holdfast.server.error.StatusMapper;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A call that has arrived before the node knows the permissions. It starts as soon as the node knows them, or when it
 * has waited long enough to be refused. This object guards its fields and keeps the events of the call in order.
 */
final class DeferredCall<Q> extends ServerCall.Listener<Q> {
    private static final Executor LATER = CompletableFuture.delayedExecutor(25, TimeUnit.MILLISECONDS);

    private final ServerCall<Q, ?> call;
    private final BooleanSupplier isDue;
    private final Supplier<ServerCall.Listener<Q>> start;
    private final Context context = Context.current();

    private final List<Consumer<ServerCall.Listener<Q>>> missed = new ArrayList<>();
    private ServerCall.@Nullable Listener<Q> handler;

    /**
     * Defers a call.
     *
     * @param isDue whether the call has waited long enough
     * @param start starts or refuses the call
     */
    DeferredCall(ServerCall<Q, ?> call, BooleanSupplier isDue, Supplier<ServerCall.Listener<Q>> start) {
        this.call = call;
        this.isDue = isDue;
        this.start = start;
        LATER.execute(this::poll);
    }

    private void poll() {
        if (context.isCancelled()) {
            return;
        }
        if (isDue.getAsBoolean()) {
            context.run(this::start);
        } else {
            LATER.execute(this::poll);
        }
    }

    private synchronized void start() {
        try {
            ServerCall.Listener<Q> started = start.get();
            handler = started;
            List.copyOf(missed).forEach(event -> event.accept(started));
        } catch (RuntimeException e) {
            onCancel();
            handler = new ServerCall.Listener<>() {};
            StatusRuntimeException status =
                    StatusMapper.of(e, call.getMethodDescriptor().getFullMethodName());
            call.close(status.getStatus(), Objects.requireNonNullElseGet(status.getTrailers(), Metadata::new));
        } finally {
            missed.clear();
        }
    }

    private synchronized void deliver(Consumer<ServerCall.Listener<Q>> event) {
        if (handler == null) {
            missed.add(event);
        } else {
            event.accept(handler);
        }
    }

    @Override
    public void onMessage(Q message) {
        deliver(it -> it.onMessage(message));
    }

    @Override
    public void onHalfClose() {
        deliver(ServerCall.Listener::onHalfClose);
    }

    @Override
    public void onCancel() {
        deliver(ServerCall.Listener::onCancel);
    }

    @Override
    public void onComplete() {
        deliver(ServerCall.Listener::onComplete);
    }

    @Override
    public void onReady() {
        deliver(ServerCall.Listener::onReady);
    }
}
