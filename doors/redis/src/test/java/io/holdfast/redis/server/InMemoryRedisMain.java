package io.holdfast.redis.server;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;

/** Serves an in-memory keyspace on a port of the loopback interface until it is stopped: {@code InMemoryRedisMain PORT}. */
final class InMemoryRedisMain {
    private InMemoryRedisMain() {}

    public static void main(String[] arguments) throws IOException, InterruptedException {
        Subscriptions subscriptions = new Subscriptions();
        InetSocketAddress address =
                new InetSocketAddress(InetAddress.getLoopbackAddress(), Integer.parseInt(arguments[0]));
        InMemoryCommands commands = new InMemoryCommands(subscriptions);
        try (RedisDoor door = RedisDoor.start(RedisDoor.Options.at(address), client -> commands, subscriptions)) {
            System.out.println("Redis clients can connect to port " + door.port());
            Thread.currentThread().join();
        }
    }
}
