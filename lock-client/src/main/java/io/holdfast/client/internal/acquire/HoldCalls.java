package io.holdfast.client.internal.acquire;

import io.holdfast.client.HoldfastException;
import io.holdfast.client.Owner;
import io.holdfast.client.internal.connect.RequestTags;
import io.holdfast.client.internal.connect.Router;
import io.holdfast.client.internal.lease.HoldRegistry;
import io.holdfast.client.internal.protocol.RequestFields;
import io.holdfast.v1.GiveUpRequest;
import io.holdfast.v1.LockServiceGrpc;
import io.holdfast.v1.RequestTag;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;

/**
 * Sends the calls that create or end holds, so that the {@link HoldRegistry} knows them at every moment. Thread safe.
 */
public final class HoldCalls {
    private final Router router;
    private final RequestTags tags;
    private final HoldRegistry registry;
    private final LateRequests late;

    public HoldCalls(Router router, RequestTags tags, HoldRegistry registry) {
        this.router = router;
        this.tags = tags;
        this.registry = registry;
        this.late = new LateRequests(router.clock(), router.timeout());
    }

    public HoldRegistry registry() {
        return registry;
    }

    /**
     * Announces a call that can return a grant. First cancels earlier requests that could arrive late and end it.
     *
     * @param timeout how long to search for a leader
     * @return the call, which the caller closes
     */
    public HoldRegistry.Obtaining obtaining(Owner owner, List<String> names, Duration timeout)
            throws InterruptedException {
        HoldRegistry.Obtaining call = registry.obtaining(owner, names);
        try {
            for (HoldRegistry.Giving earlier : call.unsettled()) {
                cancel(owner, earlier, timeout);
            }
            return call;
        } catch (InterruptedException | RuntimeException e) {
            call.close();
            throw e;
        }
    }

    /** If the request has not arrived yet, the cluster remembers its tag as given up, and will not execute it. */
    private void cancel(Owner owner, HoldRegistry.Giving earlier, Duration timeout) throws InterruptedException {
        GiveUpRequest request = GiveUpRequest.newBuilder()
                .setOwner(RequestFields.owner(owner))
                .setName(earlier.firstName())
                .setTag(earlier.tag())
                .build();
        try {
            var unused = router.call(LockServiceGrpc.getGiveUpMethod(), request, 0, timeout);
        } catch (HoldfastException.InvalidArgument | HoldfastException.TooLate | HoldfastException.NoSuchSession e) {
            // The request was executed before, or can no longer be executed.
        }
        earlier.noEffect();
    }

    /** A request that can end holds. */
    public interface GivingRequest<T> {
        /** Sends the request, and tells the call which holds have ended. Otherwise none has. */
        T send(RequestTag tag, HoldRegistry.Giving call) throws InterruptedException;
    }

    /**
     * Sends a request that can end holds, with a new tag.
     *
     * @param why what it does to a hold, in words
     */
    public <T> T giving(Owner owner, List<String> names, OptionalLong token, String why, GivingRequest<T> request)
            throws InterruptedException {
        return tags.with(tag -> {
            HoldRegistry.Giving call = registry.giving(owner, names, token, tag, why);
            return send(call, () -> request.send(tag, call));
        });
    }

    /** A request that releases the holds with one token. */
    public interface Release {
        void send(RequestTag tag, Duration timeout) throws InterruptedException;
    }

    /** Releases holds that the application does not have, unless another call of this client has obtained them. */
    void undo(Owner owner, List<String> names, long token, Duration timeout, Release release)
            throws InterruptedException {
        var unused = tags.with(Optional.empty(), timeout, tag -> {
            Optional<HoldRegistry.Giving> call = registry.undoing(owner, names, token, tag);
            return call.isPresent()
                    && send(call.get(), () -> {
                        release.send(tag, timeout);
                        call.get().endedUpTo(token);
                        return true;
                    });
        });
    }

    /** Repeats in the background a release that no node has answered. */
    public void releaseLater(Owner owner, List<String> names, long token, Release release) {
        later(timeout -> {
            try {
                undo(owner, names, token, timeout, release);
            } catch (HoldfastException e) {
                // The locks become free when their lease expires, as the warning of the first attempt says.
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        });
    }

    /** Runs a request in the background, and passes it its timeout. */
    void later(Consumer<Duration> request) {
        late.add(request);
    }

    /** Sends an announced request, and tells the call the result unless the request has done so. */
    public static <T> T send(HoldRegistry.Giving call, Uninterruptibly.Call<T> request) throws InterruptedException {
        boolean isKnown = false;
        try {
            T result = request.run();
            isKnown = true;
            return result;
        } catch (HoldfastException.NoSuchSession e) {
            call.endedUpTo(Long.MAX_VALUE); // also what a repeated request to close the session is told
            throw e;
        } catch (HoldfastException e) {
            isKnown = !e.mayHaveTakenEffect();
            throw e;
        } finally {
            if (isKnown) {
                call.noEffect();
            } else {
                call.unknown();
            }
        }
    }
}
