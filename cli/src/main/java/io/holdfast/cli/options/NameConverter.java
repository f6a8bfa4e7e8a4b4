package io.holdfast.cli.options;

import io.holdfast.cli.output.CommandFailure;
import io.holdfast.protocol.InvisibleCharacters;
import picocli.CommandLine;
import picocli.CommandLine.IFactory;
import picocli.CommandLine.ITypeConverter;

/**
 * Reads names of locks and owners: removes invisible characters, such as a byte-order mark, from the start and the end.
 *
 * <p>Earlier versions kept these characters. Locks and owners with such names can still be found: see {@link #asTyped}.
 */
public final class NameConverter implements ITypeConverter<String> {
    private final boolean isAsTyped;

    /** For picocli. */
    NameConverter() {
        this(false);
    }

    private NameConverter(boolean isAsTyped) {
        this.isAsTyped = isAsTyped;
    }

    @Override
    public String convert(String text) {
        return isAsTyped ? text : InvisibleCharacters.strip(text);
    }

    /** {@return a factory of picocli whose commands take names exactly as they were typed} */
    public static IFactory asTyped() {
        IFactory usual = CommandLine.defaultFactory();
        return new IFactory() {
            @Override
            public <K> K create(Class<K> type) throws Exception {
                return type == NameConverter.class ? type.cast(new NameConverter(true)) : usual.create(type);
            }
        };
    }

    /**
     * Rejects an invisible character inside the name of a new lock or owner, because users could not type that name
     * again.
     *
     * @param field the option or argument, such as {@code --owner}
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
