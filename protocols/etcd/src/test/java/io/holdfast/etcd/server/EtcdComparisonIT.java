package io.holdfast.etcd.server;

import static io.holdfast.etcd.keyspace.KeyRange.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.holdfast.etcd.server.EtcdTestClient.Protocol;
import io.holdfast.etcd.server.EtcdTestClient.Responses;
import io.holdfast.etcd.server.RandomRequests.Request;
import io.holdfast.etcd.v1.DeleteRangeRequest;
import io.holdfast.etcd.v1.LeaderKey;
import io.holdfast.etcd.v1.LeaseGrantRequest;
import io.holdfast.etcd.v1.LeaseId;
import io.holdfast.etcd.v1.LockRequest;
import io.holdfast.etcd.v1.PutRequest;
import io.holdfast.etcd.v1.RangeRequest;
import io.holdfast.etcd.v1.WatchCreateRequest;
import io.holdfast.etcd.v1.WatchRequest;
import io.holdfast.support.server.EtcdServers;
import io.holdfast.support.server.Servers;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Sends the same random sequences of requests to a real etcd and to the port, half by gRPC and half by JSON, and
 * compares all answers and the events of a watch. A revision is compared by its rank among those of its server.
 *
 * <p>The system properties {@code holdfast.sequences} and {@code holdfast.seed} set the number of sequences and the
 * seed of the first.
 */
class EtcdComparisonIT {
    private static final int SEQUENCES =
            Integer.getInteger("holdfast.sequences", Boolean.getBoolean("holdfast.nightly") ? 2_000 : 100);
    private static final long SEED = Long.getLong("holdfast.seed", 1);
    private static final int REQUESTS = 12;
    private static final Set<String> REVISIONS = Set.of("revision", "create_revision", "mod_revision", "rev");
    private static final Set<String> IDS = Set.of("cluster_id", "member_id", "raft_term");

    /** The last key that a sequence puts, and that key in base64. */
    private static final String END = "~";

    private static final String END_IN_JSON = "fg==";

    @ParameterizedTest
    @EnumSource
    @Execution(ExecutionMode.CONCURRENT)
    void the_port_answers_like_etcd(Protocol protocol, @TempDir Path folder) throws IOException, InterruptedException {
        assumeTrue(EtcdServers.isInstalled(), "needs " + EtcdServers.NEEDS);
        EtcdServers etcd = new EtcdServers(folder, 1, Servers::freePort);
        etcd.start();
        int port = URI.create(etcd.endpoints().getFirst()).getPort();
        try (etcd;
                InMemoryNode node = new InMemoryNode();
                EtcdTestClient real = new EtcdTestClient(protocol, port);
                EtcdTestClient ours = new EtcdTestClient(protocol, node.port)) {

            for (long seed = SEED + (protocol == Protocol.GRPC ? 0 : 1); seed < SEED + SEQUENCES; seed += 2) {
                // A restart takes longer as the history grows.
                Runnable restart = seed < SEED + 100 || seed % 100 < 2 ? node::restart : () -> {};
                compare(new Sequence(real, seed), new Sequence(ours, seed), seed, restart);
            }
        }
    }

    private static void compare(Sequence real, Sequence ours, long seed, Runnable restart) {
        List<Function<Sequence, JsonElement>> steps = new ArrayList<>(List.of(Sequence::start));
        for (int i = 0; i < REQUESTS; i++) {
            steps.add(Sequence::next);
        }
        steps.add(Sequence::end);
        for (Function<Sequence, JsonElement> step : steps) {
            JsonElement expected = step.apply(real);
            assertThat(step.apply(ours))
                    .as(() -> "seed " + seed + ", after " + String.join("\n", ours.sent))
                    .isEqualTo(expected);
            restart.run();
        }
    }

    /** One sequence at one server. It leaves no key and no lease behind, except {@link #END}. */
    private static final class Sequence {
        private final EtcdTestClient client;
        private final List<Long> revisions = new ArrayList<>();
        private final List<String> sent = new ArrayList<>();
        private final RandomRequests requests;
        private final Responses watch;

        Sequence(EtcdTestClient client, long seed) {
            this.client = client;
            Random random = new Random(seed * 0x9E37_79B9_7F4A_7C15L);
            boolean compacts = random.nextInt(4) == 0;
            this.requests = new RandomRequests(random.nextLong(), revisions, compacts);
            client.call(
                    "kv/deleterange",
                    DeleteRangeRequest.newBuilder()
                            .setKey(bytes("\0"))
                            .setRangeEnd(bytes("\0"))
                            .build());
            WatchCreateRequest.Builder watched = WatchCreateRequest.newBuilder()
                    .setKey(bytes(random.nextBoolean() ? "\0" : "a/2"))
                    .setRangeEnd(bytes("\0"))
                    .setPrevKv(!compacts && random.nextBoolean()); // etcd reads it later, from its history
            if (random.nextInt(4) == 0) {
                watched.addFilters(WatchCreateRequest.Filter.NODELETE);
            }
            this.watch = client.open(
                    "watch", WatchRequest.newBuilder().setCreateRequest(watched).build());
        }

        JsonElement start() {
            JsonArray answers = new JsonArray();
            answers.add(normalize("", watch.next()));
            for (long lease : RandomRequests.LEASES.subList(0, 2)) {
                answers.add(call(
                        "lease/grant",
                        LeaseGrantRequest.newBuilder()
                                .setID(lease)
                                .setTTL(RandomRequests.TTL)
                                .build()));
            }
            return answers;
        }

        JsonElement next() {
            Request request = requests.next();
            return call(request.path(), request.message());
        }

        private JsonElement call(String path, Message request) {
            sent.add(path + " " + EtcdTestClient.print(request));
            JsonObject answer = client.call(path, request);
            if (request instanceof LockRequest lock
                    && answer.has("key")
                    && read(lock.getName()).has("kvs")) {
                skipToken(lock, answer);
            }
            if (answer.has("leader")) {
                requests.leader =
                        (LeaderKey) GatewayJson.parse(answer.get("leader").toString(), requests.leader);
            }
            if (answer.has("grantedTTL")) { // time passes only for the real etcd
                assertThat(answer.remove("TTL").getAsLong()).isBetween(RandomRequests.TTL - 600, RandomRequests.TTL);
            }
            if (answer.get("header") instanceof JsonObject header) {
                normalize(
                        "",
                        header); // the newest revision first, so that its rank does not depend on the order of fields
            }
            return normalize("", answer);
        }

        /**
         * If the key {@code NAME} exists, the port uses two more revisions as tokens of a Lock call: one now, and one
         * when that key ends. This checks the first and deletes the key. After a further write, the ranks agree again.
         */
        private void skipToken(LockRequest lock, JsonObject answer) {
            long created = read(lock.getName().concat(bytes("/" + Long.toString(lock.getLease(), 16))))
                    .getAsJsonArray("kvs")
                    .get(0)
                    .getAsJsonObject()
                    .get("create_revision")
                    .getAsLong();
            assertThat(answer.getAsJsonObject("header").remove("revision").getAsLong())
                    .isBetween(created, created + 1);
            answer.addProperty("rank", rank(created));
            call(
                    "kv/deleterange",
                    DeleteRangeRequest.newBuilder().setKey(lock.getName()).build());
            call("kv/put", PutRequest.newBuilder().setKey(bytes("m")).build());
        }

        private JsonObject read(ByteString key) {
            return client.call("kv/range", RangeRequest.newBuilder().setKey(key).build());
        }

        /** {@return the last answers, and the events of the sequence} */
        JsonElement end() {
            JsonArray all = new JsonArray();
            RandomRequests.LEASES.forEach(it ->
                    all.add(call("lease/revoke", LeaseId.newBuilder().setID(it).build())));
            all.add(call("kv/put", PutRequest.newBuilder().setKey(bytes(END)).build()));
            String key = "";
            while (!key.equals(END_IN_JSON)) {
                for (JsonElement event : watch.next().getAsJsonArray("events")) {
                    key = event.getAsJsonObject()
                            .getAsJsonObject("kv")
                            .get("key")
                            .getAsString();
                    all.add(normalize("", event));
                }
            }
            watch.close();
            return all;
        }

        private JsonElement normalize(String name, JsonElement json) {
            if (json instanceof JsonObject object) {
                JsonObject copy = new JsonObject();
                object.keySet().stream()
                        .filter(it -> !IDS.contains(it))
                        .sorted()
                        .forEach(it -> copy.add(it, normalize(it, object.get(it))));
                return copy;
            }
            if (json instanceof JsonArray array) {
                Stream<JsonElement> items = array.asList().stream().map(it -> normalize(name, it));
                boolean hasNoOrder = name.equals("leases") || name.equals("keys");
                JsonArray copy = new JsonArray();
                (hasNoOrder ? items.sorted(Comparator.comparing(JsonElement::toString)) : items).forEach(copy::add);
                return copy;
            }
            return REVISIONS.contains(name) ? new JsonPrimitive("revision " + rank(json.getAsLong())) : json;
        }

        private int rank(long revision) {
            if (!revisions.contains(revision)) {
                assertThat(revisions)
                        .as(() -> "the revisions before " + revision + ", after " + String.join("\n", sent))
                        .allMatch(it -> it < revision);
                revisions.add(revision);
            }
            return revisions.indexOf(revision);
        }
    }
}
