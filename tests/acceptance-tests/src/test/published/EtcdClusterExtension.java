package io.etcd.jetcd.test;

import java.net.URI;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.Extension;

/**
 * Replaces jetcd's class of the same name, and is its own builder. It starts no containers: all tests use the nodes
 * that the system property {@code servers} names.
 */
public final class EtcdClusterExtension implements Extension {
    public static EtcdClusterExtension builder() {
        return new EtcdClusterExtension();
    }

    public EtcdClusterExtension withNodes(int count) {
        return this;
    }

    public EtcdClusterExtension build() {
        return this;
    }

    public List<URI> endpoints() {
        return Stream.of(System.getProperty("servers").split(",", -1))
                .map(server -> URI.create("http://" + server))
                .toList();
    }

    @SuppressWarnings("DoNotCallSuggester") // the tests that call it must compile
    public void restart(long delay, TimeUnit unit) {
        throw new UnsupportedOperationException(
                "a test cannot restart the nodes; add it to LEFT_OUT in the script run");
    }
}
