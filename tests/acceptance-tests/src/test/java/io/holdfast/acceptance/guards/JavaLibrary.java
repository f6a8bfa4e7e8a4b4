package io.holdfast.acceptance.guards;

import com.zaxxer.hikari.HikariDataSource;
import io.holdfast.client.HoldfastClient;
import io.holdfast.guard.FencedUpdate;
import io.holdfast.guard.FencingHold;
import io.holdfast.jpa.FencedEntity;
import io.holdfast.jpa.JpaTransactions;
import io.holdfast.spring.HoldfastAutoConfiguration;
import io.holdfast.spring.Locked;
import io.holdfast.spring.LockedAutoConfiguration;
import io.holdfast.transaction.LockedTransactions;
import io.holdfast.transaction.TransactionSource.Statements;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import java.net.URI;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.Driver;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.MapPropertySource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SimpleDriverDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** How a Java application uses one library. A session is a pool, or an open transaction. */
interface JavaLibrary {
    FencedUpdate BALANCE = FencedUpdate.of("accounts").set("balance = ?").where("id = ?");
    FencedEntity<Account> ENTITY = new FencedEntity<>(Account.class, BALANCE);

    /** Runs a program as one request. */
    void request(Consumer<Session> program);

    void locked(List<String> names, int ttlMillis, Consumer<Session> work) throws Exception;

    void under(FencingHold hold, String name, Consumer<Session> work) throws Exception;

    void own(Consumer<Session> work) throws Exception;

    /** Uses SQL, unless the library has entities. */
    interface Session {
        void withConnection(Statements statements) throws SQLException;

        default void execute(String sql) throws SQLException {
            withConnection(connection -> {
                try (Statement statement = connection.createStatement()) {
                    statement.execute(sql);
                }
            });
        }

        default int read(int id) throws SQLException {
            int[] balance = {0};
            withConnection(connection -> {
                try (Statement statement = connection.createStatement();
                        ResultSet rows = statement.executeQuery("SELECT balance FROM accounts WHERE id = " + id)) {
                    rows.next();
                    balance[0] = rows.getInt(1);
                }
            });
            return balance[0];
        }

        default void write(int id, int balance) throws SQLException {
            execute("UPDATE accounts SET balance = " + balance + " WHERE id = " + id);
        }

        default void pay(int id) throws SQLException {
            execute("UPDATE accounts SET state = 'PAID' WHERE id = " + id);
        }

        default int claim(FencingHold hold, int id) throws SQLException {
            int[] balance = {0};
            withConnection(it -> balance[0] = (Integer) Objects.requireNonNull(
                    BALANCE.claim(it, hold, id).orElseThrow().get("balance")));
            return balance[0];
        }

        default void update(FencingHold hold, int id, int balance) throws SQLException {
            withConnection(it -> BALANCE.execute(it, hold, balance, id));
        }
    }

    /** With a template, the guards get only a connection, and must find the entities through Spring. */
    record Entities(EntityManager entities, Session sql, boolean guardsGetEntities) implements Session {
        @Override
        public void withConnection(Statements statements) throws SQLException {
            sql.withConnection(statements);
        }

        @Override
        public int read(int id) {
            return entities.find(Account.class, id).balance;
        }

        @Override
        public void write(int id, int balance) {
            entities.find(Account.class, id).balance = balance;
        }

        @Override
        public void pay(int id) {
            entities.find(Account.class, id).state = Account.State.PAID;
        }

        @Override
        public int claim(FencingHold hold, int id) throws SQLException {
            if (guardsGetEntities) {
                return ENTITY.claim(entities, hold, id).balance;
            }
            int balance = sql.claim(hold, id);
            return TransactionSynchronizationManager.isActualTransactionActive() ? read(id) : balance;
        }

        @Override
        public void update(FencingHold hold, int id, int balance) throws SQLException {
            if (guardsGetEntities) {
                ENTITY.execute(entities, hold, id, balance);
            } else {
                sql.update(hold, id, balance);
            }
        }
    }

    static String jdbcUrl(String url) {
        URI at = URI.create(url);
        String place = at.getHost() + ":" + at.getPort() + at.getPath() + "?user=" + at.getUserInfo();
        return switch (at.getScheme()) {
            case "sqlite" -> "jdbc:sqlite:" + at.getPath() + "?busy_timeout=60000";
            case "mysql" -> "jdbc:mariadb://" + place + "&sslMode=disable";
            default -> "jdbc:postgresql://" + place + "&prepareThreshold=0"; // for PgBouncer
        };
    }

    static HikariDataSource pool(String url, int size) {
        HikariDataSource pool = new HikariDataSource();
        pool.setJdbcUrl(jdbcUrl(url));
        pool.setMinimumIdle(0);
        pool.setMaximumPoolSize(size);
        pool.setConnectionTimeout(60_000);
        return pool;
    }

    /** {@return a factory with the defaults of Spring Boot} */
    static EntityManagerFactory factory(DataSource pool) {
        LocalContainerEntityManagerFactoryBean bean = new LocalContainerEntityManagerFactoryBean();
        bean.setDataSource(pool);
        bean.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
        bean.setManagedTypes(PersistenceManagedTypes.of(
                Account.class.getName(), Account.WithoutEquals.class.getName(), Purchase.class.getName()));
        bean.afterPropertiesSet();
        return Objects.requireNonNull(bean.getObject());
    }

    /** {@return an application with the starter} */
    static AnnotationConfigApplicationContext application(
            HoldfastClient client,
            PlatformTransactionManager manager,
            Map<String, Object> properties,
            Class<?> transactions) {
        AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();
        context.getEnvironment().getPropertySources().addFirst(new MapPropertySource("test", properties));
        context.getBeanFactory().registerSingleton("client", client);
        context.getBeanFactory().registerSingleton("transactionManager", manager);
        context.register(transactions, HoldfastAutoConfiguration.class, LockedAutoConfiguration.class);
        return context;
    }

    /** Runs work as a request with {@code open-in-view} does. */
    static void inView(EntityManagerFactory factory, Runnable work) {
        try (EntityManager entities = factory.createEntityManager()) {
            TransactionSynchronizationManager.bindResource(factory, new EntityManagerHolder(entities));
            work.run();
        } finally {
            TransactionSynchronizationManager.unbindResource(factory);
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EnableTransactionManagement(proxyTargetClass = true)
    class Transactions {}

    static JavaLibrary open(HoldfastClient client, String name, String url) throws Exception {
        HikariDataSource pool = pool(url, 8);
        if (name.equals("older-jdbc")) {
            URL jar = Path.of("target/older-pgjdbc/postgresql.jar").toUri().toURL();
            ClassLoader older = new URLClassLoader(new URL[] {jar}, ClassLoader.getPlatformClassLoader());
            Object driver =
                    older.loadClass("org.postgresql.Driver").getConstructor().newInstance();
            pool.setDataSource(new SimpleDriverDataSource((Driver) driver, jdbcUrl(url)));
        }
        return switch (name) {
            case "jpa" -> new Jpa(client, pool, factory(pool));
            case "spring-jpa" -> Spring.withJpa(client, pool, factory(pool));
            case "spring-jdbc" ->
                Spring.of(client, pool, new JdbcTransactionManager(pool), Spring.template(pool), Runnable::run);
            default -> new Jdbc(client, pool);
        };
    }

    record Jdbc(HoldfastClient client, DataSource pool) implements JavaLibrary {
        @Override
        public void request(Consumer<Session> program) {
            program.accept(statements -> {
                try (Connection connection = pool.getConnection()) {
                    statements.run(connection);
                }
            });
        }

        private static boolean within(Connection connection, Consumer<Session> work) {
            work.accept(statements -> statements.run(connection));
            return true;
        }

        @Override
        public void locked(List<String> names, int ttlMillis, Consumer<Session> work) throws Exception {
            LockedTransactions.of(client, pool)
                    .withTtl(Duration.ofMillis(ttlMillis))
                    .call(names, it -> within(it, work));
        }

        @Override
        public void under(FencingHold hold, String name, Consumer<Session> work) throws SQLException {
            LockedTransactions.of(client, pool).callUnder(hold, name, it -> within(it, work));
        }

        @Override
        public void own(Consumer<Session> work) throws SQLException {
            try (Connection connection = pool.getConnection()) {
                connection.setAutoCommit(false);
                within(connection, work);
                connection.commit(); // after an exception, the pool rolls back
            }
        }
    }

    record Jpa(HoldfastClient client, DataSource pool, EntityManagerFactory factory) implements JavaLibrary {
        @Override
        public void request(Consumer<Session> program) {
            new Jdbc(client, pool).request(program);
        }

        private static boolean within(EntityManager entities, Consumer<Session> work) {
            work.accept(
                    new Entities(entities, statements -> JpaTransactions.runOnConnection(entities, statements), true));
            return true;
        }

        @Override
        public void locked(List<String> names, int ttlMillis, Consumer<Session> work) throws Exception {
            JpaTransactions.of(client, factory)
                    .withTtl(Duration.ofMillis(ttlMillis))
                    .call(names, it -> within(it, work));
        }

        @Override
        public void under(FencingHold hold, String name, Consumer<Session> work) throws SQLException {
            JpaTransactions.of(client, factory).callUnder(hold, name, it -> within(it, work));
        }

        @Override
        public void own(Consumer<Session> work) {
            factory.runInTransaction(it -> within(it, work));
        }
    }

    /** An annotation has a constant TTL, so there is a method for each of the two that the tests use. */
    class LockedBean {
        static final int SHORT_TTL_MILLIS = 5_000;

        @Locked(value = "#{#names}", ttl = "10m")
        public void run(List<String> names, Runnable work) {
            work.run();
        }

        @Locked(value = "#{#names}", ttl = SHORT_TTL_MILLIS + "ms")
        public void runBriefly(List<String> names, Runnable work) {
            work.run();
        }
    }

    /** Spring has no annotation for a lock that the program holds, so it uses the pool or the factory for that. */
    record Spring(
            LockedBean bean,
            TransactionTemplate transactions,
            Session session,
            Consumer<Runnable> view,
            JavaLibrary plain)
            implements JavaLibrary {
        static Spring withJpa(HoldfastClient client, DataSource pool, EntityManagerFactory factory) {
            EntityManager shared = SharedEntityManagerCreator.createSharedEntityManager(factory);
            Session session = new Entities(shared, template(pool), false);
            Spring it = of(client, pool, new JpaTransactionManager(factory), session, work -> inView(factory, work));
            return new Spring(it.bean, it.transactions, session, it.view, new Jpa(client, pool, factory));
        }

        static Spring of(
                HoldfastClient client,
                DataSource pool,
                PlatformTransactionManager manager,
                Session session,
                Consumer<Runnable> view) {
            AnnotationConfigApplicationContext context = application(client, manager, Map.of(), Transactions.class);
            context.register(LockedBean.class);
            context.refresh();
            return new Spring(
                    context.getBean(LockedBean.class),
                    new TransactionTemplate(manager),
                    session,
                    view,
                    new Jdbc(client, pool));
        }

        static Session template(DataSource pool) {
            return statements -> new JdbcTemplate(pool).execute((Connection connection) -> {
                statements.run(connection);
                return true;
            });
        }

        @Override
        public void request(Consumer<Session> program) {
            view.accept(() -> program.accept(session));
        }

        @Override
        public void locked(List<String> names, int ttlMillis, Consumer<Session> work) {
            if (ttlMillis == LockedBean.SHORT_TTL_MILLIS) {
                bean.runBriefly(names, () -> work.accept(session));
            } else {
                bean.run(names, () -> work.accept(session));
            }
        }

        @Override
        public void under(FencingHold hold, String name, Consumer<Session> work) throws Exception {
            plain.under(hold, name, work);
        }

        @Override
        public void own(Consumer<Session> work) {
            transactions.executeWithoutResult(_ -> work.accept(session));
        }
    }
}
