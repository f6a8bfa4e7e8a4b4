package io.holdfast.redis.keyspace.library;

import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Finds the permission that a lock library lacks for a channel or key which it uses beside its lock. It only explains a
 * refusal, and grants nothing. {@code docs/developers/redis.md} has the same list.
 */
public final class LibraryPermissions {
    /** A library sends its names in the first words of a command. */
    private static final int MAX_WORDS = 12;

    private static final int MAX_NAME_CHARS = 1_024;

    /** The second group begins with the name of the lock, in braces unless it contains one. */
    private static final Pattern OF_REDISSON =
            Pattern.compile("(redisson_(?:unlock_latch|lock_token|lock_queue|lock_timeout):)(.*)");

    /** In these two, the locks begin with the second group and a colon. */
    private static final Pattern OF_SPRING = Pattern.compile("((.+?)-channel)(?::.*)?");

    private static final Pattern OF_IOREDFOUR = Pattern.compile("((.+)(?:-release|index))");

    private LibraryPermissions() {}

    /**
     * Explains why a command was refused.
     *
     * @param words the command
     * @param writable the prefixes for which its caller has the permission {@code acquire}
     * @param canPublish tells whether the caller can publish on a channel
     * @return the library and the permission, in words; empty unless the caller may acquire the locks themselves
     */
    public static Optional<String> missing(List<String> words, List<String> writable, Predicate<String> canPublish) {
        return words.stream()
                .skip(1)
                .limit(MAX_WORDS)
                .filter(name ->
                        name.length() <= MAX_NAME_CHARS && writable.stream().noneMatch(name::startsWith))
                .flatMap(name -> ofRedisson(name, writable)
                        .or(() -> canPublish.test(name)
                                ? Optional.empty()
                                : ofNamespace("Spring Integration", OF_SPRING.matcher(name), writable))
                        .or(() -> ofNamespace("ioredfour", OF_IOREDFOUR.matcher(name), writable))
                        .stream())
                .findFirst();
    }

    private static Optional<String> ofRedisson(String name, List<String> writable) {
        Matcher key = OF_REDISSON.matcher(name);
        return key.matches()
                ? writable.stream()
                        .flatMap(prefix -> Stream.of(prefix, "{" + prefix))
                        .filter(key.group(2)::startsWith)
                        .findFirst()
                        .map(prefix -> describe("Redisson", key.group(1) + prefix))
                : Optional.empty();
    }

    private static Optional<String> ofNamespace(String library, Matcher name, List<String> writable) {
        return name.matches() && writable.stream().anyMatch(prefix -> prefix.startsWith(name.group(2) + ":"))
                ? Optional.of(describe(library, name.group(1)))
                : Optional.empty();
    }

    private static String describe(String library, String prefix) {
        return library + " without the permission acquire=" + prefix;
    }
}
