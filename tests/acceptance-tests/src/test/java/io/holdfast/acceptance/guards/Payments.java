package io.holdfast.acceptance.guards;

import io.holdfast.client.HeldLock;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.LockRequest;
import io.holdfast.guard.FencedUpdate;
import jakarta.persistence.EntityManager;
import java.time.Duration;
import java.util.function.UnaryOperator;
import org.hibernate.Session;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

/** The payment of the manual. */
// docs:begin service
class Payments {
    private static final FencedUpdate ROW = FencedUpdate.of("purchases").where("id = ?");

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
            Purchase purchase = transactions.execute(status -> claim(lock, id));
            if (purchase.receipt.isEmpty()) {
                String receipt = charge.apply("purchase-" + id);
                transactions.executeWithoutResult(status -> claim(lock, id).receipt = receipt);
            }
        }
    }

    /** Protects the changes of the entity until the end of this transaction. */
    private Purchase claim(HeldLock lock, int id) {
        entities.unwrap(Session.class)
                .doWork(connection -> ROW.claim(connection, lock, id).orElseThrow());
        Purchase purchase = entities.find(Purchase.class, id);
        entities.refresh(purchase); // the same web request can have loaded it before the claim
        return purchase;
    }
}
// docs:end
