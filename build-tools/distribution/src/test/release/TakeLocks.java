import io.holdfast.client.HeldLock;
import io.holdfast.client.HoldfastClient;
import io.holdfast.shedlock.HoldfastLockProvider;
import io.holdfast.testing.RealHoldfast;
import java.time.Duration;
import java.time.Instant;
import net.javacrumbs.shedlock.core.LockConfiguration;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;

/** Takes locks on the node of lock-testing, with the client that the Spring starter creates and with ShedLock. */
@EnableAutoConfiguration
public class TakeLocks {
    public static void main(String[] arguments) throws Exception {
        try (RealHoldfast node = RealHoldfast.start();
                var spring = SpringApplication.run(TakeLocks.class, "--holdfast.endpoints=" + node.endpoint());
                var provider = new HoldfastLockProvider(node.client());
                HeldLock held = spring.getBean(HoldfastClient.class).tryLock("test", Duration.ZERO)) {
            var job = new LockConfiguration(Instant.now(), "job", Duration.ofMinutes(1), Duration.ZERO);
            provider.lock(job).orElseThrow().unlock();
            System.out.println("locked with token " + held.token() + " through Spring, and through ShedLock");
        }
    }
}
