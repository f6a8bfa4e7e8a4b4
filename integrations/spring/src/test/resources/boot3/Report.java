import io.holdfast.spring.example.ShopApplication;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.concurrent.locks.Lock;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.SpringBootVersion;
import org.springframework.boot.actuate.health.HealthEndpoint;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.integration.support.locks.ExpirableLockRegistry;
import org.springframework.integration.support.locks.RenewableLockRegistry;

/** Runs the example of the manual, and uses the starter through the types of Spring Boot 3. */
public class Report {
    public static void main(String[] args) throws Exception {
        ConfigurableApplicationContext shop = SpringApplication.run(ShopApplication.class, args);
        System.out.println("Spring Boot " + SpringBootVersion.getVersion());

        ExpirableLockRegistry locks = shop.getBean(ExpirableLockRegistry.class);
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
                    + shop.getBean(HealthEndpoint.class)
                            .healthForPath("holdfast")
                            .getStatus());
        } while (System.in.read() >= 0);
    }
}
