package io.holdfast.jpa;

import io.holdfast.guard.FencedUpdate;
import io.holdfast.guard.FencingHold;
import io.holdfast.guard.RowMissingException;
import io.holdfast.guard.StaleTokenException;
import io.holdfast.guard.internal.LoadedEntities;
import io.holdfast.transaction.TransactionSource;
import jakarta.persistence.EntityManager;
import jakarta.persistence.PersistenceException;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.stream.Stream;

/**
 * Claims the rows of an entity whose table has a column for the token. Immutable and thread safe.
 *
 * @param <T> the entity
 * @param type its class
 * @param row its table and a condition for the id, as in {@code FencedUpdate.of("accounts").where("id = ?")}
 */
public record FencedEntity<T>(Class<T> type, FencedUpdate row) {
    /**
     * Flushes the entity manager, claims a row, and reloads its entity. Changes to the returned entity are protected
     * until the transaction ends.
     *
     * @param entities in a transaction
     * @param hold the lock. If it is lost or released, its {@link FencingHold#check} throws an exception
     * @param id the id of the entity
     * @return the entity with its current values, even if it was loaded before
     * @throws StaleTokenException if the row has a newer token
     * @throws RowMissingException if there is no such row
     * @throws IllegalStateException if the entity was changed before its first claim
     */
    public T claim(EntityManager entities, FencingHold hold, Object id) {
        return through(entities, id, connection -> {
            if (row.claim(connection, hold, id).isEmpty()) {
                throw new RowMissingException(type.getSimpleName() + " " + id);
            }
        });
    }

    /**
     * Flushes the entity manager, runs the assignments of {@link #row} on a claimed row, and reloads its entity. The
     * assignments are plain SQL and bypass attribute converters. To change an attribute that has a converter, set it in
     * the entity instead.
     *
     * @param entities in a transaction
     * @param hold the lock
     * @param id the id of the entity
     * @param values the parameters of the assignments
     * @return the entity with its new values
     * @throws IllegalStateException if the row is not claimed; otherwise as {@link #claim}
     */
    public T execute(EntityManager entities, FencingHold hold, Object id, Object... values) {
        Object[] parameters =
                Stream.concat(Arrays.stream(values), Stream.of(id)).toArray();
        return through(entities, id, connection -> row.execute(connection, hold, parameters));
    }

    private T through(EntityManager entities, Object id, TransactionSource.Statements guard) {
        try {
            LoadedEntities.with(entities, () -> {
                JpaTransactions.runOnConnection(entities, guard);
                return true;
            });
        } catch (SQLException e) {
            throw new PersistenceException("the guard for " + type.getSimpleName() + " " + id + " has failed", e);
        }
        T entity = entities.find(type, id);
        entities.refresh(entity);
        return entity;
    }
}
