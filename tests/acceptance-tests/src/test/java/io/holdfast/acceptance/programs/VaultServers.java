package io.holdfast.acceptance.programs;

import static io.holdfast.acceptance.programs.FailoverScenario.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.holdfast.statemachine.port.Ports;
import java.io.IOException;
import java.net.http.HttpRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;

/** Vault servers that keep their lock and their secrets in the store. The work is one secret. */
final class VaultServers implements ElectingProgram {
    static final InstalledProgram VAULT = new InstalledProgram("vault");

    private static final int STANDBY = 429;

    private final Path folder;
    private final String storage;
    private String unsealKey = "";
    private String rootToken = "none";

    VaultServers(Path folder, HoldfastNodes store) {
        this.folder = folder;
        String urls =
                store.addresses().stream().map(address -> "http://" + address).collect(Collectors.joining(","));
        this.storage = store.protocolPort().equals("etcd")
                ? "storage \"etcd\" { address = \"" + urls + "\", ha_enabled = \"true\" }"
                : "storage \"zookeeper\" { address = \"" + store.connectString() + "\" }";
    }

    @Override
    public Contender start(String name) throws IOException {
        int port = Ports.free();
        Path config = Files.writeString(folder.resolve(name + ".hcl"), """
                %1$s
                listener "tcp" { address = "127.0.0.1:%2$d", cluster_address = "127.0.0.1:%3$d", tls_disable = true }
                api_addr = "http://127.0.0.1:%2$d"
                cluster_addr = "https://127.0.0.1:%3$d"
                disable_mlock = true
                """.formatted(storage, port, Ports.free()));
        List<String> command = List.of(
                "env",
                "-i",
                "HOME=" + folder,
                "CHECKPOINT_DISABLE=1",
                "DBUS_SESSION_BUS_ADDRESS=disabled:", // a library of Vault would start a bus
                VAULT.file("bin/vault").toString(),
                "server",
                "-config=" + config);
        Server server = new Server(new LoggedProgram(command, folder.resolve(name)), port);
        try {
            unseal(server);
            return server;
        } catch (RuntimeException | AssertionError e) {
            server.close();
            throw e;
        }
    }

    private void unseal(Server server) {
        await("Vault listens").until(() -> {
            server.process().requireAlive();
            return HttpAnswer.get(server.port(), "/v1/sys/seal-status").isOk();
        });
        if (unsealKey.isEmpty()) {
            JsonNode keys = put(server, "sys/init", "{\"secret_shares\": 1, \"secret_threshold\": 1}")
                    .json();
            unsealKey = keys.at("/keys/0").asText();
            rootToken = keys.path("root_token").asText();
        }
        put(server, "sys/unseal", "{\"key\": \"" + unsealKey + "\"}");
    }

    @Override
    public void giveWork(Contender leader) {
        put(leader, "sys/mounts/shop", "{\"type\": \"kv\"}");
        put(leader, "shop/database", "{\"user\": \"orders\"}");
    }

    @Override
    public boolean continuesWork(Contender leader) {
        return HttpAnswer.to(request(leader, "shop/database"))
                .json()
                .at("/data/user")
                .asText()
                .equals("orders");
    }

    private HttpAnswer put(Contender server, String path, String body) {
        return HttpAnswer.to(request(server, path).PUT(HttpRequest.BodyPublishers.ofString(body)))
                .requireOk();
    }

    private HttpRequest.Builder request(Contender server, String path) {
        return HttpAnswer.request(((Server) server).port(), "/v1/" + path).header("X-Vault-Token", rootToken);
    }

    private record Server(LoggedProgram process, int port) implements Contender {
        @Override
        public boolean isLeader() {
            return HttpAnswer.get(port, "/v1/sys/health").isOk();
        }

        @Override
        public boolean isStandby() {
            return HttpAnswer.get(port, "/v1/sys/health").status() == STANDBY;
        }
    }
}
