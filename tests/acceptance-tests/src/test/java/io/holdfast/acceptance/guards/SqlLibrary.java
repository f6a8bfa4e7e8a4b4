package io.holdfast.acceptance.guards;

import com.zaxxer.hikari.HikariDataSource;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.PersistenceConfiguration;
import java.net.URI;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.hibernate.Session;
import org.hibernate.SessionFactory;
import org.hibernate.jdbc.Work;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** How a Java application gets connections and transactions from one library. */
@FunctionalInterface
interface SqlLibrary {
    /** Runs statements in the open transaction; without one, in auto-commit mode. */
    void withConnection(Work work);

    /** Runs work in a new transaction, or in the open one. */
    default void inTransaction(Consumer<SqlLibrary> work) {
        work.accept(this);
    }

    /**
     * Creates a pool.
     *
     * @param name {@code jdbc}, {@code jpa} or {@code spring}
     * @param url {@code postgresql://user@host:port/database}, or the same with {@code mysql}
     */
    static SqlLibrary open(String name, String url) {
        URI address = URI.create(url);
        HikariDataSource pool = new HikariDataSource();
        pool.setJdbcUrl("jdbc:%s://%s:%d%s"
                .formatted(
                        address.getScheme().replace("mysql", "mariadb"),
                        address.getHost(),
                        address.getPort(),
                        address.getPath()));
        if (address.getScheme().equals("mysql")) {
            pool.addDataSourceProperty("sslMode", "disable"); // the server of the tests has no certificate
        }
        pool.setUsername(address.getUserInfo());
        pool.setMaximumPoolSize(8);
        pool.setConnectionTimeout(120_000);
        return switch (name) {
            case "jdbc" -> new Jdbc(pool);
            case "jpa" ->
                new Jpa(new PersistenceConfiguration("bank")
                        .property("jakarta.persistence.nonJtaDataSource", pool)
                        .createEntityManagerFactory());
            case "spring" ->
                new Spring(new JdbcTemplate(pool), new TransactionTemplate(new JdbcTransactionManager(pool)));
            default -> throw new IllegalArgumentException("unknown library " + name);
        };
    }

    /** {@return a library that uses only this connection, which is in a transaction} */
    static SqlLibrary within(Connection connection) {
        return work -> {
            try {
                work.execute(connection);
            } catch (SQLException e) {
                throw new IllegalStateException(e);
            }
        };
    }

    record Jdbc(DataSource pool) implements SqlLibrary {
        @Override
        public void withConnection(Work work) {
            try (Connection connection = pool.getConnection()) {
                work.execute(connection);
            } catch (SQLException e) {
                throw new IllegalStateException(e);
            }
        }

        @Override
        public void inTransaction(Consumer<SqlLibrary> work) {
            withConnection(connection -> {
                connection.setAutoCommit(false);
                work.accept(within(connection));
                connection.commit(); // after an exception, the pool rolls back
            });
        }
    }

    record Jpa(EntityManagerFactory factory) implements SqlLibrary {
        @Override
        public void withConnection(Work work) {
            factory.unwrap(SessionFactory.class).inSession(session -> session.doWork(work));
        }

        @Override
        public void inTransaction(Consumer<SqlLibrary> work) {
            factory.runInTransaction(entities -> work.accept(entities.unwrap(Session.class)::doWork));
        }
    }

    record Spring(JdbcTemplate jdbc, TransactionTemplate transactions) implements SqlLibrary {
        @Override
        public void withConnection(Work work) {
            var unused = jdbc.execute((Connection connection) -> {
                work.execute(connection);
                return true;
            });
        }

        @Override
        public void inTransaction(Consumer<SqlLibrary> work) {
            transactions.executeWithoutResult(status -> work.accept(this));
        }
    }
}
