package io.holdfast.acceptance.ports;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.acceptance.ports.PortProgram.Holding;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.api.CuratorWatcher;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.framework.state.ConnectionState;
import org.apache.curator.retry.RetryForever;
import org.apache.zookeeper.AddWatchMode;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.WatchedEvent;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.Watcher.Event.EventType;
import org.apache.zookeeper.Watcher.Event.KeeperState;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.Stat;

/** Curator's {@code InterProcessMutex}. A holder listens to the state of the connection and watches its node. */
final class ZooKeeperAdapter implements PortAdapter {
    @Override
    public String bindKey() {
        return "zookeeper";
    }

    @Override
    public String title() {
        return "ZooKeeper";
    }

    @Override
    public Map<PortRule, String> exceptions() {
        return Map.of(PortRule.LONG_LEASE, "The timeout of a session is a 32-bit number of milliseconds");
    }

    @Override
    public PortProgram connect(Login login) throws InterruptedException {
        return new Program(login);
    }

    private static byte[] digest(Login login) {
        return (login.principal() + ":" + login.token()).getBytes(UTF_8);
    }

    private static CuratorFramework curator(Login login) throws InterruptedException {
        int timeoutMillis = (int) login.ttl().toMillis();
        CuratorFrameworkFactory.Builder builder = CuratorFrameworkFactory.builder()
                .connectString(login.address())
                .sessionTimeoutMs(timeoutMillis)
                .connectionTimeoutMs(timeoutMillis)
                .ensembleTracker(false) // it would send a request after each reconnect
                .retryPolicy(new RetryForever(100));
        if (!login.principal().isEmpty()) {
            builder.authorization("digest", digest(login));
        }
        CuratorFramework curator = builder.build();
        curator.start();
        curator.blockUntilConnected();
        return curator;
    }

    private static final class Mutex extends InterProcessMutex {
        private final String value;

        Mutex(CuratorFramework curator, String name, String value) {
            super(curator, "/" + name);
            this.value = value;
        }

        @Override
        protected byte[] getLockNodeBytes() {
            return value.getBytes(UTF_8);
        }

        /** {@return the node of the calling thread} */
        String node() {
            return getLockPath();
        }
    }

    private static final class Program implements PortProgram {
        private static final int LARGE_BYTES = 60_000;

        private final Login login;
        private final CuratorFramework curator;
        private final AtomicInteger events = new AtomicInteger();

        Program(Login login) throws InterruptedException {
            this.login = login;
            this.curator = curator(login);
        }

        @Override
        public Optional<Holding> tryLock(String name) throws Exception {
            Mutex mutex = new Mutex(curator, name, "");
            return mutex.acquire(0, TimeUnit.SECONDS) ? Optional.of(new Held(mutex.node(), true)) : Optional.empty();
        }

        @Override
        public Holding lock(String name, String value) throws Exception {
            Mutex mutex = new Mutex(curator, name, value);
            mutex.acquire();
            return new Held(mutex.node(), true);
        }

        @Override
        public Holding lockAndOnlyRenew(String name) throws Exception {
            Mutex mutex = new Mutex(curator, name, "");
            mutex.acquire();
            return new Held(mutex.node(), false);
        }

        private final class Held implements Holding, CuratorWatcher {
            private final String node;
            private final Stat stat = new Stat();
            private final AtomicBoolean isLost = new AtomicBoolean();

            Held(String node, boolean watchesNode) throws Exception {
                this.node = node;
                curator.getConnectionStateListenable()
                        .addListener((client, state) -> isLost.compareAndSet(false, state == ConnectionState.LOST));
                var read = curator.getData().storingStatIn(stat);
                (watchesNode ? read.usingWatcher(this) : read).forPath(node);
            }

            /** A watch fires once, also for new data. */
            @Override
            public void process(WatchedEvent event) throws Exception {
                if (event.getType() != EventType.None) {
                    isLost.compareAndSet(
                            false, curator.checkExists().usingWatcher(this).forPath(node) == null);
                }
            }

            @Override
            public long token() {
                return stat.getMzxid();
            }

            @Override
            public boolean isLost() {
                return isLost.get();
            }

            @Override
            public void proclaim(String value) throws Exception {
                curator.setData().forPath(node, value.getBytes(UTF_8));
            }

            /** Does what the mutex does, which only the thread that has acquired it can release. */
            @Override
            public void release() throws Exception {
                curator.delete().idempotent().guaranteed().forPath(node);
            }

            @Override
            public void closeElsewhere(Login tool) throws Exception {
                ZooKeeper own = curator.getZookeeperClient().getZooKeeper();
                CountDownLatch connected = new CountDownLatch(1);
                Watcher states = event -> {
                    if (event.getState() == KeeperState.SyncConnected) {
                        connected.countDown();
                    }
                };
                try (ZooKeeper other = new ZooKeeper(
                        tool.address(), own.getSessionTimeout(), states, own.getSessionId(), own.getSessionPasswd())) {
                    if (!tool.principal().isEmpty()) {
                        other.addAuthInfo("digest", digest(tool));
                    }
                    connected.await();
                }
            }
        }

        @Override
        public String leader(String name) throws Exception {
            String first = new Mutex(curator, name, "")
                    .getParticipantNodes()
                    .iterator()
                    .next();
            return new String(curator.getData().forPath(first), UTF_8);
        }

        @Override
        public Takeover takeOver(String name) throws Exception {
            String path = "/" + name;
            Stat before = new Stat();
            try (CuratorFramework first = curator(login)) {
                first.create()
                        .storingStatIn(before)
                        .creatingParentContainersIfNeeded()
                        .withMode(CreateMode.EPHEMERAL)
                        .forPath(path);
                curator.transaction()
                        .forOperations(
                                curator.transactionOp().delete().forPath(path),
                                curator.transactionOp()
                                        .create()
                                        .withMode(CreateMode.EPHEMERAL)
                                        .forPath(path));
            }
            return new Takeover(
                    before.getMzxid(), curator.checkExists().forPath(path).getMzxid());
        }

        @Override
        public void probe(String name) throws Exception {
            curator.createContainers("/" + name);
            for (String child : curator.getChildren().forPath("/" + name)) {
                curator.getData().forPath("/" + name + "/" + child);
            }
        }

        @Override
        public Callable<?> storeLargeValue(String name) throws Exception {
            curator.create().creatingParentsIfNeeded().forPath("/" + name, new byte[LARGE_BYTES]);
            return () -> curator.getData().inBackground().forPath("/" + name);
        }

        @Override
        public void subscribe(String name) throws Exception {
            Watcher counter = event -> events.addAndGet(event.getType() == EventType.None ? 0 : 1);
            curator.getZookeeperClient()
                    .getZooKeeper()
                    .addWatch(
                            "/" + name, counter, AddWatchMode.PERSISTENT_RECURSIVE, (code, path, context) -> {}, name);
        }

        @Override
        public int events() {
            return events.get();
        }

        @Override
        public void close() {
            curator.close();
        }
    }
}
