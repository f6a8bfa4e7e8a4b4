import com.sun.net.httpserver.HttpServer;
import io.holdfast.client.HeldLock;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.concurrent.Executors;

/** An HTTP service that takes a lock for each request. Its argument is the port. */
public final class Service {
    public static void main(String[] arguments) throws IOException {
        HoldfastClient client = HoldfastClient.fromEnvironment();
        HttpServer server = HttpServer.create(new InetSocketAddress("127.0.0.1", Integer.parseInt(arguments[0])), 1024);
        server.setExecutor(Executors.newVirtualThreadPerTaskExecutor());
        server.createContext("/", exchange -> {
            try (exchange) {
                exchange.sendResponseHeaders(work(client) ? 200 : 503, -1);
            }
        });
        server.start();
    }

    /** The wait also limits the search for a node to 1 s. */
    private static boolean work(HoldfastClient client) {
        try (HeldLock lock = client.tryLock("orders/42", Duration.ofMillis(900))) {
            if (lock != null) {
                Thread.sleep(20);
            }
            return lock != null;
        } catch (HoldfastException | InterruptedException e) {
            return false;
        }
    }
}
