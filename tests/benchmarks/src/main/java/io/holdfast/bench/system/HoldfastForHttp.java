package io.holdfast.bench.system;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.UUID;

/** Holdfast with the HTTP client of the JDK, connected to the HTTP port of the leader. */
final class HoldfastForHttp implements LockSystem, LockSystem.Replicated, LockSystem.Crowded {
    private static final int TTL_MILLIS = 30_000;
    private static final int WAIT_MILLIS = 5_000;

    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    private final Holdfast cluster;
    private String api = "";

    HoldfastForHttp(Holdfast cluster) {
        this.cluster = cluster;
    }

    @Override
    public void start() throws IOException, InterruptedException {
        cluster.start();
        InetSocketAddress port = cluster.leader(Holdfast.Port.HTTP);
        api = "http://" + port.getHostString() + ":" + port.getPort() + "/v1/lock/";
    }

    @Override
    public List<ProcessHandle> servers() {
        return cluster.servers();
    }

    @Override
    public long entries() {
        return cluster.entries();
    }

    @Override
    public Lost keep(int count, int ttlSeconds) throws Exception {
        return cluster.keep(count, ttlSeconds);
    }

    @Override
    public long abandon(String name, int ttlSeconds) throws InterruptedException {
        return cluster.abandon(name, ttlSeconds);
    }

    @Override
    public List<CrowdedPort> ports() {
        return List.of(LargeRequests.http(cluster.leader(Holdfast.Port.HTTP)));
    }

    @Override
    public BenchCaller caller(int number) {
        return new Caller();
    }

    /** A caller with a new random owner for each lock. */
    private final class Caller implements BenchCaller {
        @Override
        public Object acquire(String name) throws IOException, InterruptedException {
            String owner = UUID.randomUUID().toString();
            String key = UUID.randomUUID().toString();
            String answer;
            do {
                answer = post(
                        "acquire", name, owner, ", \"ttlMs\": " + TTL_MILLIS + ", \"waitMs\": " + WAIT_MILLIS, key);
            } while (answer.contains("\"waiting\""));
            if (!answer.contains("\"granted\"")) {
                throw new IOException("not granted: " + answer);
            }
            return owner;
        }

        @Override
        public void release(String name, Object hold) throws IOException, InterruptedException {
            String answer =
                    post("release", name, (String) hold, "", UUID.randomUUID().toString());
            if (!answer.contains("\"released\"")) {
                throw new IOException("not released: " + answer);
            }
        }

        private String post(String method, String name, String owner, String more, String key)
                throws IOException, InterruptedException {
            return http.send(
                            HttpRequest.newBuilder(URI.create(api + method))
                                    .header("Content-Type", "application/json")
                                    .header("Idempotency-Key", key)
                                    .POST(HttpRequest.BodyPublishers.ofString("{\"name\": \"" + name
                                            + "\", \"owner\": {\"id\": \"" + owner + "\"}" + more + "}"))
                                    .build(),
                            HttpResponse.BodyHandlers.ofString())
                    .body();
        }
    }

    @Override
    public void stop() throws IOException, InterruptedException {
        cluster.stop();
    }
}
