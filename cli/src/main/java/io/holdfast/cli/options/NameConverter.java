package io.holdfast.cli.options;

import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.output.Printer;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import io.holdfast.protocol.InvisibleCharacters;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import picocli.CommandLine;
import picocli.CommandLine.IFactory;
import picocli.CommandLine.ITypeConverter;

/**
 * Reads the name of a lock. As on all ports, the name is exactly its bytes, so that the same bytes never name two
 * locks. Only control characters at its start and end are removed, such as the line end of a Windows file: no lock can
 * have them.
 */
public final class NameConverter implements ITypeConverter<String> {
    private static final Pattern CONTROLS_AT_EDGES = Pattern.compile("^\\p{Cc}+|\\p{Cc}+\\z");

    private final UnaryOperator<String> rule;

    /** For picocli. */
    NameConverter() {
        this(NameConverter::exact);
    }

    private NameConverter(UnaryOperator<String> rule) {
        this.rule = rule;
    }

    @Override
    public String convert(String text) {
        return rule.apply(text);
    }

    private static String exact(String text) {
        return CONTROLS_AT_EDGES.matcher(text).replaceAll("");
    }

    /**
     * Reads the id of an owner: removes invisible characters, such as a byte-order mark, from the start and the end.
     */
    public static final class OwnerId implements ITypeConverter<String> {
        @Override
        public String convert(String text) {
            return InvisibleCharacters.strip(text);
        }
    }

    /** The ways to read names and owners. A command that does not find its lock or owner tries the next one. */
    public enum Spelling implements IFactory {
        /** As for a new lock. */
        USUAL,
        /** For an owner whose id has invisible characters, because it has used another client. */
        EXACT_OWNER,
        /** For a lock of an earlier version of this program, which removed invisible characters from its name. */
        STRIPPED_NAME;

        @Override
        @SuppressWarnings("unchecked") // picocli uses a converter only as an ITypeConverter
        public <K> K create(Class<K> type) throws Exception {
            if (this == EXACT_OWNER && type == OwnerId.class) {
                return (K) new NameConverter();
            }
            if (this == STRIPPED_NAME && type == NameConverter.class) {
                return type.cast(new NameConverter(InvisibleCharacters::strip));
            }
            return CommandLine.defaultFactory().create(type);
        }
    }

    /**
     * Warns about invisible characters in the name of a lock that a command is about to acquire.
     *
     * @throws CommandFailure if the lock that looks the same is in use, because the user probably means that one
     */
    public static void checkLookAlike(HoldfastClient client, String name) throws InterruptedException {
        String plain = InvisibleCharacters.remove(name);
        if (plain.equals(name) || plain.isEmpty()) {
            return;
        }
        String problem = InvisibleCharacters.showName(name) + " has invisible characters, so it is another lock than "
                + InvisibleCharacters.showName(plain);
        if (isInUse(client, plain)) {
            throw CommandFailure.no("HELD", problem + ", which is in use; remove them from the name");
        }
        Printer.note("holdfast: warning: " + problem);
    }

    private static boolean isInUse(HoldfastClient client, String name) throws InterruptedException {
        try {
            return client.get(name, false).isPresent();
        } catch (HoldfastException.Denied e) {
            return false; // this principal cannot mean a lock that it may not even read
        }
    }

    /**
     * Rejects an invisible character inside the id of a new owner, because users could not type that id again.
     *
     * @param field the option, such as {@code --owner}
     */
    public static void requireVisible(String field, String text) {
        InvisibleCharacters.findIn(text).ifPresent(it -> {
            throw CommandFailure.usage(
                    field,
                    field + " is \"" + InvisibleCharacters.escape(text) + "\", with the invisible character " + it
                            + "; remove it");
        });
    }
}
