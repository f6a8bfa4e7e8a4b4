package io.holdfast.cli.options;

import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.output.Printer;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import io.holdfast.protocol.InvisibleCharacters;
import java.util.regex.Pattern;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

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

    /** Reads the id of an owner like a name, and refuses invisible characters. */
    public static final class OwnerId implements ITypeConverter<String> {
        @Override
        public String convert(String text) {
            String id = new NameConverter().convert(text);
            InvisibleCharacters.findIn(id).ifPresent(it -> {
                throw new TypeConversionException("the id is " + describe(id, it));
            });
            return id;
        }
    }

    /** Refuses to acquire a name with invisible characters, and warns about spaces that are easy to overlook. */
    public static void checkNewLock(String name) {
        InvisibleCharacters.findIn(name).ifPresent(it -> {
            throw CommandFailure.usage("NAME", "NAME is " + describe(name, it));
        });
        String shown = InvisibleCharacters.showName(name);
        if (!shown.equals(name)) {
            Printer.note("holdfast: warning: the spaces in " + shown + " are part of the name of the lock");
        }
    }

    private static String describe(String text, String character) {
        return "\"" + InvisibleCharacters.showName(text) + "\", with the invisible character " + character
                + "; remove it";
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
