package io.holdfast.support.server;

import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntSupplier;
import java.util.stream.Collectors;

/** A real etcd cluster on 127.0.0.1. */
public final class EtcdServers implements AutoCloseable {
    /** What must be installed. */
    public static final String NEEDS = "etcd (Debian: etcd-server)";

    private static final int HEALTH_TIMEOUT_MILLIS = 5_000;

    private final Servers servers;
    private final List<Member> members = new ArrayList<>();

    private record Member(String id, String clientUrl, String peerUrl) {}

    /** Prepares a cluster, which {@link #start} starts. */
    public EtcdServers(Path folder, int size, IntSupplier freePorts) {
        servers = new Servers(folder);
        for (int i = 1; i <= size; i++) {
            members.add(new Member(
                    "n" + i, "http://127.0.0.1:" + freePorts.getAsInt(), "http://127.0.0.1:" + freePorts.getAsInt()));
        }
    }

    /** {@return whether the program is in {@code PATH}} */
    public static boolean isInstalled() {
        return Servers.find("etcd").isPresent();
    }

    /** {@return the URL of each server for clients} */
    public List<String> endpoints() {
        return members.stream().map(Member::clientUrl).toList();
    }

    /** Starts the servers that do not run, and waits until all are healthy. */
    public void start() throws IOException {
        for (Member member : members) {
            if (!servers.isRunning(member.id)) {
                servers.start(member.id, command(member));
            }
        }
        for (Member member : members) {
            servers.await("etcd is healthy", () -> isHealthy(member));
        }
    }

    private List<String> command(Member member) {
        return List.of(
                "etcd",
                "--name=" + member.id,
                "--data-dir=data",
                "--listen-client-urls=" + member.clientUrl,
                "--advertise-client-urls=" + member.clientUrl,
                "--listen-peer-urls=" + member.peerUrl,
                "--initial-advertise-peer-urls=" + member.peerUrl,
                "--initial-cluster="
                        + members.stream().map(it -> it.id + "=" + it.peerUrl).collect(Collectors.joining(",")),
                "--log-level=warn");
    }

    private static boolean isHealthy(Member member) throws IOException {
        HttpURLConnection health = (HttpURLConnection)
                URI.create(member.clientUrl + "/health").toURL().openConnection();
        try {
            health.setReadTimeout(HEALTH_TIMEOUT_MILLIS);
            return health.getResponseCode() == HttpURLConnection.HTTP_OK;
        } finally {
            health.disconnect();
        }
    }

    /** {@return the process of the server with this endpoint} */
    public ProcessHandle process(String endpoint) {
        return servers.process(members.get(endpoints().indexOf(endpoint)).id);
    }

    /** {@return the processes that have not ended} */
    public List<ProcessHandle> processes() {
        return servers.running();
    }

    @Override
    public void close() {
        servers.stop();
    }
}
