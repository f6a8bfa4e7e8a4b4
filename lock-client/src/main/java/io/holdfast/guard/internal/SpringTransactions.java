package io.holdfast.guard.internal;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Finds the Spring transaction of the current thread. Uses reflection, so that the guards need only the JDK. */
public final class SpringTransactions {
    private static final String PACKAGE = "org.springframework.transaction.support.";
    private static final Optional<SpringTransactions> SPRING = load();

    private final Class<?> synchronization;
    private final Method isTransactionActive;
    private final Method isSynchronizationActive;
    private final Method getSynchronizations;
    private final Method registerSynchronization;
    private final Method getResourceMap;
    private final Method isReadOnly;

    private SpringTransactions() throws ReflectiveOperationException {
        Class<?> manager = Class.forName(PACKAGE + "TransactionSynchronizationManager");
        synchronization = Class.forName(PACKAGE + "TransactionSynchronization");
        isTransactionActive = manager.getMethod("isActualTransactionActive");
        isSynchronizationActive = manager.getMethod("isSynchronizationActive");
        getSynchronizations = manager.getMethod("getSynchronizations");
        registerSynchronization = manager.getMethod("registerSynchronization", synchronization);
        getResourceMap = manager.getMethod("getResourceMap");
        isReadOnly = manager.getMethod("isCurrentTransactionReadOnly");
    }

    private static Optional<SpringTransactions> load() {
        try {
            return Optional.of(new SpringTransactions());
        } catch (ReflectiveOperationException | LinkageError e) {
            return Optional.empty(); // the application does not use spring-tx
        }
    }

    /** {@return the same object for all calls in one transaction; empty outside of one} */
    public static Optional<ReportingTransaction> current() {
        return SPRING.flatMap(SpringTransactions::findOrRegister);
    }

    /** {@return as {@link #current}, but empty in a transaction that only reads} */
    public static Optional<ReportingTransaction> currentUnlessReadOnly() {
        return SPRING.filter(it -> !(boolean) read(it.isReadOnly)).flatMap(SpringTransactions::findOrRegister);
    }

    /** {@return the connections that the transaction managers of the current thread show; one can occur twice} */
    public static List<Connection> connections() {
        // Spring also binds, but does not commit, a connection of a data source that has no transaction.
        Stream<Connection> ofJdbc = resources("org.springframework.jdbc.datasource.ConnectionHolder")
                .filter(it -> Reflection.test(it, "isTransactionActive")
                        || !Reflection.test(it, "isSynchronizedWithTransaction"))
                .filter(it -> Reflection.test(it, "hasConnection"))
                .map(it -> (Connection) Reflection.get(it, "getConnection"));
        return Stream.concat(ofJdbc, sessions().stream().map(HibernateSession::connection))
                .toList();
    }

    /** {@return the sessions of Hibernate in the transactions of the current thread} */
    public static List<HibernateSession> sessions() {
        return resources("org.springframework.orm.jpa.EntityManagerHolder")
                .flatMap(it -> HibernateSession.of(Reflection.get(it, "getEntityManager")).stream())
                .toList();
    }

    private static Stream<?> resources(String type) {
        return SPRING.stream()
                .flatMap(it -> List.copyOf(((Map<?, ?>) read(it.getResourceMap)).values()).stream())
                .filter(it -> Reflection.is(it, type));
    }

    private static Object read(Method getter) {
        try {
            return getter.invoke(null);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("cannot read the transaction of Spring; roll it back", e);
        }
    }

    private Optional<ReportingTransaction> findOrRegister() {
        try {
            if (!(boolean) isTransactionActive.invoke(null) || !(boolean) isSynchronizationActive.invoke(null)) {
                return Optional.empty();
            }
            for (Object it : (List<?>) getSynchronizations.invoke(null)) {
                if (Proxy.isProxyClass(it.getClass()) && Proxy.getInvocationHandler(it) instanceof Callbacks found) {
                    return Optional.of(found.transaction());
                }
            }
            Callbacks callbacks = new Callbacks(new ReportingTransaction());
            registerSynchronization.invoke(
                    null,
                    Proxy.newProxyInstance(
                            synchronization.getClassLoader(), new Class<?>[] {synchronization}, callbacks));
            return Optional.of(callbacks.transaction());
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("cannot register with the transaction of Spring; roll it back", e);
        }
    }

    /** Implements Spring's {@code TransactionSynchronization}. */
    private record Callbacks(ReportingTransaction transaction) implements InvocationHandler {
        @Override
        public @Nullable Object invoke(Object proxy, Method method, Object[] arguments) throws Throwable {
            return switch (method.getName()) {
                case "beforeCommit" -> {
                    transaction.commitBegins();
                    yield null;
                }
                case "afterCommit", "afterCompletion" -> {
                    transaction.end();
                    yield null;
                }
                // Before the listeners of the application, which may take the lock again.
                case "getOrder" -> Integer.MIN_VALUE;
                case "equals" -> proxy == arguments[0];
                case "hashCode" -> System.identityHashCode(proxy);
                case "toString" -> "release of Holdfast locks";
                default -> InvocationHandler.invokeDefault(proxy, method, arguments);
            };
        }
    }
}
