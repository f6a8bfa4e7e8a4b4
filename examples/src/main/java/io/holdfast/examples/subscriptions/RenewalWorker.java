package io.holdfast.examples.subscriptions;

import com.zaxxer.hikari.HikariDataSource;
import io.holdfast.client.HeldLock;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.LockRequest;
import io.holdfast.client.Locks;
import io.holdfast.examples.Surroundings;
import io.holdfast.guard.StaleTokenException;
import java.io.IOException;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadLocalRandom;
import javax.sql.DataSource;

/**
 * Charges subscribers for another month. Each is charged once, even if several workers get several messages about it.
 */
public final class RenewalWorker {
    private static final int THREADS = 5;

    /** Takes a message from the queue. If the worker dies before the commit, the message is in the queue again. */
    private static final String TAKE_MESSAGE = """
            DELETE FROM renewals WHERE message_id =
              (SELECT message_id FROM renewals ORDER BY message_id LIMIT 1 FOR UPDATE SKIP LOCKED)
            RETURNING subscription_id, month
            """;

    private final Locks locks;
    private final DataSource queue;
    private final PaymentGateway gateway;
    private final Duration lease;

    RenewalWorker(Locks locks, DataSource queue, PaymentGateway gateway, Duration lease) {
        this.locks = locks;
        this.queue = queue;
        this.gateway = gateway;
        this.lease = lease;
    }

    /** Charges for a month, unless it is charged already. */
    void renew(int subscription, String month) throws IOException, InterruptedException {
        LockRequest request =
                LockRequest.of("subscriptions/" + subscription).withTtl(lease).withMaxWait(Duration.ofMinutes(1));
        try (HeldLock held = locks.hold(request)) {
            String invoice = subscription + "/" + month;
            if (!gateway.isCharged(invoice, held.token())) {
                System.out.println("subscription " + subscription + " is due for " + month);
                writeInvoice();
                gateway.charge(invoice, held.token());
            }
        }
    }

    /** Simulates the work for an invoice. */
    private static void writeInvoice() throws InterruptedException {
        Thread.sleep(ThreadLocalRandom.current().nextInt(200, 400));
    }

    /** {@return whether there was a message} */
    private boolean handleNext() throws SQLException, IOException, InterruptedException {
        try (Connection connection = queue.getConnection();
                Statement statement = connection.createStatement()) {
            connection.setAutoCommit(false);
            ResultSet message = statement.executeQuery(TAKE_MESSAGE);
            if (!message.next()) {
                return false;
            }
            renew(message.getInt("subscription_id"), message.getString("month"));
            connection.commit();
            return true;
        }
    }

    private void work() {
        while (!Thread.currentThread().isInterrupted()) {
            try {
                if (!handleNext()) {
                    Thread.sleep(100);
                }
            } catch (HoldfastException | StaleTokenException | SQLException | IOException e) {
                System.out.println("the message stays in the queue: " + e.getMessage());
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /** Works until stdin ends. */
    public static void main(String[] arguments) throws IOException {
        try (HoldfastClient client = Surroundings.holdfast();
                HikariDataSource queue = Surroundings.database();
                ExecutorService threads = Executors.newFixedThreadPool(THREADS)) {
            PaymentGateway gateway = new PaymentGateway(Surroundings.required("GATEWAY_URL"));
            RenewalWorker worker = new RenewalWorker(client.locks(), queue, gateway, Surroundings.lease());
            for (int i = 0; i < THREADS; i++) {
                threads.execute(worker::work);
            }
            System.in.transferTo(System.out);
            threads.shutdownNow();
        }
    }
}
