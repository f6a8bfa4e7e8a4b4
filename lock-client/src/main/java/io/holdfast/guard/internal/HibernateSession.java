package io.holdfast.guard.internal;

import static io.holdfast.guard.internal.Reflection.call;
import static io.holdfast.guard.internal.Reflection.get;
import static io.holdfast.guard.internal.Reflection.test;

import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.sql.Connection;
import java.time.temporal.Temporal;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Date;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** The session of Hibernate in a transaction of Spring, and the entities that it has loaded. For its own thread. */
public final class HibernateSession {
    private final Object session;

    private HibernateSession(Object session) {
        this.session = session;
    }

    /** {@return the session of an {@code EntityManager}, if that is one of Hibernate and is in a transaction} */
    static Optional<HibernateSession> of(Object entityManager) {
        Object session = get(entityManager, "getDelegate");
        return Reflection.type(session, "org.hibernate.engine.spi.SessionImplementor")
                .filter(it -> it.isInstance(session) && test(session, "isJoinedToTransaction"))
                .map(it -> new HibernateSession(session));
    }

    /** {@return the connection of its transaction} */
    public Connection connection() {
        Object work = Reflection.callback(session, "org.hibernate.jdbc.ReturningWork", arguments -> arguments[0]);
        return (Connection) get(session, "doReturningWork", work);
    }

    /** {@return the loaded entities that are stored in a table}, whose name is given as in SQL */
    public List<Entity> entitiesOf(String table) {
        IdentityHashMap<Object, Boolean> hasTable = new IdentityHashMap<>();
        List<Entity> found = new ArrayList<>();
        Object context = get(session, "getPersistenceContextInternal");
        for (Map.Entry<?, ?> it : (Map.Entry<?, ?>[]) get(context, "reentrantSafeEntityEntries")) {
            Object persister = get(it.getValue(), "getPersister");
            if (hasTable.computeIfAbsent(
                    persister,
                    key -> Arrays.stream((Object[]) get(key, "getPropertySpaces"))
                            .anyMatch(name -> isSameTable(name.toString(), table)))) {
                found.add(new Entity(it.getKey(), it.getValue(), persister));
            }
        }
        return found;
    }

    /** Either name can lack the schema. */
    private static boolean isSameTable(String one, String two) {
        return path(one).endsWith(path(two)) || path(two).endsWith(path(one));
    }

    private static String path(String table) {
        String withoutAlias = table.strip().replaceFirst("(?i)\\s+(as\\s+)?\\w+$", "");
        return "." + withoutAlias.replaceAll("[\"`]", "").toLowerCase(Locale.ROOT);
    }

    /** A loaded entity. */
    public final class Entity {
        private final Object entity;
        private final Object entry;
        private final Object persister;

        private Entity(Object entity, Object entry, Object persister) {
            this.entity = entity;
            this.entry = entry;
            this.persister = persister;
        }

        /** {@return the columns of its primary key} */
        public List<String> keyColumns() {
            return List.of((String[]) get(persister, "getIdentifierColumnNames"));
        }

        /** {@return false if it is removed, or certainly has other values in its {@link #keyColumns}} */
        public boolean canHaveKey(List<?> key) {
            Object id = call(entry, "getId");
            if (id == null) {
                return false;
            }
            List<@Nullable Object> own = new ArrayList<>();
            if (id instanceof Number || id instanceof String) {
                own.add(id);
            } else {
                Object consumer = Reflection.callback(
                        session, "org.hibernate.metamodel.mapping.ModelPart$JdbcValueConsumer", it -> own.add(it[1]));
                call(get(persister, "getIdentifierMapping"), "breakDownJdbcValues", id, consumer, session);
            }
            return (own.size() != key.size()
                            || IntStream.range(0, key.size()).allMatch(i -> canBeEqual(own.get(i), key.get(i))))
                    && test(session, "contains", entity);
        }

        /** {@return whether the application has changed a value that is not written yet} */
        public boolean isChanged() {
            Object loaded = call(entry, "getLoadedState"); // null if it is read-only
            return loaded != null
                    && call(persister, "findDirty", get(persister, "getValues", entity), loaded, entity, session)
                            != null;
        }

        /** {@return whether its row has other values by now} Times do not count, because the database rounds them. */
        public boolean isOld() {
            Object[] loaded = (Object[]) call(entry, "getLoadedState");
            Object stored = call(persister, "getDatabaseSnapshot", call(entry, "getId"), session);
            return loaded != null
                    && stored != null
                    && call(persister, "findModified", stored, loaded, entity, session) instanceof int[] different
                    && IntStream.of(different)
                            .anyMatch(i -> !(loaded[i] instanceof Temporal || loaded[i] instanceof Date));
        }

        /**
         * Reads the entity again. That can cascade, so the changes of collections and other entities are written first.
         */
        public void refresh() {
            call(session, "flush");
            call(session, "refresh", entity);
        }
    }

    /** Values of other types, such as times, can differ only in their form. */
    private static boolean canBeEqual(@Nullable Object own, @Nullable Object stored) {
        if (own instanceof Number && stored instanceof Number) {
            return new BigDecimal(own.toString()).compareTo(new BigDecimal(stored.toString())) == 0;
        }
        if (own instanceof UUID id && stored instanceof byte[] bytes && bytes.length == 16) {
            ByteBuffer halves = ByteBuffer.wrap(bytes);
            return id.equals(new UUID(halves.getLong(), halves.getLong()));
        }
        if ((own instanceof String || own instanceof UUID) && (stored instanceof String || stored instanceof UUID)) {
            return own.toString().strip().equalsIgnoreCase(stored.toString().strip());
        }
        return true;
    }
}
