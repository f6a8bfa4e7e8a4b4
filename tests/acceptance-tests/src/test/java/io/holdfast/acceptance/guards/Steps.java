package io.holdfast.acceptance.guards;

import java.time.Duration;
import java.util.List;

/**
 * The steps of a program for a {@link GuardDriver}, as lists for JSON. Outside a transaction, each step commits at
 * once. The guards get the hold or token of the innermost {@link #lock} or {@link #token}.
 */
final class Steps {
    /** Throws an error of the application, which is reported as {@code Failed}. */
    static final Object FAIL = List.of("fail");

    /** Waits for {@link GuardDriver.Run#proceed}. */
    static final Object PAUSE = List.of("pause");

    /** Releases the hold, which later guards still get. */
    static final Object RELEASE = List.of("release");

    /** Throws {@code LockLost} unless the hold is held. */
    static final Object CHECK = List.of("check");

    /** Adds the token of the hold to {@link GuardDriver.Ending#tokens}. */
    static final Object REPORT_TOKEN = List.of("report-token");

    private Steps() {}

    /** {@return a block with a lock whose TTL is so long that only a release frees it} */
    static Object lock(String name, Object... body) {
        return lock(List.of(name), Duration.ofMinutes(10), body);
    }

    static Object lock(List<String> names, Duration ttl, Object... body) {
        return List.of("lock", names, ttl.toMillis(), List.of(body));
    }

    /** {@return a block whose lock lasts until the end of the transaction that a guard would use there} */
    static Object lockUntilEnd(String name, Object... body) {
        return lockUntilEnd(List.of(name), Duration.ofMinutes(10), Duration.ZERO, body);
    }

    /** As the other form. A {@code maxHold} of zero sets no limit. */
    static Object lockUntilEnd(List<String> names, Duration ttl, Duration maxHold, Object... body) {
        return List.of("lock-until", names, ttl.toMillis(), maxHold.toMillis(), List.of(body));
    }

    /** {@return a call whose option {@code until} has no value. The program keeps the hold, and never releases it} */
    static Object lockUntilNothing(String name) {
        return List.of("lock-until-nothing", name);
    }

    /** {@return steps that run at the same time in one transaction. A transaction of Java has one thread} */
    static Object together(Object... steps) {
        return List.of("together", List.of(steps));
    }

    static Object token(long token, Object... body) {
        return List.of("token", Long.toString(token), List.of(body));
    }

    /** {@return a transaction of the application, in the usual form of the library} */
    static Object transaction(Object... body) {
        return List.of("transaction", List.of(body));
    }

    /** {@return a transaction of the guard for PostgreSQL} */
    static Object fenced(String resource, Object... body) {
        return List.of("fenced", resource, List.of(body));
    }

    /** {@return a transaction of the guard that is told whether to commit} */
    static Object fencedWithCommit(String resource, boolean commits, Object... body) {
        return List.of("fenced-commit", resource, commits, List.of(body));
    }

    /** {@return a block whose guards get a home-made object that passes statements on to the pool} */
    static Object unknownHandle(Object... body) {
        return List.of("unknown-handle", List.of(body));
    }

    static Object ignoringErrors(Object... body) {
        return List.of("try", List.of(body));
    }

    static Object sql(String text) {
        return List.of("sql", text);
    }

    /** {@return an insert into the ledger, without a guard} */
    static Object record(String entry) {
        return sql("INSERT INTO ledger (entry) VALUES ('" + entry + "')");
    }

    static Object claim(int account) {
        return List.of("claim", account);
    }

    /** {@return a plain read, which remembers the balance} */
    static Object read(int account) {
        return List.of("read", account);
    }

    /** {@return a fenced update to the remembered balance plus an amount} */
    static Object write(int account, int amount) {
        return List.of("write", account, amount);
    }

    /** {@return a plain update to the remembered balance plus an amount} */
    static Object store(int account, int amount) {
        return List.of("store", account, amount);
    }

    static Object add(int account, int amount) {
        return addWhere("id", account, amount, false);
    }

    /** {@return a fenced update that adds to the balance} */
    static Object addWhere(String column, int value, int amount, boolean once) {
        return List.of("add", column, value, amount, once);
    }
}
