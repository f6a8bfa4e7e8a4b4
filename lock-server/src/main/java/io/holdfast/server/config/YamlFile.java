package io.holdfast.server.config;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import io.holdfast.protocol.InvisibleCharacters;
import io.holdfast.protocol.Passwords;
import io.holdfast.server.config.ConfigException.Problem;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/** A YAML file whose nodes know their lines. All values stay text: {@link ConfigKey} says how to parse them. */
final class YamlFile {
    private static final long MAX_BYTES = 1 << 20;

    private final Path file;
    private final String text;
    private final Map<String, Node> anchors = new HashMap<>();

    private YamlFile(Path file, String text) {
        this.file = file;
        this.text = text;
    }

    /** A part of the file. */
    sealed interface Node {
        /** {@return the line where it begins, counted from 1} */
        int line();

        /**
         * A single value, as written in the file.
         *
         * @param alias the name of the alias that stands for it at this place; empty if there is none
         */
        record Scalar(int line, String text, String alias) implements Node {}

        /** A key without a value: either blank, or with {@code null} or {@code ~}. */
        record Nothing(int line, boolean isBlank) implements Node {}

        /** Keys with values, in the order of the file. */
        record Mapping(int line, Map<String, Node> entries) implements Node {}

        /** A list. */
        record Items(int line, List<Node> items) implements Node {}

        /** {@return a description for error messages} */
        default String kind() {
            return switch (this) {
                case Scalar it -> "\"" + Passwords.hide(it.text()) + "\"";
                case Nothing it -> "empty";
                case Mapping it -> "a group of keys";
                case Items it -> "a list";
            };
        }
    }

    /**
     * Reads the text of a file.
     *
     * @throws ConfigException if the file cannot be read or is not text
     */
    static YamlFile read(Path file) throws ConfigException {
        try {
            if (Files.isRegularFile(file) && Files.size(file) > MAX_BYTES) {
                throw problem(file, 0, "the file is larger than 1 MiB, the limit for a configuration");
            }
            return new YamlFile(file, decode(Files.readAllBytes(file)));
        } catch (NoSuchFileException e) {
            throw problem(file, 0, "there is no such file");
        } catch (CharacterCodingException e) {
            throw problem(file, 0, "the file is not UTF-8; save it with that encoding");
        } catch (IOException e) {
            throw problem(file, 0, "the file cannot be read: " + e);
        }
    }

    /** Decodes UTF-8, or UTF-16 if the file begins with the byte order mark that Windows editors write. */
    private static String decode(byte[] bytes) throws CharacterCodingException {
        boolean isUtf16 = bytes.length >= 2
                && ((bytes[0] == (byte) 0xff && bytes[1] == (byte) 0xfe)
                        || (bytes[0] == (byte) 0xfe && bytes[1] == (byte) 0xff));
        return (isUtf16 ? StandardCharsets.UTF_16 : StandardCharsets.UTF_8)
                .newDecoder()
                .decode(ByteBuffer.wrap(bytes))
                .toString();
    }

    /**
     * Parses the file.
     *
     * @throws ConfigException if it is not YAML, does not consist of a single mapping, or contains a key twice
     */
    Node.Mapping parse() throws ConfigException {
        try (AnchorParser parser = AnchorParser.of(text)) {
            return document(parser);
        } catch (JsonProcessingException e) {
            int line = e.getLocation() == null ? 0 : e.getLocation().getLineNr();
            String reason = e.getOriginalMessage();
            throw hiddenError()
                    .orElseGet(() -> problem(
                            file,
                            line,
                            "not YAML: " + reason.lines().findFirst().orElse(reason)));
        } catch (ConfigException e) {
            throw hiddenError().orElse(e);
        } catch (IOException e) {
            throw new IllegalStateException("the parser reads from memory", e);
        }
    }

    private Node.Mapping document(AnchorParser parser) throws IOException, ConfigException {
        JsonToken first = parser.nextToken();
        if (first == null || first == JsonToken.VALUE_NULL) {
            throw problem(file, 0, "the file is empty");
        }
        if (first != JsonToken.START_OBJECT) {
            throw problem(file, line(parser), "the file must contain keys with values");
        }
        Node.Mapping root = mapping(parser);
        if (parser.nextToken() != null) {
            throw problem(file, line(parser), "the file must contain one document, but a second one begins here");
        }
        return root;
    }

    private Node node(AnchorParser parser) throws IOException, ConfigException {
        if (parser.isCurrentAlias()) {
            return aliased(parser.getText(), line(parser));
        }
        Optional<String> anchor = parser.anchor();
        Node node = value(parser);
        anchor.ifPresent(name -> anchors.put(name, node));
        return node;
    }

    private Node aliased(String name, int line) throws ConfigException {
        Node node = anchors.get(name);
        if (node == null) {
            throw problem(
                    file,
                    line,
                    "the alias *" + name + " has no value, because no earlier line has the anchor &" + name
                            + "; add the anchor, or write the value without *");
        }
        return node instanceof Node.Scalar scalar ? new Node.Scalar(line, scalar.text(), name) : node;
    }

    private Node value(AnchorParser parser) throws IOException, ConfigException {
        return switch (parser.currentToken()) {
            case START_OBJECT -> mapping(parser);
            case START_ARRAY -> items(parser);
            case VALUE_NULL -> new Node.Nothing(line(parser), parser.getText().isEmpty());
            default -> new Node.Scalar(line(parser), InvisibleCharacters.strip(parser.getText()), "");
        };
    }

    private Node.Mapping mapping(AnchorParser parser) throws IOException, ConfigException {
        int line = line(parser);
        Map<String, Node> entries = new LinkedHashMap<>();
        while (parser.nextToken() != JsonToken.END_OBJECT) {
            String key = parser.currentName();
            int keyLine = line(parser);
            parser.nextToken();
            if (entries.putIfAbsent(key, node(parser)) != null) {
                throw problem(file, keyLine, "the key " + key + " is set twice");
            }
        }
        return new Node.Mapping(line, entries);
    }

    private Node.Items items(AnchorParser parser) throws IOException, ConfigException {
        int line = line(parser);
        List<Node> items = new ArrayList<>();
        while (parser.nextToken() != JsonToken.END_ARRAY) {
            items.add(node(parser));
        }
        return new Node.Items(line, items);
    }

    private static int line(JsonParser parser) {
        return parser.currentTokenLocation().getLineNr();
    }

    private static ConfigException problem(Path file, int line, String message) {
        return new ConfigException(List.of(new Problem(file, line, "", message)));
    }

    /** {@return the first error in the file that is hard to see, such as a tab} */
    private Optional<ConfigException> hiddenError() {
        List<String> lines = text.lines().toList();
        for (int i = 0; i < lines.size(); i++) {
            Optional<String> error = hiddenError(lines.get(i));
            if (error.isPresent()) {
                return Optional.of(problem(file, i + 1, error.get()));
            }
        }
        return Optional.empty();
    }

    /** Adds to a problem what is hard to see in its line. */
    Problem explain(Problem problem) {
        return text.lines()
                .skip(Math.max(0, problem.line() - 1))
                .findFirst()
                .filter(line -> problem.line() > 0)
                .flatMap(YamlFile::hiddenError)
                .map(error -> new Problem(file, problem.line(), problem.key(), problem.message() + ". Note: " + error))
                .orElse(problem);
    }

    private static Optional<String> hiddenError(String line) {
        String stripped = line.strip();
        if (stripped.startsWith("```") || stripped.startsWith("~~~")) {
            return Optional.of("this line is a Markdown fence, not part of the configuration; remove it");
        }
        if (stripped.startsWith("#")) {
            return Optional.empty();
        }
        int tab = line.indexOf('\t');
        if (tab >= 0) {
            return Optional.of("there is a tab in column " + (tab + 1) + "; YAML allows only spaces there");
        }
        for (int i = 0; i < line.length(); i++) {
            String name = misleadingCharacter(line.charAt(i), i);
            if (!name.isEmpty()) {
                return Optional.of("there is " + name + " "
                        + String.format(Locale.ROOT, "(U+%04X)", (int) line.charAt(i)) + " in column " + (i + 1)
                        + ", as copied from a web page or document; type it again");
            }
        }
        return Optional.empty();
    }

    /** {@return the name of a character that is invisible or looks like another one; empty for all others} */
    private static String misleadingCharacter(char c, int column) {
        return switch (c) {
            case '\u00a0', '\u2007', '\u202f' -> "a non-breaking space";
            case '\u200b', '\u200c', '\u200d', '\u2060', '\u00ad' -> "an invisible character";
            case '\ufeff' -> column == 0 ? "" : "an invisible character";
            case '\u2018', '\u2019', '\u201c', '\u201d', '\u201e' -> "a typographic quotation mark";
            case '\u2010', '\u2011', '\u2012', '\u2013', '\u2014', '\u2212' -> "a dash that is not the ordinary hyphen";
            case '\uff1a', '\u2236' -> "a character that looks like a colon";
            default -> Character.getType(c) == Character.SPACE_SEPARATOR && c != ' ' ? "a special space" : "";
        };
    }
}
