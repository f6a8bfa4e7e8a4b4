package io.holdfast.client.internal.acquire;

import io.holdfast.client.Acquisition;
import io.holdfast.client.ClientObserver;
import io.holdfast.client.Loss;
import io.holdfast.guard.internal.GuardRefusals;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Passes each call on to several observers. What they throw is logged, and does not affect a lock. */
public record ObserverGroup(List<ClientObserver> observers) implements ClientObserver {
    private static final Logger LOG = LoggerFactory.getLogger(ObserverGroup.class);

    /** The groups of all open clients. */
    private static final List<ObserverGroup> LISTENING = new CopyOnWriteArrayList<>();

    private static <T> void each(List<T> observers, Consumer<T> call) {
        for (T observer : observers) {
            try {
                call.accept(observer);
            } catch (RuntimeException e) {
                LOG.error("The observer {} failed", observer, e);
            }
        }
    }

    @Override
    public Asked asked(List<String> names) {
        List<Asked> asked = new ArrayList<>();
        each(observers, it -> asked.add(it.asked(names)));
        return new Asked() {
            @Override
            public String traceparent() {
                List<String> spans = new ArrayList<>();
                each(asked, it -> spans.add(it.traceparent()));
                return spans.stream().filter(it -> !it.isEmpty()).findFirst().orElse("");
            }

            @Override
            public void metHolder(String traceparent) {
                each(asked, it -> it.metHolder(traceparent));
            }

            @Override
            public void granted(long token) {
                each(asked, it -> it.granted(token));
            }

            @Override
            public void refused(Acquisition.Reason reason) {
                each(asked, it -> it.refused(reason));
            }

            @Override
            public void failed(Exception why) {
                each(asked, it -> it.failed(why));
            }
        };
    }

    @Override
    public void held(String name) {
        each(observers, it -> it.held(name));
    }

    @Override
    public Holding holding(List<String> names, long token) {
        List<Holding> holdings = new ArrayList<>();
        each(observers, it -> holdings.add(it.holding(names, token)));
        return loss -> each(holdings, it -> it.ended(loss));
    }

    /** Passes the refusals of guards on to these observers, until {@link #stopListening} is called. */
    public void listenToGuards() {
        LISTENING.add(this);
        GuardRefusals.reportTo((resource, token, newest) -> each(
                LISTENING.stream()
                        .flatMap(it -> it.observers.stream())
                        .distinct()
                        .toList(),
                it -> it.writeRefused(resource, token, newest)));
    }

    /** Ends {@link #listenToGuards}. */
    public void stopListening() {
        LISTENING.remove(this); // removes only one of several equal groups
    }

    @Override
    public void heldNoMore(String name, Duration held) {
        each(observers, it -> it.heldNoMore(name, held));
    }

    @Override
    public void lost(String name, Loss reason) {
        each(observers, it -> it.lost(name, reason));
    }

    @Override
    public void renewed(int leases, Duration took) {
        each(observers, it -> it.renewed(leases, took));
    }

    @Override
    public void notRenewed(int leases) {
        each(observers, it -> it.notRenewed(leases));
    }
}
