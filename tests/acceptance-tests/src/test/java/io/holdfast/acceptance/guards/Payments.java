package io.holdfast.acceptance.guards;

import io.holdfast.client.HeldLock;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.LockRequest;
import io.holdfast.guard.FencedUpdate;
import io.holdfast.jpa.FencedEntity;
import jakarta.persistence.EntityManager;
import java.time.Duration;
import java.util.function.UnaryOperator;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

/** The payment of the manual. */
// docs:begin service
class Payments {
    private static final FencedEntity<Purchase> PURCHASES =
            new FencedEntity<>(Purchase.class, FencedUpdate.of("purchases").where("id = ?"));

    private final HoldfastClient client;
    private final EntityManager entities;
    private final TransactionTemplate transactions;

    Payments(HoldfastClient client, EntityManager entities, TransactionTemplate transactions) {
        this.client = client;
        this.entities = entities;
        this.transactions = transactions;
    }

    /** Calls the provider through {@code charge}, which takes an idempotency key and returns a receipt. */
    @Transactional(propagation = Propagation.NEVER) // a transaction of the caller would keep the row locked
    public void pay(int id, UnaryOperator<String> charge) throws InterruptedException {
        LockRequest request = LockRequest.of("purchases/" + id).withMaxWait(Duration.ofSeconds(30));
        try (HeldLock lock = client.locks().hold(request)) {
            Purchase purchase = transactions.execute(status -> PURCHASES.claim(entities, lock, id));
            if (purchase.receipt.isEmpty()) {
                String receipt = charge.apply("purchase-" + id);
                transactions.executeWithoutResult(status -> PURCHASES.claim(entities, lock, id).receipt = receipt);
            }
        }
    }
}
// docs:end
