package io.holdfast.cli.options;

import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.output.Printer;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import io.holdfast.protocol.InvisibleCharacters;
import java.util.regex.Pattern;
import picocli.CommandLine;
import picocli.CommandLine.IFactory;
import picocli.CommandLine.ITypeConverter;

/**
 * Reads the name of a lock. As on all ports, the name is exactly its bytes. Only control characters at its start and
 * end are removed, such as the line end of a Windows file: no lock can have them.
 *
 * <p>No command acquires a name with other invisible characters. If it kept them, a client with the clean name would be
 * a second holder. If it removed them, a client that sends the same bytes to another port would be one.
 */
public final class NameConverter implements ITypeConverter<String> {
    private static final Pattern CONTROLS_AT_EDGES = Pattern.compile("^\\p{Cc}+|\\p{Cc}+\\z");

    /** For picocli. */
    NameConverter() {}

    @Override
    public String convert(String text) {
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

    /** {@return a factory of picocli whose commands keep the invisible characters in the id of an owner} */
    public static IFactory exactOwners() {
        return new IFactory() {
            @Override
            @SuppressWarnings("unchecked") // picocli uses a converter only as an ITypeConverter
            public <K> K create(Class<K> type) throws Exception {
                return type == OwnerId.class
                        ? (K) new NameConverter()
                        : CommandLine.defaultFactory().create(type);
            }
        };
    }

    /** Refuses to acquire a name with invisible characters, and warns about spaces that are easy to overlook. */
    public static void checkNewLock(String name) {
        requireVisible("NAME", name);
        String shown = InvisibleCharacters.showName(name);
        if (!shown.equals(name)) {
            Printer.note("holdfast: warning: the spaces in " + shown + " are part of the name of the lock");
        }
    }

    /**
     * Rejects an invisible character in the name of a new lock or owner.
     *
     * @param field the option or argument, such as {@code --owner}
     */
    public static void requireVisible(String field, String text) {
        InvisibleCharacters.findIn(text).ifPresent(it -> {
            throw CommandFailure.usage(
                    field,
                    field + " is \"" + InvisibleCharacters.showName(text) + "\", with the invisible character " + it
                            + "; remove it");
        });
    }

    /** Asks the cluster whether it knows a name. */
    @FunctionalInterface
    public interface Lookup {
        /** {@return whether a lock has exactly this name} */
        boolean finds(String name) throws InterruptedException;
    }

    /** {@return the name if that lock is in use, otherwise the name without invisible characters at its edges} */
    public static String existing(HoldfastClient client, String name) throws InterruptedException {
        return existing(name, exact -> client.get(exact, false).isPresent());
    }

    /** {@return the name if the lookup finds it, otherwise the name without invisible characters at its edges} */
    public static String existing(String name, Lookup lookup) throws InterruptedException {
        String plain = InvisibleCharacters.strip(name);
        try {
            return plain.equals(name) || lookup.finds(name) ? name : plain;
        } catch (HoldfastException.Denied e) {
            return plain; // a byte-order mark puts the name outside the prefix of a principal
        }
    }
}
