package io.holdfast.guard.internal;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Finds the Spring transaction of the current thread. Calls public methods of Spring by reflection, so that the guards
 * need only the JDK.
 */
public final class SpringTransactions {
    private static final String MANAGER = "org.springframework.transaction.support.TransactionSynchronizationManager";
    private static final String CALLBACKS = "org.springframework.transaction.support.TransactionSynchronization";
    private static final String CONNECTION_HOLDER = "org.springframework.jdbc.datasource.ConnectionHolder";
    private static final Map<String, Optional<Class<?>>> TYPES = new ConcurrentHashMap<>();

    private SpringTransactions() {}

    /** {@return whether Spring has begun a transaction in this thread, and has not finished it} */
    public static boolean isActive() {
        return type(MANAGER).isPresent() && (boolean) call(null, MANAGER, "isActualTransactionActive");
    }

    /** {@return the same object for all calls in one transaction; empty outside of one} */
    public static Optional<ReportingTransaction> current() {
        if (!isActive() || !(boolean) call(null, MANAGER, "isSynchronizationActive")) {
            return Optional.empty();
        }
        for (Object it : (List<?>) call(null, MANAGER, "getSynchronizations")) {
            if (Proxy.isProxyClass(it.getClass()) && Proxy.getInvocationHandler(it) instanceof Callbacks found) {
                return Optional.of(found.transaction());
            }
        }
        Class<?> type = type(CALLBACKS).orElseThrow();
        Callbacks callbacks = new Callbacks(new ReportingTransaction());
        Object proxy = Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, callbacks);
        invoke(null, MANAGER, "registerSynchronization", List.of(type), proxy);
        return Optional.of(callbacks.transaction());
    }

    /** {@return as {@link #current}, but empty in a transaction that only reads} */
    public static Optional<ReportingTransaction> currentUnlessReadOnly() {
        return isActive() && (boolean) call(null, MANAGER, "isCurrentTransactionReadOnly")
                ? Optional.empty()
                : current();
    }

    /**
     * {@return whether a connection belongs to the current Spring transaction} The result is false for a separate
     * connection that the application has opened itself.
     */
    public static boolean commits(Connection connection) throws SQLException {
        for (Object holder : resources(CONNECTION_HOLDER)) {
            Connection own = (Connection) call(holder, CONNECTION_HOLDER, "getConnection");
            // Compare the connections that the metadata returns. Spring hands out proxies, but the metadata returns the
            // pool's connection behind the proxy.
            if (own.getMetaData()
                    .getConnection()
                    .equals(connection.getMetaData().getConnection())) {
                return true;
            }
        }
        return false;
    }

    /** {@return whether a transaction is active whose manager, such as that of JTA, shows no connection} */
    public static boolean hidesConnections() {
        return isActive() && resources(CONNECTION_HOLDER).isEmpty();
    }

    static List<Object> resources(String type) {
        return isActive()
                ? ((Map<?, ?>) call(null, MANAGER, "getResourceMap"))
                        .values().stream()
                                .filter(it -> is(it, type))
                                .map(Object.class::cast)
                                .toList()
                : List.of();
    }

    static boolean is(Object object, String type) {
        return type(type).filter(it -> it.isInstance(object)).isPresent();
    }

    /**
     * {@return the result of a public method whose parameters have the type {@code Object}} The result is true if the
     * method is void or returns null.
     */
    static Object call(@Nullable Object target, String type, String method, Object... arguments) {
        return invoke(target, type, method, Collections.nCopies(arguments.length, Object.class), arguments);
    }

    private static Object invoke(
            @Nullable Object target, String type, String name, List<Class<?>> parameters, Object... arguments) {
        try {
            Method method = type(type).orElseThrow().getMethod(name, parameters.toArray(Class<?>[]::new));
            return Objects.requireNonNullElse(method.invoke(target, arguments), true);
        } catch (ReflectiveOperationException e) {
            if (e instanceof InvocationTargetException && e.getCause() instanceof RuntimeException cause) {
                throw cause;
            }
            throw new IllegalStateException(
                    "cannot call " + type + "." + name + "; the guards need Spring 7 and Hibernate 7", e);
        }
    }

    private static Optional<Class<?>> type(String name) {
        return TYPES.computeIfAbsent(name, _ -> {
            try {
                return Optional.of(Class.forName(name));
            } catch (ClassNotFoundException | LinkageError _) {
                return Optional.empty(); // the application does not use that library
            }
        });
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
