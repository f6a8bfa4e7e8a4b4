package io.holdfast.acceptance.programs;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.statemachine.port.Ports;
import io.holdfast.support.server.ZooKeeperServers;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** Three real ZooKeeper servers, which show whether a program behaves in the same way without Holdfast. */
final class ZooKeeperNodes implements StoreNodes {
    private final ZooKeeperServers servers;

    /** Starts nothing before {@link #heal}. */
    ZooKeeperNodes(Path folder) throws IOException {
        servers = new ZooKeeperServers(folder, new InstalledProgram("zookeeper").java(".")::running, Ports::free);
    }

    @Override
    public String name() {
        return "real ZooKeeper";
    }

    @Override
    public List<String> addresses() {
        return servers.addresses();
    }

    @Override
    public String leader() {
        return servers.leader();
    }

    @Override
    public void kill(String address) {
        servers.kill(address);
    }

    @Override
    public void heal() throws IOException {
        servers.start();
    }

    @Override
    public void requireHealthy() {
        assertThat(servers.isHealthy()).as("each server leads or follows").isTrue();
    }

    @Override
    public void close() {
        servers.close();
    }
}
