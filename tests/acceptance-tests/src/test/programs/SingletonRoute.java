import java.util.List;
import org.apache.camel.CamelContext;
import org.apache.camel.builder.RouteBuilder;
import org.apache.camel.component.zookeeper.ZooKeeperCuratorConfiguration;
import org.apache.camel.component.zookeeper.cluster.ZooKeeperClusterService;
import org.apache.camel.impl.DefaultCamelContext;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.state.SessionConnectionStateErrorPolicy;
import org.apache.curator.retry.RetryForever;

/**
 * Runs a Camel route on the leader only. The arguments are the connect string and the session timeout in ms. With
 * {@code --session-policy}, the leader does not resign at the loss of a connection.
 */
public class SingletonRoute extends RouteBuilder {
    @Override
    public void configure() {
        from("master:invoices:timer:work?period=50&delay=0").process(exchange -> System.out.println("[working]"));
    }

    public static void main(String[] args) throws Exception {
        ZooKeeperClusterService cluster = new ZooKeeperClusterService();
        cluster.setId("camel-" + ProcessHandle.current().pid());
        cluster.setNodes(args[0]);
        cluster.setBasePath("/camel");
        cluster.setSessionTimeout(Long.parseLong(args[1]));
        if (List.of(args).contains("--session-policy")) {
            CuratorFramework curator = CuratorFrameworkFactory.builder()
                    .connectString(args[0])
                    .sessionTimeoutMs(Integer.parseInt(args[1]))
                    .retryPolicy(new RetryForever(500))
                    .connectionStateErrorPolicy(new SessionConnectionStateErrorPolicy())
                    .build();
            curator.start();
            cluster.setConfiguration(new ZooKeeperCuratorConfiguration());
            cluster.setCuratorFramework(curator);
        }

        CamelContext camel = new DefaultCamelContext();
        camel.addService(cluster);
        camel.addRoutes(new SingletonRoute());
        camel.start();
        System.out.println("[started]");
        Thread.currentThread().join();
    }
}
