package io.holdfast.acceptance.guards;

import java.util.List;

/** The steps of the programs that each driver runs. A step has a name, two arguments, and the steps inside it. */
final class Steps {
    /** Reports the pause, and waits for the test. */
    static final Object PAUSE = step("pause", "", "");

    /** Throws an exception of the application. */
    static final Object FAIL = step("fail", "", "");

    /** Releases the lock of the enclosing {@link #lock}. */
    static final Object RELEASE = step("release", "", "");

    private Steps() {}

    private static Object step(String name, Object first, Object second, Object... body) {
        return List.of(name, first, second, List.of(body));
    }

    /** The one call, with a TTL that needs no renewal. Inside {@link #own}, it is given that transaction. */
    static Object transaction(String name, Object... body) {
        return transaction(List.of(name), 600_000, body);
    }

    static Object transaction(List<String> names, int ttlMillis, Object... body) {
        return step("transaction", names, ttlMillis, body);
    }

    /** A transaction of the guard, under the enclosing {@link #lock} or {@link #token}. */
    static Object under(String name, Object... body) {
        return step("under", name, "", body);
    }

    /** A transaction that the application begins and commits. */
    static Object own(Object... body) {
        return step("own", "", "", body);
    }

    static Object lock(String name, Object... body) {
        return step("lock", name, false, body);
    }

    static Object sharedLock(String name, Object... body) {
        return step("lock", name, true, body);
    }

    /** Gives the guards a bare token, without any lock. */
    static Object token(long token, Object... body) {
        return step("token", Long.toString(token), "", body);
    }

    static Object ignoringErrors(Object... body) {
        return step("ignore", "", "", body);
    }

    /** Reads the balance through the ORM or the library, without a guard. */
    static Object read(int account) {
        return step("read", account, "");
    }

    /** Stores 30 less than the program has last read or claimed, through the ORM or the library. */
    static Object write(int account) {
        return step("write", account, "");
    }

    /** Sets the state to PAID through the ORM or the library. Each model converts that value. */
    static Object pay(int account) {
        return step("pay", account, "");
    }

    /** Claims the row, and takes the balance from the result. */
    static Object claim(int account) {
        return step("claim", account, "");
    }

    /** Like {@link #write}, through the column guard. */
    static Object update(int account) {
        return step("update", account, "");
    }

    /** Subtracts 30 if the balance allows it, and sets the state, with one statement of the guard. */
    static Object overwrite(int account, boolean once) {
        return step("overwrite", account, once);
    }

    static Object sql(String text) {
        return step("sql", text, "");
    }
}
