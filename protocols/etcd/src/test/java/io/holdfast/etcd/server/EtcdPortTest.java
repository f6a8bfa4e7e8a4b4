package io.holdfast.etcd.server;

import static io.holdfast.etcd.keyspace.KeyRange.bytes;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import io.holdfast.etcd.keyspace.EtcdError;
import io.holdfast.etcd.keyspace.EtcdTable;
import io.holdfast.etcd.server.EtcdTestClient.Protocol;
import io.holdfast.etcd.server.EtcdTestClient.Responses;
import io.holdfast.etcd.v1.AuthenticateRequest;
import io.holdfast.etcd.v1.CampaignRequest;
import io.holdfast.etcd.v1.CompactionRequest;
import io.holdfast.etcd.v1.DeleteRangeRequest;
import io.holdfast.etcd.v1.EmptyRequest;
import io.holdfast.etcd.v1.EtcdCommand;
import io.holdfast.etcd.v1.HealthRequest;
import io.holdfast.etcd.v1.LeaderKey;
import io.holdfast.etcd.v1.LeaderRequest;
import io.holdfast.etcd.v1.LeaseGrantRequest;
import io.holdfast.etcd.v1.LeaseId;
import io.holdfast.etcd.v1.LockRequest;
import io.holdfast.etcd.v1.ProclaimRequest;
import io.holdfast.etcd.v1.PutRequest;
import io.holdfast.etcd.v1.RangeRequest;
import io.holdfast.etcd.v1.RequestOp;
import io.holdfast.etcd.v1.TxnRequest;
import io.holdfast.etcd.v1.WatchCancelRequest;
import io.holdfast.etcd.v1.WatchCreateRequest;
import io.holdfast.etcd.v1.WatchRequest;
import io.holdfast.port.ClientActivity;
import io.holdfast.port.NodeMemory;
import io.holdfast.port.PortCaller;
import io.holdfast.port.ProtocolPort.Refusal;
import io.netty.handler.codec.http2.Http2FrameTypes;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.Arrays;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What the port does beyond the answers of etcd, which {@link EtcdComparisonIT} compares. */
class EtcdPortTest {
    private final InMemoryNode node = new InMemoryNode();
    private EtcdTestClient client = new EtcdTestClient(Protocol.GRPC, node.port);

    private void use(Protocol protocol) {
        client.close();
        client = new EtcdTestClient(protocol, node.port);
    }

    @AfterEach
    void all_memory_is_returned() {
        client.close();
        node.close();
        assertThat(node.buffers.bytes()).isZero();
        assertThat(node.protocolPort().hasSubscribers()).isFalse();
    }

    @Test
    void a_burst_of_large_requests_is_served_in_turn_and_its_rest_is_refused_with_the_cause() {
        var large = put("key", "v".repeat(200_000));
        JsonObject overloaded = EtcdTestClient.error(EtcdError.OVERLOADED.code().number(), EtcdError.OVERLOADED.text());
        List<Responses> calls =
                Stream.generate(() -> client.open("kv/put", large)).limit(400).toList();

        List<JsonObject> errors = calls.stream()
                .map(Responses::next)
                .filter(it -> !it.has("header"))
                .toList();

        assertThat(errors).hasSizeLessThan(200).allMatch(overloaded::equals);
    }

    @Test
    void a_large_request_that_times_out_before_its_turn_leaves_no_memory() throws IOException {
        node.buffers = new NodeMemory(512 << 10);
        byte[] request = Http2Frames.framed(put("key", "v".repeat(100_000)));
        try (Http2Frames second = new Http2Frames(node.port)) {
            try (Http2Frames first = new Http2Frames(node.port)) {
                first.begin("/etcdserverpb.KV/Put", request);
                until(() -> node.buffers.bytes() > 4000);
                second.begin("/etcdserverpb.KV/Put", request, "grpc-timeout", "200m");
                assertThat(second.status()).isEqualTo("4");
            }
            until(() -> node.buffers.bytes() == 0);
        }
    }

    // ---- locks and elections

    @ParameterizedTest
    @EnumSource
    void a_lock_call_waits_for_a_client_of_holdfast_and_returns_the_token(Protocol protocol) {
        use(protocol);
        Responses lock = waitingLock();

        node.apply(node.store.releaseCommand("job", "java"));

        assertThat(revision(lock.next()))
                .isEqualTo(node.store.holders("job").getFirst().token().value());
    }

    @ParameterizedTest
    @EnumSource
    void a_cancelled_lock_call_leaves_the_queue(Protocol protocol) {
        use(protocol);

        waitingLock().close();

        until(() -> node.waiters() == 0);
    }

    @Test
    void a_lock_call_with_an_unknown_outcome_leaves_the_queue() {
        grant(10);
        node.losesReplies = true;

        assertError(client.call("lock/lock", lock(10)), EtcdError.TIMED_OUT);

        assertThat(node.store.holders("job")).isEmpty();
    }

    @Test
    void a_node_that_is_behind_does_not_report_a_grant_whose_lease_has_ended() {
        Responses lock = waitingLock();
        node.dropsMessages = true;
        node.apply(node.store.releaseCommand("job", "java"));
        node.passSeconds(60);

        node.protocolPort().onMessagesLost();

        assertError(lock.next(), EtcdError.SESSION_EXPIRED);
    }

    @ParameterizedTest
    @EnumSource
    void an_observer_sees_a_foreign_leader_as_a_gate_and_then_the_candidate(Protocol protocol) {
        use(protocol);
        grant(10);
        node.apply(node.store.acquireCommand("job", "java"));
        Responses leaders = client.open(
                "election/observe",
                LeaderRequest.newBuilder().setName(bytes("job")).build());
        Responses campaign = client.open(
                "election/campaign",
                CampaignRequest.newBuilder()
                        .setName(bytes("job"))
                        .setLease(10)
                        .setValue(bytes("me"))
                        .build());

        assertThat(value(leaders.next())).isEqualTo("holdfast:hidden-38a0963a6364");
        node.apply(node.store.releaseCommand("job", "java"));

        assertThat(value(leaders.next())).isEqualTo("me");
        assertThat(campaign.next().has("leader")).isTrue();
    }

    @Test
    void a_leader_that_proclaims_without_its_lease_still_expires() {
        grant(10);
        long created = revision(client.call("lock/lock", lock(10)));
        LeaderKey.Builder leader = LeaderKey.newBuilder().setKey(bytes("job/a")).setRev(created);

        JsonObject response = client.call(
                "election/proclaim",
                ProclaimRequest.newBuilder().setLeader(leader).build());
        node.passSeconds(60);

        assertThat(response.keySet()).containsExactly("header");
        assertThat(node.store.holders("job")).isEmpty();
    }

    @Test
    void a_lock_call_behind_an_unread_response_is_answered() throws IOException {
        grant(10);
        putDirectly("key", "x".repeat(200_000));
        node.apply(node.store.acquireCommand("job", "java"));
        try (Socket socket = new Socket()) {
            socket.setReceiveBufferSize(4096);
            socket.setSoTimeout(20_000);
            socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), node.port));
            send(
                    socket,
                    "POST /v3/kv/txn",
                    "",
                    EtcdTestClient.print(manyRanges("key", 40)).toString());
            assertThat(socket.getInputStream().read()).isEqualTo('H');
            send(socket, "POST /v3/lock/lock", "Connection: close\r\n", "{\"name\":\"am9i\",\"lease\":10}");
            until(() -> node.waiters() == 1 && node.protocolPort().hasSubscribers());

            node.apply(node.store.releaseCommand("job", "java"));
            grant(11); // the port has had its turn

            String responses = new String(socket.getInputStream().readAllBytes(), UTF_8);
            assertThat(responses.substring(responses.length() - 100)).endsWith("\"key\":\"am9iL2E=\"}");
        }
    }

    // ---- watches

    @Test
    void a_revision_that_is_too_large_for_the_history_ends_only_the_watches_of_its_keys() {
        long first = revision(client.call("kv/put", put("key", "old")));
        for (int i = 10; i < 32; i++) {
            putDirectly("large/" + i, "x".repeat(200_000));
        }
        Responses other = client.open("watch", watch("key", 0));
        Responses affected = client.open("watch", watch("large/31", 0));
        other.next();
        affected.next();

        client.call(
                "kv/deleterange",
                DeleteRangeRequest.newBuilder()
                        .setKey(bytes("large/"))
                        .setRangeEnd(bytes("large0"))
                        .build());
        putDirectly("key", "");

        assertThat(other.next().keySet()).contains("events");
        assertThat(affected.next().keySet()).contains("canceled", "compact_revision");
        RangeRequest.Builder earlier = RangeRequest.newBuilder().setRevision(first);
        assertThat(client.call("kv/range", earlier.setKey(bytes("key")).build()).toString())
                .contains("b2xk");
        assertError(client.call("kv/range", earlier.setKey(bytes("large/10")).build()), EtcdError.COMPACTED);
    }

    @Test
    void progress_is_not_reported_before_the_start_of_a_watch() {
        long start = revision(client.call("kv/put", put("other", ""))) + 10 * 65_536;
        Responses watch = client.open(
                "watch",
                watch("key", start),
                WatchRequest.newBuilder()
                        .setProgressRequest(EmptyRequest.getDefaultInstance())
                        .build());
        watch.next();

        for (int i = 0; i < 10; i++) {
            client.call("kv/put", put("other", ""));
        }

        assertThat(revision(watch.next())).isGreaterThanOrEqualTo(start - 1);
    }

    @Test
    void a_watch_sees_a_write_that_is_executed_before_the_watch_is_confirmed() {
        putDirectly("key", "earlier");
        node.beforeCommand = () -> putDirectly("key", "meanwhile");

        Responses watch = client.open("watch", watch("key", 0));

        long created = revision(watch.next());
        putDirectly("key", "later");
        JsonObject first = watch.next();
        assertThat(value(first.getAsJsonArray("events").get(0).getAsJsonObject()))
                .isEqualTo("meanwhile");
        assertThat(revision(first)).isGreaterThan(created);
    }

    @Test
    void a_watcher_that_does_not_read_holds_little_memory_and_then_gets_every_event() {
        Responses watch = client.open("watch", watch("key", 0));
        watch.next();

        for (int i = 0; i < 100; i++) {
            putDirectly("key", i + " ".repeat(30_000));
        }
        grant(10); // the port has had its turn

        assertThat(node.buffers.bytes()).isLessThan(300_000);
        for (int i = 0; i < 100; i++) {
            assertThat(value(watch.next().getAsJsonArray("events").get(0).getAsJsonObject())
                            .strip())
                    .isEqualTo("" + i);
        }
    }

    @Test
    void at_the_ceiling_the_next_watch_or_waiter_ends_as_unavailable_and_other_requests_are_served() {
        node.buffers = new NodeMemory(Long.MAX_VALUE).part("etcd.max-buffer-bytes", 1 << 20);
        grant(10);
        node.apply(node.store.acquireCommand("job", "java"));
        putDirectly("large", "x".repeat(4_000));
        String limit = "at most 1 MiB at this node (etcd.max-buffer-bytes)";

        Responses watches = client.open("watch", watch("k".repeat(1_000), 0));
        int accepted = 0;
        JsonObject created = watches.next();
        while (created.has("created") && ++accepted < 1_000) {
            created = client.open("watch", watch("k".repeat(1_000), 0)).next();
        }

        assertThat(accepted)
                .as("streams with a watch, and both ends of its range")
                .isEqualTo((1 << 20) / 4_561);
        assertThat(created.toString()).contains(limit, "14");
        assertThat(client.open("watch", watch("short", 0)).next().keySet())
                .as("it takes the last room")
                .contains("created");
        assertThat(client.call("lock/lock", lock(10)).toString()).contains(limit, "14");
        until(() -> node.waiters() == 0);
        LeaderRequest election =
                LeaderRequest.newBuilder().setName(bytes("job")).build();
        assertThat(client.call("election/observe", election).toString()).contains(limit, "14");

        RangeRequest read = RangeRequest.newBuilder().setKey(bytes("large")).build();
        assertThat(client.call("kv/range", read).keySet()).contains("kvs");
        LockRequest free = lock(10).toBuilder().setName(bytes("free")).build();
        assertThat(client.call("lock/lock", free).keySet()).contains("key");
        putDirectly("k".repeat(1_000), "changed");
        assertThat(value(event(watches.next()))).isEqualTo("changed");
    }

    @Test
    void a_waiting_lock_call_is_lasting_memory() {
        waitingLock();

        until(() -> node.buffers.passingBytes() == 0);
        assertThat(node.buffers.bytes()).isGreaterThan(3_000);
    }

    @Test
    void a_watch_outlasts_the_history_unless_it_has_missed_an_event() {
        Responses watch = client.open("watch", watch("key", 0));
        watch.next();
        for (int i = 0; i < 40; i++) {
            client.call("kv/put", put("other", "x".repeat(200_000)));
        }
        long revision = revision(client.call("kv/put", put("other", "")));
        client.call(
                "kv/compaction",
                CompactionRequest.newBuilder().setRevision(revision).build());
        putDirectly("key", "");
        assertThat(watch.next().has("events")).isTrue();

        node.dropsMessages = true;
        for (int i = 0; i < 40; i++) {
            putDirectly("key", "x".repeat(200_000));
        }
        node.protocolPort().onMessagesLost();

        JsonObject response = watch.next();
        while (response.has("events")) { // the watch can have read some before it waited
            response = watch.next();
        }
        assertThat(response.keySet()).contains("canceled", "compact_revision");
    }

    @ParameterizedTest
    @EnumSource
    void progress_follows_the_events_and_requests_are_answered_in_their_order(Protocol protocol) {
        use(protocol);
        long first = revision(client.call("kv/put", put("key", "")));
        long last = revision(client.call("kv/put", put("other", "")));

        Responses watch = client.open(
                "watch",
                watch("gone", 0),
                WatchRequest.newBuilder()
                        .setCancelRequest(WatchCancelRequest.getDefaultInstance())
                        .build(),
                watch("key", first),
                WatchRequest.newBuilder()
                        .setProgressRequest(EmptyRequest.getDefaultInstance())
                        .build());

        assertThat(watch.next().keySet()).containsExactly("header", "created");
        assertThat(watch.next().keySet()).containsExactly("header", "canceled");
        assertThat(watch.next().get("watch_id").getAsString()).isEqualTo("1");
        assertThat(revision(watch.next())).isEqualTo(first);
        assertThat(revision(watch.next())).isEqualTo(last);
    }

    @Test
    void a_watch_of_an_unchanged_key_starts_before_the_history() {
        long put = revision(client.call("kv/put", put("key", "holder")));
        dropHistory();

        Responses watch = client.open("watch", watch("key", put + 1));
        watch.next();
        delete("key");

        assertThat(event(watch.next()).get("type").getAsString()).isEqualTo("DELETE");
    }

    @Test
    void a_watch_of_a_gate_from_before_the_history_gets_its_new_value() {
        node.apply(node.store.acquireCommand("job", "first"), node.store.acquireCommand("job", "java"));
        node.store.waitInQueue("job");
        String gate = node.store.keys("job/").getFirst();
        long seen = node.store.keyspace().revision();
        node.apply(node.store.releaseCommand("job", "first"));
        dropHistory();

        Responses watch = client.open("watch", watch(gate, seen + 1));
        watch.next();

        assertThat(value(event(watch.next()))).isEqualTo("holdfast:hidden-38a0963a6364");
    }

    @Test
    void a_waiter_that_resumes_before_the_history_sees_a_deletion_in_the_history() {
        long put = revision(client.call("kv/put", put("key", "holder")));
        dropHistory();
        for (int i = 0; i < 300; i++) { // more than one read of the history
            putDirectly("other", "");
        }
        long deleted = delete("key");

        Responses watch = client.open("watch", watch("key", put + 1));
        watch.next();

        JsonObject response = watch.next();
        assertThat(event(response).get("type").getAsString()).isEqualTo("DELETE");
        assertThat(revision(response)).isEqualTo(deleted);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_watch_from_a_put_before_the_history_gets_that_put(boolean isChangedBeforeWatch) {
        long put = revision(client.call("kv/put", put("key", "first")));
        dropHistory();
        if (isChangedBeforeWatch) {
            putDirectly("key", "second");
        }

        Responses watch = client.open("watch", watch("key", put));
        watch.next();

        JsonObject first = watch.next();
        assertThat(revision(first)).isEqualTo(put);
        assertThat(value(event(first))).isEqualTo("first");
        putDirectly("key", "second");
        assertThat(value(event(watch.next()))).isEqualTo("second");
    }

    @Test
    void a_watch_from_before_the_history_is_refused_if_an_event_can_be_missing() {
        List<String> keys = List.of("changed", "changed-twice", "deleted", "recreated");
        keys.forEach(key -> putDirectly(key, ""));
        long from = revision(client.call("kv/put", put("range/1", ""))) + 1;
        putDirectly("changed", "");
        putDirectly("changed-twice", "");
        delete("deleted");
        delete("recreated");
        dropHistory();
        putDirectly("changed-twice", "");
        putDirectly("recreated", "");
        WatchRequest.Builder range = watch("range/1", from).toBuilder();
        range.getCreateRequestBuilder().setRangeEnd(bytes("range0"));

        Stream.concat(keys.stream().map(key -> watch(key, from)), Stream.of(range.build()))
                .forEach(request -> {
                    Responses watch = client.open("watch", request);
                    watch.next();
                    assertThat(watch.next().keySet()).as("%s", request).contains("canceled", "compact_revision");
                });
    }

    @Test
    void no_watch_starts_before_the_compaction_of_a_client() {
        long put = revision(client.call("kv/put", put("key", "")));
        dropHistory();
        long compacted = revision(client.call("kv/put", put("other", "")));
        client.call(
                "kv/compaction",
                CompactionRequest.newBuilder().setRevision(compacted).build());

        Responses watch = client.open("watch", watch("key", put + 1));
        watch.next();

        assertThat(watch.next().get("compact_revision").getAsLong()).isEqualTo(compacted);
    }

    @Test
    void revisions_from_before_the_first_watch_are_not_searched_for_its_events() {
        for (int i = 0; i < 1_000; i++) {
            putDirectly("other", "");
        }
        client.open("watch", watch("key", 0)).next();
        grant(10); // the port has scheduled the first read of the watch
        node.awaitTasks();
        node.reads.set(0);

        putDirectly("other", "");

        until(() -> node.reads.get() > 0);
        node.awaitTasks();
        assertThat(node.reads).hasValue(1);
    }

    /** Allocated bytes stand for work here, because they do not depend on the load of the machine. */
    @Test
    @Tag("slow")
    @Tag("extended") // CI has the other tests of watches in this class
    void the_work_for_many_watches_and_one_large_revision_is_their_sum_and_not_their_product() {
        long tenth = allocatedForWatchedDeletion("a/", 100);
        long whole = allocatedForWatchedDeletion("b/", 1_000);

        assertThat(whole).as("bytes for ten times the watches and events").isLessThan(20 * tenth);
    }

    /** Each watch has one of the deleted keys in its range. */
    private long allocatedForWatchedDeletion(String folder, int count) {
        int keys = 4 * count;
        IntStream.range(0, keys).forEach(i -> putDirectly(folder + i + "/key", ""));
        WatchRequest[] requests = IntStream.range(0, count)
                .mapToObj(i -> WatchRequest.newBuilder()
                        .setCreateRequest(WatchCreateRequest.newBuilder()
                                .setKey(bytes(folder + i + "/"))
                                .setRangeEnd(bytes(folder + i + "0")))
                        .build())
                .toArray(WatchRequest[]::new);
        Responses watches = client.open("watch", requests);
        IntStream.range(0, count)
                .forEach(i -> assertThat(watches.next().has("created")).isTrue());
        long before = node.allocatedByPort();

        node.apply(EtcdTable.command(EtcdCommand.newBuilder()
                .setDeleteRange(
                        DeleteRangeRequest.newBuilder().setKey(bytes(folder)).setRangeEnd(bytes(folder + "z")))));

        IntStream.range(0, count)
                .forEach(
                        i -> assertThat(watches.next().getAsJsonArray("events")).hasSize(1));
        return node.allocatedByPort() - before;
    }

    // ---- load

    @ParameterizedTest
    @EnumSource(names = {"OVER_LIMIT", "UNAVAILABLE"})
    void a_watch_that_is_refused_because_of_load_is_delayed_and_misses_nothing(Refusal refusal) {
        AtomicInteger commands = new AtomicInteger();
        AtomicBoolean isOverloaded = new AtomicBoolean(true);
        node.refusal = it -> Optional.of(refusal).filter(any -> commands.incrementAndGet() > 1 && isOverloaded.get());
        Responses watch = client.open("watch", watch("first", 0), watch("second", 0));
        watch.next();
        until(() -> commands.get() > 2 || !node.protocolPort().hasSubscribers());

        putDirectly("second", "2");
        putDirectly("first", "1");
        assertThat(value(event(watch.next()))).isEqualTo("1");

        isOverloaded.set(false);
        assertThat(watch.next().keySet()).contains("created");
        assertThat(value(event(watch.next()))).isEqualTo("2");
    }

    @Test
    void an_observer_and_a_waiter_outlast_a_refusal_because_of_load() {
        Responses lock = waitingLock();
        Set<EtcdCommand.RequestCase> refused = ConcurrentHashMap.newKeySet();
        node.refusal = it -> Optional.of(Refusal.UNAVAILABLE).filter(any -> refused.add(it.getRequestCase()));

        Responses leaders = client.open(
                "election/observe",
                LeaderRequest.newBuilder().setName(bytes("job")).build());
        assertThat(leaders.next().keySet()).contains("kv");
        node.apply(node.store.releaseCommand("job", "java"));

        assertThat(lock.next().keySet()).contains("key");
        assertThat(refused).hasSize(2);
    }

    @Test
    void a_watch_ends_if_its_node_has_no_leader_so_that_its_client_moves() {
        node.hasLeader = false;
        node.refusal = it -> Optional.of(Refusal.UNAVAILABLE);

        assertError(client.call("watch", watch("key", 0)), EtcdError.TIMED_OUT);
    }

    @ParameterizedTest
    @EnumSource
    void renewals_above_the_limit_of_requests_do_not_delay_the_others(Protocol protocol) {
        use(protocol);
        grant(10);
        node.refusal = it ->
                Optional.of(Refusal.OVER_LIMIT).filter(any -> it.getKeepAlive().getID() != 10);

        Responses renewals = client.open("lease/keepalive", lease(7), lease(8), lease(10));

        assertThat(renewal(renewals.next())).isEqualTo("\"10\" \"60\"");
        node.refusal = it -> Optional.empty();
        assertThat(renewal(renewals.next())).isEqualTo("\"7\" null");
        assertThat(renewal(renewals.next())).isEqualTo("\"8\" null");
    }

    @Test
    void a_denied_renewal_is_reported_as_a_lost_lease_and_the_others_continue() {
        node.callers.put("secret", shop("orders/"));
        node.callers.put("other", new PortCaller("other", "other", false, List.of("x"), List.of("x"), false));
        client.metadata.put("token", "other");
        grant(7);
        client.metadata.put("token", "secret");
        grant(10);

        Responses renewals = client.open("lease/keepalive", lease(7), lease(10));

        assertThat(renewal(renewals.next())).isEqualTo("\"7\" null");
        assertThat(renewal(renewals.next())).isEqualTo("\"10\" \"60\"");
        assertThat(node.audit).containsExactly("shop Lease/LeaseKeepAlive");
    }

    // ---- deadlines and stops

    @Test
    void a_lock_call_leaves_the_queue_at_its_deadline_without_a_cancellation() throws IOException {
        grant(10);
        node.apply(node.store.acquireCommand("job", "java"));
        try (Http2Frames frames = new Http2Frames(node.port)) {
            frames.call("/v3lockpb.Lock/Lock", Http2Frames.framed(lock(10)), "grpc-timeout", "100m");

            assertThat(frames.status()).isEqualTo("4");
            until(() -> node.waiters() == 0);
        }
    }

    @ParameterizedTest
    @CsvSource({"2H,7200000", "2M,120000", "2S,2000", "99999999m,99999999", "1001u,2", "1n,1"})
    void a_timeout_has_one_of_the_units_of_grpc(String header, long millis) {
        assertThat(GrpcTimeout.millis(header)).isEqualTo(millis);
    }

    @Test
    void the_gateway_has_deadlines_too_and_refuses_a_malformed_one() throws IOException {
        grant(10);
        node.apply(node.store.acquireCommand("job", "java"));
        String lock = EtcdTestClient.print(lock(10)).toString();

        assertThat(http("POST /v3/lock/lock", "Grpc-Timeout: 5s\r\n", lock)).contains("malformed grpc-timeout");
        assertThat(http("POST /v3/lock/lock", "Grpc-Timeout: 50m\r\n", lock)).startsWith("HTTP/1.1 504");
    }

    @Test
    void a_stream_that_ends_inside_a_request_fails() throws IOException {
        byte[] request = Http2Frames.framed(lease(10));
        try (Http2Frames frames = new Http2Frames(node.port)) {
            frames.call("/etcdserverpb.Lease/LeaseKeepAlive", Arrays.copyOf(request, request.length - 1));

            assertThat(frames.status()).isEqualTo("13");
        }
    }

    @Test
    void a_node_that_stops_sends_goaway_and_still_serves_calls_that_were_under_way() throws IOException {
        try (Http2Frames frames = new Http2Frames(node.port)) {
            frames.await(Http2FrameTypes.SETTINGS);

            var unused = node.protocolPort().drain();

            frames.await(Http2FrameTypes.GO_AWAY);
            frames.call("/etcdserverpb.KV/Put", Http2Frames.framed(put("key", "")));
            assertThat(frames.status()).isEqualTo("0");
        }
    }

    @ParameterizedTest
    @EnumSource
    void a_node_that_stops_answers_running_commands_and_ends_calls_that_wait(Protocol protocol) {
        use(protocol);
        Responses lock = waitingLock();
        Responses watch = client.open("watch", watch("other", 0));
        watch.next();
        AtomicInteger commands = new AtomicInteger();
        CompletableFuture<Boolean> replies = new CompletableFuture<>();
        node.beforeCommand = commands::incrementAndGet;
        node.beforeReply = replies;
        Responses put = client.open("kv/put", put("key", ""));
        Responses renewal = client.open("lease/keepalive", lease(10));
        until(() -> commands.get() == 2);

        CompletableFuture<Void> drained = node.protocolPort().drain().toCompletableFuture();

        assertError(lock.next(), EtcdCall.STOPPED);
        assertThat(node.waiters()).isZero();
        assertError(watch.next(), EtcdCall.STOPPED);
        assertThat(drained).isNotDone();
        replies.complete(true);
        assertThat(put.next().keySet()).contains("header");
        assertThat(renewal.next().keySet()).contains("TTL");
        until(drained::isDone);
    }

    @Test
    void a_restored_cluster_has_another_id_although_its_name_is_the_same() {
        JsonElement first =
                client.call("kv/put", put("key", "")).getAsJsonObject("header").get("cluster_id");

        node.clusterId = "restored";

        assertThat(client.call("kv/put", put("key", ""))
                        .getAsJsonObject("header")
                        .get("cluster_id"))
                .isNotEqualTo(first);
    }

    // ---- credentials and leaders

    @ParameterizedTest
    @EnumSource
    void calls_need_a_token_and_refusals_are_audited(Protocol protocol) {
        use(protocol);
        assertError(authenticate("shop", "secret"), EtcdError.NO_AUTHENTICATION);
        node.callers.put("secret", shop("orders/"));

        assertError(client.call("kv/put", put("orders/1", "")), EtcdError.NO_USER);
        assertThat(client.call("cluster/member/list", EmptyRequest.getDefaultInstance())
                        .toString())
                .contains("http://[::1]:" + node.port);
        assertError(authenticate("root", "secret"), EtcdError.WRONG_PASSWORD);
        client.metadata.put("token", authenticate("shop", "secret").get("token").getAsString());
        assertThat(client.call("kv/put", put("orders/1", "")).has("header")).isTrue();
        assertError(client.call("kv/put", put("stock/1", "")), EtcdError.DENIED);
        assertThat(client.call("watch", watch("stock/1", 0)).toString()).contains("permission denied");

        assertThat(node.audit).containsExactly("? KV/Put", "? Auth/Authenticate", "shop KV/Put", "shop Watch/Watch");
    }

    @Test
    void the_status_shows_sizes_only_to_a_client_with_credentials() {
        node.callers.put("secret", shop("orders/"));
        client.metadata.put("token", "secret");
        assertThat(client.call("kv/put", put("orders/1", "")).has("header")).isTrue();
        assertThat(status().keySet()).contains("leader", "dbSize");

        client.metadata.put("token", "wrong");
        assertError(status(), EtcdError.INVALID_TOKEN);

        client.metadata.clear();
        assertThat(status().keySet()).contains("leader", "version").doesNotContain("dbSize", "raftIndex");
    }

    private JsonObject status() {
        return client.call("maintenance/status", EmptyRequest.getDefaultInstance());
    }

    @Test
    void the_health_service_needs_no_token_and_follows_the_node() {
        node.callers.put("secret", shop("orders/"));
        Responses watch = health("Watch", "");

        assertThat(watch.next().get("status").getAsString()).isEqualTo("SERVING");
        assertThat(health("Check", "").next().get("status").getAsString()).isEqualTo("SERVING");
        node.hasLeader = false;
        assertThat(watch.next().get("status").getAsString()).isEqualTo("NOT_SERVING");
        assertThat(health("Check", "").next().get("status").getAsString()).isEqualTo("NOT_SERVING");

        assertThat(health("Watch", "other").next().get("status").getAsString()).isEqualTo("SERVICE_UNKNOWN");
        assertThat(health("Check", "other").next()).isEqualTo(EtcdTestClient.error(5, "unknown service"));
    }

    private Responses health(String method, String service) {
        return client.open(
                EtcdMethods.grpc("/grpc.health.v1.Health/" + method, ClientActivity.NONE),
                HealthRequest.newBuilder().setService(service).build());
    }

    @Test
    void a_watch_ends_when_its_permission_or_its_token_ends() {
        node.callers.put("secret", shop("orders/"));
        node.callers.put("other", shop("orders/"));
        client.metadata.put("token", "secret");
        Responses first = client.open("watch", watch("orders/1", 0));
        Responses second = client.open("watch", watch("orders/2", 0));
        first.next();
        second.next();

        node.callers.put("secret", shop("orders/2"));
        putDirectly("orders/1", "");
        assertThat(first.next().keySet()).contains("canceled").doesNotContain("events");
        node.callers.remove("secret");
        putDirectly("orders/2", "");
        assertError(second.next(), EtcdError.INVALID_TOKEN);
    }

    @ParameterizedTest
    @EnumSource
    void calls_that_require_a_leader_fail_without_one(Protocol protocol) {
        use(protocol);
        client.metadata.put("hasleader", "true");
        Responses lock = waitingLock();

        node.hasLeader = false;

        assertError(client.call("lease/keepalive", LeaseId.getDefaultInstance()), EtcdError.NO_LEADER);
        assertError(lock.next(), EtcdError.NO_LEADER);
    }

    // ---- bad input

    @Test
    void large_replies_do_not_pile_up_while_the_port_is_busy() {
        putDirectly("key", "x".repeat(200_000));
        AtomicInteger commands = new AtomicInteger();
        CompletableFuture<Boolean> allAtOnce = new CompletableFuture<>();
        node.beforeCommand = commands::incrementAndGet;
        node.beforeReply = allAtOnce;
        List<Responses> calls = Stream.generate(() -> client.open("kv/txn", manyRanges("key", 19)))
                .limit(6)
                .toList();
        until(() -> commands.get() == 6);

        node.timer().execute(() -> allAtOnce.complete(true));

        List<JsonObject> errors = calls.stream()
                .map(Responses::next)
                .filter(it -> !it.has("header"))
                .toList();
        assertThat(errors).hasSize(2).allSatisfy(it -> assertError(it, EtcdError.TIMED_OUT));
        assertThat(client.call("kv/txn", manyRanges("key", 1)).has("header")).isTrue();
    }

    @ParameterizedTest
    @EnumSource
    void unknown_methods_and_large_requests_are_refused(Protocol protocol) {
        use(protocol);
        EtcdMethod put = EtcdMethods.json("/v3/kv/put", ClientActivity.NONE);
        EtcdMethod unknown = new EtcdMethod(
                "/etcdserverpb.Auth/UserAdd",
                List.of("auth/user/add"),
                put.kind(),
                put.request(),
                put.response(),
                put.handler());

        JsonObject refusal = client.open(unknown, put("a", "")).next();

        assertThat(refusal.get("code").getAsInt()).isEqualTo(12);
        assertThat(refusal.get("message").getAsString()).contains("is not supported");
        assertError(client.call("kv/put", put("a", "x".repeat(InMemoryNode.MAX_COMMAND_BYTES))), EtcdError.TOO_LARGE);
        assertThat(client.call("kv/put", put("a", "x".repeat(200_000))).has("header"))
                .isTrue();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            GET /version              |                                    | 200 | {"etcdserver":"3.5.16","etcdcluster":"3.5.0"}
            GET /health?exclude=x     |                                    | 200 | {"health":"true"}
            GET /livez                |                                    | 200 | ok
            GET /readyz?verbose       |                                    | 200 | ok
            GET /v3/kv/range          |                                    | 405 | needs the method POST
            POST /v3beta/lease/grant  | {"TTL": 30, "ID": "7", "new": [{}]} | 200 | "ID":"7","TTL":"30"}
            POST /v3/kv/lease/leases  |                                    | 200 | "revision":"1"
            POST /v3/kv/range         | {"key":"YQ","rangeEnd":"_w==","sort_order":2,"limit":null,"x":"\\"}"} | 200 | header
            POST /v3/kv/range         | {"key":"YQ==","sort_order":"descend"} | 400 | it must be one of [NONE, ASCEND, DESCEND]
            POST /v3/kv/range         | {"key":"a b"}                      | 400 | it must be a string in base64
            POST /v3/kv/range         | {"key":"YQ==","limit":1e999999999} | 400 | limit is 1e999999999
            POST /v3/kv/txn           | {"success":{}}                     | 400 | it must be a list
            POST /v3/kv/put           | {"key":"YQ=="}{}                   | 400 | more than one JSON object
            POST /v3/kv/put           | {"key":"YQ=="                      | 400 | ends inside a JSON object
            POST /v3/kv/put           | {key:1}                            | 400 | no valid JSON
            POST /v3/kv/put           | []                                 | 400 | must be a JSON object
            """)
    void the_gateway_accepts_what_clients_send_and_explains_bad_input(
            String line, @Nullable String body, int status, String answer) throws IOException {
        assertThat(http(line, "", body == null ? "" : body))
                .startsWith("HTTP/1.1 " + status)
                .contains(answer);
        assertThat(node.store.keyspace().revision()).isOne();
    }

    @Test
    void a_web_page_cannot_use_the_gateway() throws IOException {
        assertThat(http("POST /v3/kv/put", "Origin: https://example.com\r\n", "{\"key\":\"YQ==\"}"))
                .startsWith("HTTP/1.1 403");
    }

    @Test
    void health_fails_without_a_leader() throws IOException {
        node.hasLeader = false;

        assertThat(http("GET /health", "", "")).startsWith("HTTP/1.1 503").endsWith("{\"health\":\"false\"}");
        assertThat(http("GET /readyz", "", "")).startsWith("HTTP/1.1 503");
        assertThat(http("GET /livez", "", "")).startsWith("HTTP/1.1 200").endsWith("\r\nok\n");
    }

    private String http(String line, String headers, String body) throws IOException {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), node.port)) {
            send(socket, line, "Connection: close\r\n" + headers, body);
            return new String(socket.getInputStream().readAllBytes(), UTF_8);
        }
    }

    private static void send(Socket socket, String line, String headers, String body) throws IOException {
        socket.getOutputStream()
                .write((line + " HTTP/1.1\r\n" + headers + "Content-Length: " + body.length() + "\r\n\r\n" + body)
                        .getBytes(UTF_8));
    }

    private static TxnRequest manyRanges(String key, int count) {
        RequestOp range = RequestOp.newBuilder()
                .setRequestRange(RangeRequest.newBuilder().setKey(bytes(key)))
                .build();
        return TxnRequest.newBuilder()
                .addAllSuccess(Collections.nCopies(count, range))
                .build();
    }

    /** Starts a Lock call that waits behind a client of Holdfast. */
    private Responses waitingLock() {
        grant(10);
        node.apply(node.store.acquireCommand("job", "java"));
        Responses lock = client.open("lock/lock", lock(10));
        until(() -> node.waiters() == 1 && node.protocolPort().hasSubscribers());
        return lock;
    }

    private static void until(Callable<Boolean> condition) {
        await().pollInterval(Duration.ofMillis(5))
                .atMost(Duration.ofSeconds(60))
                .until(condition);
    }

    private static LockRequest lock(long lease) {
        return LockRequest.newBuilder().setName(bytes("job")).setLease(lease).build();
    }

    private void grant(long id) {
        client.call(
                "lease/grant",
                LeaseGrantRequest.newBuilder().setID(id).setTTL(60).build());
    }

    private static PutRequest put(String key, String value) {
        return PutRequest.newBuilder().setKey(bytes(key)).setValue(bytes(value)).build();
    }

    private void putDirectly(String key, String value) {
        node.apply(EtcdTable.command(EtcdCommand.newBuilder().setPut(put(key, value))));
    }

    private long delete(String key) {
        return revision(client.call(
                "kv/deleterange",
                DeleteRangeRequest.newBuilder().setKey(bytes(key)).build()));
    }

    /** Pushes all earlier revisions out of the history. */
    private void dropHistory() {
        for (int i = 0; i < 25; i++) {
            putDirectly("large", "x".repeat(200_000));
        }
    }

    private static JsonObject event(JsonObject response) {
        assertThat(response.keySet()).contains("events");
        return response.getAsJsonArray("events").get(0).getAsJsonObject();
    }

    private static LeaseId lease(long id) {
        return LeaseId.newBuilder().setID(id).build();
    }

    private static String renewal(JsonObject response) {
        return response.get("ID") + " " + response.get("TTL");
    }

    private static WatchRequest watch(String key, long from) {
        return WatchRequest.newBuilder()
                .setCreateRequest(
                        WatchCreateRequest.newBuilder().setKey(bytes(key)).setStartRevision(from))
                .build();
    }

    private JsonObject authenticate(String name, String password) {
        return client.call(
                "auth/authenticate",
                AuthenticateRequest.newBuilder()
                        .setName(name)
                        .setPassword(password)
                        .build());
    }

    private static PortCaller shop(String prefix) {
        return new PortCaller("shop", "shop", false, List.of(prefix), List.of(prefix), false);
    }

    private static long revision(JsonObject response) {
        return response.getAsJsonObject("header").get("revision").getAsLong();
    }

    private static String value(JsonObject withKey) {
        return new String(
                Base64.getDecoder()
                        .decode(withKey.getAsJsonObject("kv").get("value").getAsString()),
                UTF_8);
    }

    private static void assertError(JsonObject response, EtcdError expected) {
        assertThat(response.get("code") + " " + response.get("message"))
                .isEqualTo(expected.code().number() + " \"" + expected.text() + "\"");
    }
}
