import com.google.protobuf.RuntimeVersion;
import io.holdfast.spring.example.ShopApplication;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.concurrent.locks.Lock;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.integration.support.locks.ExpirableLockRegistry;
import org.springframework.integration.support.locks.RenewableLockRegistry;

/** Runs the example of the manual, and uses the starter through the types of Spring. */
public class Report {
    public static void main(String[] args) throws Exception {
        SpringApplication application = new SpringApplication(ShopApplication.class);
        application.addInitializers(it -> it.getBeanFactory().registerSingleton("meters", new SimpleMeterRegistry()));
        ConfigurableApplicationContext shop = application.run(args);
        System.out.println("protobuf " + RuntimeVersion.MAJOR + "." + RuntimeVersion.MINOR);

        ExpirableLockRegistry<?> locks = shop.getBean(ExpirableLockRegistry.class);
        Lock lock = locks.obtain("orders/42");
        lock.lock();
        locks.expireUnusedOlderThan(0);
        shop.getBean(RenewableLockRegistry.class).renewLock("orders/42");
        lock.unlock();
        locks.executeLocked("orders/43", () -> System.out.println("executed under a lock"));
        System.out.println("measured by "
                + shop.getBean(MeterRegistry.class)
                        .get("holdfast.client.acquire")
                        .timer()
                        .getId()
                        .getName());

        // Each line of the input asks for the health.
        do {
            System.out.println("health "
                    + shop.getBean("holdfastHealthIndicator", HealthIndicator.class)
                            .health()
                            .getStatus());
        } while (System.in.read() >= 0);
    }
}
