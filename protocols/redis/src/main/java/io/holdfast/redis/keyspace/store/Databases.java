package io.holdfast.redis.keyspace.store;

import static io.holdfast.redis.value.RedisNumbers.integerArgument;

import io.holdfast.redis.value.CommandException;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Names the keys of databases 0 to 15. A key of database 0 is stored under its own name, and a key of another database
 * with a suffix such as {@code @redis-db3}. The stored name is the name of the lock, so permissions and namespaces,
 * which depend on the beginning of a name, are the same in all databases.
 */
public final class Databases {
    public static final int COUNT = 16;

    private static final String MARK = "@redis-db";
    private static final List<String> SUFFIXES = IntStream.range(0, COUNT)
            .mapToObj(number -> number == 0 ? "" : MARK + number)
            .toList();

    private Databases() {}

    /** {@return the database that an argument names} */
    public static int parse(String argument) {
        long number = integerArgument(argument);
        if (number != (int) number) {
            throw new CommandException(
                    "ERR value is out of range, value must between " + Integer.MIN_VALUE + " and " + Integer.MAX_VALUE);
        }
        if (number < 0 || number >= COUNT) {
            throw new CommandException("ERR DB index is out of range");
        }
        return (int) number;
    }

    /** {@return the name under which a key of a database is stored} */
    public static String nameOf(String key, int database) {
        return database == 0 ? key : key + SUFFIXES.get(database);
    }

    /** {@return the database of a stored name} */
    public static int numberOf(String name) {
        int mark = name.length() - MARK.length();
        if (name.startsWith(MARK, mark - 1) || name.startsWith(MARK, mark - 2)) {
            for (int number = 1; number < COUNT; number++) {
                if (name.endsWith(SUFFIXES.get(number))) {
                    return number;
                }
            }
        }
        return 0;
    }

    /** {@return a stored name as the clients of its database know it} */
    public static String keyOf(String name) {
        return name.substring(0, name.length() - SUFFIXES.get(numberOf(name)).length());
    }
}
