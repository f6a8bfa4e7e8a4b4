package io.holdfast.bench.system;

import com.hazelcast.client.HazelcastClient;
import com.hazelcast.client.config.ClientConfig;
import com.hazelcast.config.Config;
import com.hazelcast.config.JoinConfig;
import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.cp.lock.FencedLock;
import io.holdfast.statemachine.disk.Folders;
import io.holdfast.support.server.Servers;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;

/**
 * Three members of the CP subsystem of Hazelcast, and its FencedLock. The open-source edition has its log only in
 * memory.
 */
final class Hazelcast implements LockSystem {
    private static final int NODES = 3;
    private static final int FIRST_PORT = 12_701;
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final String READY = "CP subsystem is ready";

    private final Path folder;
    private final Servers servers;
    private @Nullable HazelcastInstance client;

    Hazelcast(Path folder) {
        this.folder = folder;
        this.servers = new Servers(folder);
    }

    @Override
    public void start() throws IOException {
        Folders.delete(folder);
        for (int node = 1; node <= NODES; node++) {
            servers.start("n" + node, Servers.javaCommand("-Xmx1g", Member.class.getName(), Integer.toString(node)));
        }
        Awaitility.await(READY).atMost(TIMEOUT).until(() -> {
            for (int node = 1; node <= NODES; node++) {
                if (!Files.readString(folder.resolve("n" + node).resolve("server.log"))
                        .contains(READY)) {
                    return false;
                }
            }
            return true;
        });
        ClientConfig config = new ClientConfig();
        config.setProperty("hazelcast.logging.type", "none");
        config.getNetworkConfig().addAddress(address(1), address(2), address(3));
        client = HazelcastClient.newHazelcastClient(config);
    }

    private static String address(int node) {
        return "127.0.0.1:" + (FIRST_PORT + node - 1);
    }

    /** One server process. */
    static final class Member {
        private Member() {}

        /**
         * Runs a member until it is killed.
         *
         * @param arguments its number, from 1
         */
        public static void main(String[] arguments) throws InterruptedException {
            int number = Integer.parseInt(arguments[0]);
            Config config = new Config();
            config.setProperty("hazelcast.phone.home.enabled", "false");
            config.setProperty("hazelcast.logging.type", "none");
            config.setProperty("hazelcast.socket.bind.any", "false");
            config.getNetworkConfig()
                    .setPort(FIRST_PORT + number - 1)
                    .setPortAutoIncrement(false)
                    .setPublicAddress(address(number));
            config.getNetworkConfig().getInterfaces().setEnabled(true).addInterface("127.0.0.1");
            JoinConfig join = config.getNetworkConfig().getJoin();
            join.getAutoDetectionConfig().setEnabled(false);
            join.getTcpIpConfig().setEnabled(true).setMembers(List.of(address(1), address(2), address(3)));
            config.getCPSubsystemConfig().setCPMemberCount(NODES).setGroupSize(NODES);
            HazelcastInstance member = com.hazelcast.core.Hazelcast.newHazelcastInstance(config);
            if (member.getCPSubsystem()
                    .getCPSubsystemManagementService()
                    .awaitUntilDiscoveryCompleted(TIMEOUT.toSeconds(), java.util.concurrent.TimeUnit.SECONDS)) {
                System.out.println(READY);
            }
        }
    }

    @Override
    public BenchCaller caller(int number) {
        HazelcastInstance connection = Objects.requireNonNull(client);
        Map<String, FencedLock> locks = new HashMap<>();
        return new BenchCaller() {
            @Override
            public Object acquire(String name) {
                FencedLock lock = locks.computeIfAbsent(
                        name, key -> connection.getCPSubsystem().getLock(key));
                lock.lock();
                return lock;
            }

            @Override
            public void release(String name, Object hold) {
                ((FencedLock) hold).unlock();
            }
        };
    }

    @Override
    public List<ProcessHandle> servers() {
        return servers.running();
    }

    @Override
    public void stop() throws InterruptedException {
        if (client != null) {
            client.shutdown();
        }
        servers.stop();
    }
}
