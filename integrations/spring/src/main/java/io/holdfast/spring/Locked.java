package io.holdfast.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Runs a method of a bean in a new transaction under a lock, with the rules of
 * {@link io.holdfast.transaction.LockedTransactions}.
 *
 * <pre>{@code
 * @Locked("shows/#{#id}")
 * public void sell(long id) {
 *     shows.findById(id).orElseThrow().takeSeat();
 * }
 * }</pre>
 *
 * <p>The method gets a new entity manager, even with {@code open-in-view}, so pass it ids instead of entities. Any
 * exception rolls the transaction back. If the method also has {@code @Transactional}, the manager, isolation, timeout
 * and rules for rollbacks of that annotation apply. As with {@code @Transactional}, a call from within the same bean
 * bypasses the annotation.
 */
@Documented
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
public @interface Locked {
    /**
     * {@return the names of the locks} Each can contain expressions in {@code #{…}}, in which the parameters are
     * variables. A name that is only one expression can give a collection or an array of names.
     */
    String[] value();

    /** {@return how long to wait for the locks, such as {@code 500ms}} Can contain properties in <code>${…}</code>. */
    String maxWait() default "30s";

    /** {@return how long a lock outlives a process that has died} Can contain properties in <code>${…}</code>. */
    String ttl() default "10s";
}
