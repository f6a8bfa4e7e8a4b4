package io.holdfast.guard.internal;

import static io.holdfast.guard.internal.SpringTransactions.call;

import java.sql.SQLException;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The entities of JPA in the transaction of a guard. A guard flushes them before its statement, and reloads those of
 * its row afterwards. Otherwise the ORM would write their old values back.
 */
public final class LoadedEntities {
    private static final String HOLDER = "org.springframework.orm.jpa.EntityManagerHolder";
    private static final String MANAGER = "jakarta.persistence.EntityManager";
    private static final String SESSION = "org.hibernate.Session";
    private static final String STATISTICS = "org.hibernate.stat.SessionStatistics";
    private static final ScopedValue<Object> GIVEN = ScopedValue.newInstance();

    private final List<Object> managers;

    private LoadedEntities(List<Object> managers) {
        this.managers = managers;
    }

    /**
     * Runs a guard so that it flushes the given entity manager. The guard then reloads no entities, so the caller must
     * reload its own.
     */
    public static void with(Object manager, ScopedValue.CallableOp<?, SQLException> guard) throws SQLException {
        ScopedValue.where(GIVEN, manager).call(guard);
    }

    /** {@return the entities of {@link #with}, or else those of Hibernate in the current transaction of Spring} */
    public static LoadedEntities current() {
        if (GIVEN.isBound()) {
            return new LoadedEntities(List.of(GIVEN.get()));
        }
        return new LoadedEntities(SpringTransactions.resources(HOLDER).stream()
                .map(holder -> call(holder, HOLDER, "getEntityManager"))
                .map(manager -> call(manager, MANAGER, "getDelegate"))
                .filter(session -> SpringTransactions.is(session, SESSION))
                // Ask Hibernate's session itself. For the entity manager of open-in-view, Spring's proxy would answer
                // that it has not joined the transaction.
                .filter(session -> (boolean) call(session, MANAGER, "isJoinedToTransaction"))
                .filter(session ->
                        (int) call(call(session, SESSION, "getStatistics"), STATISTICS, "getEntityCount") > 0)
                .toList());
    }

    /** {@return whether there is nothing to flush or reload} */
    public boolean isEmpty() {
        return managers.isEmpty();
    }

    /** Sends the changes of the entities to the database. */
    public void flush() {
        managers.forEach(manager -> call(manager, MANAGER, "flush"));
    }

    /**
     * Reloads each entity that may belong to a row. An entity is skipped only if its id is a number that appears in no
     * column of the row. Reloading too many entities does no harm, because their changes have been flushed.
     *
     * @param row the values of the row
     */
    public void reload(Collection<?> row) {
        Set<String> values = row.stream().map(it -> "" + it).collect(Collectors.toSet());
        for (Object session : GIVEN.isBound() ? List.of() : managers) {
            Collection<?> entities = (Collection<?>) call(session, SESSION, "getManagedEntities");
            for (Object entity : entities.stream().filter(Objects::nonNull).toList()) {
                Object id = call(session, SESSION, "getIdentifier", entity);
                if (!(id instanceof Long || id instanceof Integer) || values.contains(id.toString())) {
                    call(session, MANAGER, "refresh", entity);
                }
            }
        }
    }
}
