import java.time.Duration;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.integration.redis.util.RedisLockRegistry;
import org.springframework.integration.support.leader.LockRegistryLeaderInitiator;

/** A Spring Boot application that works while it is the leader. The arguments are Spring properties. */
@EnableAutoConfiguration
public class SpringLeader {
    @Bean
    LockRegistryLeaderInitiator initiator(RedisConnectionFactory redis, @Value("${lease}") Duration lease) {
        return new LockRegistryLeaderInitiator(new RedisLockRegistry(redis, "invoices", lease));
    }

    public static void main(String[] args) throws InterruptedException {
        Thread.currentThread().setContextClassLoader(SpringLeader.class.getClassLoader());
        var initiator = SpringApplication.run(SpringLeader.class, args).getBean(LockRegistryLeaderInitiator.class);
        System.out.println("[started]");
        while (true) {
            if (initiator.getContext().isLeader()) {
                System.out.println("[working]");
            }
            Thread.sleep(50);
        }
    }
}
