package io.holdfast.examples.docs;

import io.holdfast.client.HeldLock;
import io.holdfast.client.HoldfastClient;
import io.holdfast.guard.FencedUpdate;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;

/** Runs a job on one host, although the scheduler starts it on several. */
public class NightlyJob {
    static final FencedUpdate STATUS = FencedUpdate.of("jobs").set("status = ?").where("name = 'nightly'");

    public static void main(String[] args) throws Exception {
        try (HoldfastClient client = HoldfastClient.connect("127.0.0.1:7401");
                Connection database = DriverManager.getConnection(args[0])) {
            run(client, database, () -> System.out.println("working"));
        }
    }

    static void run(HoldfastClient client, Connection database, Runnable work)
            throws SQLException, InterruptedException {
        try (HeldLock lock = client.tryLock("jobs/nightly", Duration.ZERO)) {
            if (lock == null) {
                System.out.println("the job runs on another host");
                return;
            }
            STATUS.overwrite(database, lock, "RUNNING");
            work.run();
            STATUS.overwrite(database, lock, "DONE"); // fails if the lock has a newer holder
        }
    }
}
