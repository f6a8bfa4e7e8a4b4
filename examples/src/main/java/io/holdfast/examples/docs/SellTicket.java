package io.holdfast.examples.docs;

import io.holdfast.client.HeldLock;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import io.holdfast.guard.FencedUpdate;
import io.holdfast.guard.RowMissingException;
import io.holdfast.guard.StaleTokenException;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;

/** Sells ticket 7 to one buyer, even if many processes try at the same time. */
public class SellTicket {
    static final FencedUpdate SELL = FencedUpdate.of("tickets").set("buyer = ?").where("id = ? AND buyer IS NULL");

    public static void main(String[] args) throws Exception {
        try (HoldfastClient client = HoldfastClient.connect("127.0.0.1:7401");
                Connection database = DriverManager.getConnection(args[0])) {
            System.out.println(sell(client, database, args[1]));
        }
    }

    static String sell(HoldfastClient client, Connection database, String buyer)
            throws SQLException, InterruptedException {
        try (HeldLock lock = client.tryLock("tickets/7", Duration.ofSeconds(5))) {
            if (lock == null) {
                return "others want ticket 7 too: try again later";
            }
            SELL.overwrite(database, lock, buyer, 7);
            return "sold to " + buyer + " under token " + lock.token();
        } catch (RowMissingException e) {
            return "ticket 7 is sold already"; // no row has this id and no buyer
        } catch (StaleTokenException | HoldfastException.LeaseLost e) {
            return "the lock was lost, the table shows who has the ticket: " + e.getMessage();
        }
    }
}
