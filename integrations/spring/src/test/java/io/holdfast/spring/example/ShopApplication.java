package io.holdfast.spring.example;

import io.holdfast.shedlock.HoldfastLockProvider;
import io.holdfast.spring.FencedLock;
import io.holdfast.spring.FencedLockRegistry;
import net.javacrumbs.shedlock.spring.annotation.EnableSchedulerLock;
import net.javacrumbs.shedlock.spring.annotation.SchedulerLock;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.event.EventListener;
import org.springframework.integration.leader.event.OnGrantedEvent;
import org.springframework.integration.leader.event.OnRevokedEvent;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;

/** A shop that runs on several hosts. */
@SpringBootApplication
@EnableScheduling
@EnableSchedulerLock(defaultLockAtMostFor = "10m")
public class ShopApplication {
    private final FencedLockRegistry locks;

    ShopApplication(FencedLockRegistry locks) {
        this.locks = locks;
    }

    public static void main(String[] args) {
        SpringApplication.run(ShopApplication.class, args);
    }

    /** Runs on one host at a time. */
    @Scheduled(fixedRate = 1000)
    @SchedulerLock(name = "shop/stock-report", lockAtLeastFor = "500ms")
    public void reportStock() {
        System.out.println("report under token " + HoldfastLockProvider.currentToken());
        countStock();
    }

    void countStock() {
        FencedLock lock = locks.obtain("shop/stock");
        lock.lock();
        try {
            System.out.println("stock counted under token " + lock.token());
        } finally {
            lock.unlock(); // throws LeaseLost if the lock was lost meanwhile
        }
    }

    @EventListener
    void startLeading(OnGrantedEvent event) {
        System.out.println("leader of " + event.getRole() + " under token "
                + locks.obtain(event.getRole()).token());
    }

    @EventListener
    void stopLeading(OnRevokedEvent event) {
        System.out.println("no longer leader of " + event.getRole());
    }
}
