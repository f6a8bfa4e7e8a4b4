package org.apache.curator.test;

import java.io.Closeable;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;

/**
 * Replaces Curator's class of the same name. Each instance is a new chroot in the cluster that the system property
 * {@code servers} names, behind a TCP proxy that a test can stop and start.
 */
public class TestingServer implements Closeable {
    private static final String[] SERVERS = System.getProperty("servers").split(",");
    private static final AtomicInteger CONNECTIONS = new AtomicInteger();

    private final String chroot = "/curator-" + UUID.randomUUID();
    private final Queue<Closeable> sockets = new ConcurrentLinkedQueue<>();
    private int port;

    public TestingServer() throws Exception {
        try (ZooKeeper client = new ZooKeeper(String.join(",", SERVERS), 30_000, event -> {})) {
            client.create(chroot, new byte[0], ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
        }
        start();
    }

    public String getConnectString() {
        return "127.0.0.1:" + port + chroot;
    }

    public void start() throws IOException {
        ServerSocket listener = new ServerSocket();
        listener.setReuseAddress(true);
        listener.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
        port = listener.getLocalPort();
        sockets.add(listener);
        inBackground(() -> {
            while (true) {
                Socket client = listener.accept();
                sockets.add(client);
                String[] node = SERVERS[CONNECTIONS.getAndIncrement() % SERVERS.length].split(":", -1);
                Socket server = new Socket(node[0], Integer.parseInt(node[1]));
                copy(client, server);
                copy(server, client);
            }
        });
    }

    private static void copy(Socket from, Socket to) throws IOException {
        to.setTcpNoDelay(true);
        inBackground(() -> {
            try (from;
                    to) {
                from.getInputStream().transferTo(to.getOutputStream());
            }
        });
    }

    private interface Task {
        void run() throws IOException;
    }

    private static void inBackground(Task task) {
        Thread thread = new Thread(() -> {
            try {
                task.run();
            } catch (IOException e) {
                // A socket was closed, which ends the task.
            }
        });
        thread.setDaemon(true);
        thread.start();
    }

    public void stop() throws IOException {
        for (Closeable socket = sockets.poll(); socket != null; socket = sockets.poll()) {
            socket.close();
        }
    }

    public void restart() throws IOException {
        stop();
        start();
    }

    @Override
    public void close() throws IOException {
        stop();
    }
}
