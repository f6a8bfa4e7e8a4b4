package io.holdfast.acceptance.ports;

import io.holdfast.acceptance.ports.PortAdapter.Login;
import io.holdfast.support.Checkout;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import java.util.stream.Stream;

/** A client of one version of Redisson. It uses reflection, because an older version needs its own class loader. */
final class RedissonVersion implements AutoCloseable {
    static final Path OLDER_JARS = Checkout.file("target/programs/older-redisson");

    private final ClassLoader loader;
    private final Object client;

    private RedissonVersion(ClassLoader loader, Login login) throws ReflectiveOperationException {
        this.loader = loader;
        Class<?> configClass = loader.loadClass("org.redisson.config.Config");
        Object config = configClass.getConstructor().newInstance();
        configClass.getMethod("setNettyThreads", int.class).invoke(config, 2);
        Object server = configClass.getMethod("useSingleServer").invoke(config);
        Class<?> serverClass = server.getClass();
        serverClass.getMethod("setAddress", String.class).invoke(server, "redis://" + login.address());
        serverClass.getMethod("setConnectionMinimumIdleSize", int.class).invoke(server, 1);
        serverClass.getMethod("setTimeout", int.class).invoke(server, 30_000);
        if (!login.principal().isEmpty()) {
            serverClass.getMethod("setUsername", String.class).invoke(server, login.principal());
            serverClass.getMethod("setPassword", String.class).invoke(server, login.token());
        }
        client = loader.loadClass("org.redisson.Redisson")
                .getMethod("create", configClass)
                .invoke(null, config);
    }

    /** Connects with the version on the class path. */
    static RedissonVersion current(Login login) throws ReflectiveOperationException {
        return new RedissonVersion(RedissonVersion.class.getClassLoader(), login);
    }

    /** Connects with the version that {@code .ci/install-tools} has put into {@link #OLDER_JARS}. */
    static RedissonVersion older(Login login) throws IOException, ReflectiveOperationException {
        List<URL> jars = new ArrayList<>();
        try (Stream<Path> files = Files.list(OLDER_JARS)) {
            for (Path jar : files.filter(it -> it.toString().endsWith(".jar")).toList()) {
                jars.add(jar.toUri().toURL());
            }
        }
        return new RedissonVersion(
                new URLClassLoader(jars.toArray(URL[]::new), ClassLoader.getPlatformClassLoader()), login);
    }

    /**
     * Waits for a lock, and returns its release.
     *
     * @param getter the method of {@code RedissonClient} that returns this kind of lock
     */
    AutoCloseable lock(String getter, String name) throws Exception {
        Object lock = loader.loadClass("org.redisson.api.RedissonClient")
                .getMethod(getter, String.class)
                .invoke(client, name);
        long thread = Thread.currentThread().threadId();
        call(lock, "lockAsync", thread);
        return () -> call(lock, "unlockAsync", thread);
    }

    private void call(Object lock, String method, long thread) throws Exception {
        ((Future<?>) loader.loadClass("org.redisson.api.RLockAsync")
                        .getMethod(method, long.class)
                        .invoke(lock, thread))
                .get();
    }

    @Override
    public void close() throws ReflectiveOperationException {
        client.getClass().getMethod("shutdown").invoke(client);
    }
}
