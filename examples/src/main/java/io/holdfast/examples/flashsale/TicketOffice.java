package io.holdfast.examples.flashsale;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.zaxxer.hikari.HikariDataSource;
import io.holdfast.client.HeldLock;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.LockRequest;
import io.holdfast.client.Locks;
import io.holdfast.examples.Surroundings;
import io.holdfast.guard.FencedUpdate;
import io.holdfast.guard.StaleTokenException;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadLocalRandom;
import javax.sql.DataSource;

/** Sells tickets to many buyers. Several offices sell the same tickets at the same time. */
public final class TicketOffice {
    private static final FencedUpdate RESERVATION = FencedUpdate.of("ticket_reservations")
            .set("user_id = ?, status = 'SOLD'")
            .where("ticket_id = ?");

    private final Locks locks;
    private final DataSource database;
    private final Duration lease;

    TicketOffice(Locks locks, DataSource database, Duration lease) {
        this.locks = locks;
        this.database = database;
        this.lease = lease;
    }

    /** Sells a ticket to a user, unless another user has it already. */
    void sell(int ticket, int user) throws SQLException, InterruptedException {
        LockRequest request = LockRequest.of("tickets/" + ticket).withTtl(lease).withMaxWait(Duration.ofMinutes(1));
        try (HeldLock held = locks.hold(request)) {
            if (isFree(ticket, held.token())) {
                checkOut();
                try (Connection connection = database.getConnection()) {
                    RESERVATION.execute(connection, held.token(), user, ticket);
                }
            }
        }
    }

    /**
     * {@return whether the ticket is free}. Earlier holders of the lock cannot write any more, so the result is valid
     * until this holder writes.
     */
    private boolean isFree(int ticket, long token) throws SQLException {
        try (Connection connection = database.getConnection()) {
            var _ = RESERVATION.claim(connection, token, ticket).orElseThrow();
        }
        return find("SELECT ticket_id FROM ticket_reservations WHERE status = 'FREE' AND ticket_id = ?", ticket)
                .isPresent();
    }

    private Optional<Integer> ticketOf(int user) throws SQLException {
        return find("SELECT ticket_id FROM ticket_reservations WHERE user_id = ?", user);
    }

    private Optional<Integer> anyFree() throws SQLException {
        return find("SELECT ticket_id FROM ticket_reservations WHERE status = 'FREE' ORDER BY random() LIMIT 1");
    }

    private Optional<Integer> find(String sql, int... parameters) throws SQLException {
        try (Connection connection = database.getConnection();
                PreparedStatement statement = connection.prepareStatement(sql)) {
            for (int i = 0; i < parameters.length; i++) {
                statement.setInt(i + 1, parameters[i]);
            }
            ResultSet rows = statement.executeQuery();
            return rows.next() ? Optional.of(rows.getInt(1)) : Optional.empty();
        }
    }

    /** Simulates a user who types the number of a card. */
    private static void checkOut() throws InterruptedException {
        Thread.sleep(ThreadLocalRandom.current().nextInt(200, 1_000));
    }

    /** Serves a user who wants any ticket. After a failure, the table shows whether the user has a ticket. */
    private void serve(int user) {
        while (true) {
            try {
                Optional<Integer> theirs = ticketOf(user);
                Optional<Integer> free = anyFree();
                if (theirs.isPresent() || free.isEmpty()) {
                    System.out.println("user " + user
                            + theirs.map(it -> " has ticket " + it).orElse(" came too late"));
                    return;
                }
                sell(free.get(), user);
            } catch (HoldfastException | StaleTokenException | SQLException e) {
                // For example, this process was frozen until its lease had expired.
                System.out.println("user " + user + " has to wait: " + e.getMessage());
            } catch (InterruptedException e) {
                return;
            }
        }
    }

    /** Serves the users whose numbers come in the lines of stdin. */
    public static void main(String[] arguments) throws IOException {
        try (HoldfastClient client = Surroundings.holdfast();
                HikariDataSource database = Surroundings.database();
                ExecutorService counters = Executors.newCachedThreadPool();
                BufferedReader port = new BufferedReader(new InputStreamReader(System.in, UTF_8))) {
            TicketOffice office = new TicketOffice(client.locks(), database, Surroundings.lease());
            port.lines().mapToInt(Integer::parseInt).forEach(user -> counters.execute(() -> office.serve(user)));
        }
    }
}
