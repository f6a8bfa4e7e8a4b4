import java.lang.reflect.Field;
import org.apache.shardingsphere.elasticjob.api.JobConfiguration;
import org.apache.shardingsphere.elasticjob.api.ShardingContext;
import org.apache.shardingsphere.elasticjob.infra.env.IpUtils;
import org.apache.shardingsphere.elasticjob.lite.api.bootstrap.impl.ScheduleJobBootstrap;
import org.apache.shardingsphere.elasticjob.reg.zookeeper.ZookeeperConfiguration;
import org.apache.shardingsphere.elasticjob.reg.zookeeper.ZookeeperRegistryCenter;
import org.apache.shardingsphere.elasticjob.simple.job.SimpleJob;

/**
 * Runs a job with two shards once a second, and prints each shard that this instance executes. The arguments are the
 * connect string and the digest credentials.
 */
public class ShardedJob implements SimpleJob {
    @Override
    public void execute(ShardingContext context) {
        System.out.println("shard " + context.getShardingItem());
    }

    public static void main(String[] args) throws ReflectiveOperationException {
        // ElasticJob would probe the network interfaces, and refuses a machine that has only loopback.
        for (String name : new String[] {"cachedIpAddress", "cachedHostName"}) {
            Field field = IpUtils.class.getDeclaredField(name);
            field.setAccessible(true);
            field.set(null, "127.0.0.1");
        }

        ZookeeperConfiguration configuration = new ZookeeperConfiguration(args[0], "orders");
        configuration.setDigest(args[1]);
        configuration.setSessionTimeoutMilliseconds(15_000);
        configuration.setMaxRetries(20);
        ZookeeperRegistryCenter registry = new ZookeeperRegistryCenter(configuration);
        registry.init();

        JobConfiguration job =
                JobConfiguration.newBuilder("invoices", 2).cron("* * * * * ?").build();
        new ScheduleJobBootstrap(registry, new ShardedJob(), job).schedule();
    }
}
