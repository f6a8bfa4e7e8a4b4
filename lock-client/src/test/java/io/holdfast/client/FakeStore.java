package io.holdfast.client;

import io.holdfast.v1.AcquireRequest;
import io.holdfast.v1.AcquireResponse;
import io.holdfast.v1.GiveUpRequest;
import io.holdfast.v1.GiveUpResponse;
import io.holdfast.v1.NotHeld;
import io.holdfast.v1.Owner;
import io.holdfast.v1.ReleaseAllResponse;
import io.holdfast.v1.ReleaseRequest;
import io.holdfast.v1.ReleaseResponse;
import io.holdfast.v1.RequestTag;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Lets a {@link FakeCluster} grant locks, with fair queues and with shared and exclusive holds. Leases expire only if
 * the test says so. This is a small part of the real rules.
 */
public final class FakeStore {
    private final FakeCluster cluster;
    private final Map<String, List<Held>> holders = new HashMap<>();
    private final Map<String, Map<Owner, Integer>> queues = new HashMap<>();
    private final Set<RequestTag> givenUp = new HashSet<>();
    private long token = 65_536;

    private record Held(Owner owner, long token, int mode) {}

    FakeStore(FakeCluster cluster) {
        this.cluster = cluster;
        cluster.onAcquire = this::acquire;
        cluster.onGiveUp = this::giveUp;
        cluster.onRelease = this::release;
        cluster.onReleaseAll = request -> {
            request.getNamesList()
                    .forEach(name -> release(ReleaseRequest.newBuilder()
                            .setName(name)
                            .setOwner(request.getOwner())
                            .setToken(request.getToken())
                            .build()));
            return ReleaseAllResponse.getDefaultInstance();
        };
    }

    /** Ends all holds, as if their leases had expired. */
    synchronized void takeAll() {
        holders.clear();
        notifyAll();
    }

    /** The number of holders. */
    synchronized int holders(String name) {
        return holders.getOrDefault(name, List.of()).size();
    }

    /** The number of waiting clients. */
    synchronized int waiters(String name) {
        return queues.getOrDefault(name, Map.of()).size();
    }

    private synchronized AcquireResponse acquire(AcquireRequest request) {
        Map<Owner, Integer> queue = queues.computeIfAbsent(request.getName(), name -> new LinkedHashMap<>());
        queue.putIfAbsent(request.getOwner(), request.getTerms().getModeValue());
        long end = System.nanoTime() + (request.getWaitMs() == 0 ? 0 : request.getBlockMs() * 1_000_000);
        while (givenUp.contains(request.getTag()) || !isNext(request.getName(), request.getOwner())) {
            if (givenUp.contains(request.getTag())) {
                queue.remove(request.getOwner());
                return cluster.waiting(request);
            }
            long left = (end - System.nanoTime()) / 1_000_000;
            if (left <= 0) {
                return notNow(request, queue);
            }
            try {
                wait(left);
            } catch (InterruptedException e) {
                throw new IllegalStateException(e);
            }
        }
        queue.remove(request.getOwner());
        token += 65_536;
        holders.computeIfAbsent(request.getName(), name -> new ArrayList<>())
                .add(new Held(request.getOwner(), token, request.getTerms().getModeValue()));
        notifyAll();
        return cluster.granted(request, token);
    }

    private AcquireResponse notNow(AcquireRequest request, Map<Owner, Integer> queue) {
        if (request.getWaitMs() != 0) {
            return cluster.waiting(request);
        }
        queue.remove(request.getOwner());
        return AcquireResponse.newBuilder()
                .setNotGranted(
                        AcquireResponse.NotGranted.newBuilder().setReason(AcquireResponse.NotGranted.Reason.HELD))
                .build();
    }

    private boolean isNext(String name, Owner owner) {
        Map<Owner, Integer> queue = queues.getOrDefault(name, Map.of());
        int mode = queue.getOrDefault(owner, 0);
        boolean isShared = mode == io.holdfast.v1.Lock.Mode.SHARED_VALUE;
        boolean isFree = holders.getOrDefault(name, List.of()).stream().allMatch(it -> isShared && it.mode == mode);
        return isFree && queue.keySet().iterator().next().equals(owner);
    }

    private synchronized GiveUpResponse giveUp(GiveUpRequest request) {
        givenUp.add(request.getTag());
        queues.getOrDefault(request.getName(), new HashMap<>()).remove(request.getOwner());
        notifyAll();
        return holders.getOrDefault(request.getName(), List.of()).stream()
                .filter(it -> it.owner.equals(request.getOwner()))
                .findFirst()
                .map(it -> GiveUpResponse.newBuilder()
                        .setGranted(FakeCluster.hold(request.getName(), it.owner, it.token, 10_000))
                        .build())
                .orElse(GiveUpResponse.getDefaultInstance());
    }

    private synchronized ReleaseResponse release(ReleaseRequest request) {
        boolean wasHeld = holders.getOrDefault(request.getName(), new ArrayList<>())
                .removeIf(it -> it.owner.equals(request.getOwner()) && it.token == request.getToken());
        notifyAll();
        return wasHeld
                ? ReleaseResponse.newBuilder()
                        .setReleased(ReleaseResponse.Released.newBuilder().setToken(request.getToken()))
                        .build()
                : ReleaseResponse.newBuilder()
                        .setNotHeld(NotHeld.getDefaultInstance())
                        .build();
    }
}
