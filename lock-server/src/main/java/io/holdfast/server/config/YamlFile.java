package io.holdfast.server.config;

import io.holdfast.protocol.InvisibleCharacters;
import io.holdfast.server.config.ConfigException.Problem;
import io.holdfast.server.text.Passwords;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.StringReader;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.error.MarkedYAMLException;
import org.yaml.snakeyaml.error.YAMLException;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.NodeTuple;
import org.yaml.snakeyaml.nodes.ScalarNode;
import org.yaml.snakeyaml.nodes.Tag;
import org.yaml.snakeyaml.reader.UnicodeReader;

/** A YAML file whose nodes know their lines. All values stay text: {@link ConfigKey} says how to parse them. */
record YamlFile(Path file, String content) {
    private static final int MAX_BYTES = 1 << 20;

    /** Tabs, invisible characters, and the spaces and punctuation that only look like those of ASCII. */
    private static final Pattern MISLEADING = Pattern.compile("[\\p{C}\\p{Z}\\p{P}\\p{Sm}&&[^ -~]]");

    private static final Pattern COMMENT = Pattern.compile("(^\\s*| )#.*");

    /**
     * Reads the text of a file.
     *
     * @throws ConfigException if the file cannot be read or is not text
     */
    static YamlFile read(Path file) throws ConfigException {
        try (InputStream in = Files.newInputStream(file)) {
            byte[] bytes = in.readNBytes(MAX_BYTES + 1);
            if (bytes.length > MAX_BYTES) {
                throw problem(file, 0, "the file is larger than 1 MiB, the limit for a configuration");
            }
            return new YamlFile(file, new UnicodeReader(new ByteArrayInputStream(bytes)).readAllAsString());
        } catch (NoSuchFileException e) {
            throw problem(file, 0, "there is no such file");
        } catch (CharacterCodingException e) {
            throw problem(file, 0, "the file is not UTF-8; save it with that encoding");
        } catch (IOException e) {
            throw problem(file, 0, "the file cannot be read: " + e);
        }
    }

    /**
     * Parses the file. Aliases can make circles of nodes, so a reader must follow only the keys that it knows.
     *
     * @throws ConfigException if it is not YAML, or does not consist of a single mapping
     */
    MappingNode parse() throws ConfigException {
        Node root;
        try {
            root = new Yaml().compose(new StringReader(content));
        } catch (MarkedYAMLException e) {
            String context = e.getContext() == null ? "" : e.getContext() + ", ";
            throw hiddenErrorOr(e.getProblemMark().getLine() + 1, "not YAML: " + context + e.getProblem());
        } catch (YAMLException | NumberFormatException e) { // the second is for an escape beyond Unicode
            throw hiddenErrorOr(0, "not YAML: " + e.getMessage());
        }
        if (root instanceof MappingNode keys) {
            return keys;
        }
        throw root == null || isNull(root)
                ? problem(file, 0, "the file is empty")
                : hiddenErrorOr(line(root), "the file must contain keys with values");
    }

    /** {@return the key and the value at a path such as {@code tls.key}} */
    static Optional<NodeTuple> find(Node group, String path) {
        String[] names = path.split("\\.", 2);
        Optional<NodeTuple> first = group instanceof MappingNode keys
                ? keys.getValue().stream()
                        .filter(it -> key(it).equals(names[0]))
                        .findFirst()
                : Optional.empty();
        return names.length == 1 ? first : first.flatMap(it -> find(it.getValueNode(), names[1]));
    }

    static String key(NodeTuple entry) {
        return entry.getKeyNode() instanceof ScalarNode key ? key.getValue() : kind(entry.getKeyNode());
    }

    /** {@return the line where a node begins, counted from 1} */
    static int line(Node node) {
        return node.getStartMark().getLine() + 1;
    }

    /** {@return whether a value is blank, {@code null} or {@code ~}} */
    static boolean isNull(Node node) {
        return node instanceof ScalarNode && node.getTag().equals(Tag.NULL);
    }

    /** {@return the text of a single value; empty for null, a list and a group} */
    static Optional<String> text(Node node) {
        return node instanceof ScalarNode scalar && !isNull(node)
                ? Optional.of(InvisibleCharacters.strip(scalar.getValue()))
                : Optional.empty();
    }

    /** {@return a description of a value for error messages} */
    static String kind(Node node) {
        return switch (node) {
            case ScalarNode scalar ->
                text(scalar).map(it -> "\"" + Passwords.hide(it) + "\"").orElse("empty");
            case MappingNode group -> "a group of keys";
            default -> "a list";
        };
    }

    private static ConfigException problem(Path file, int line, String message) {
        return new ConfigException(List.of(new Problem(file, line, "", message)));
    }

    /** The parser often fails only some lines after an error that is hard to see, such as a tab. */
    private ConfigException hiddenErrorOr(int line, String message) {
        List<String> lines = content.lines().toList();
        for (int i = 0; i < lines.size(); i++) {
            Optional<String> error = hiddenError(lines.get(i));
            if (error.isPresent()) {
                return problem(file, i + 1, error.get());
            }
        }
        return problem(file, line, message);
    }

    /** Adds to a problem what is hard to see in its line. */
    Problem explain(Problem problem) {
        return content.lines()
                .skip(Math.max(0, problem.line() - 1))
                .findFirst()
                .filter(line -> problem.line() > 0)
                .flatMap(YamlFile::hiddenError)
                .map(error -> new Problem(file, problem.line(), problem.key(), problem.message() + ". Note: " + error))
                .orElse(problem);
    }

    private static Optional<String> hiddenError(String line) {
        if (line.strip().startsWith("```") || line.strip().startsWith("~~~")) {
            return Optional.of("this line is a Markdown fence, not part of the configuration; remove it");
        }
        Matcher found = MISLEADING.matcher(COMMENT.matcher(line).replaceFirst(""));
        if (!found.find()) {
            return Optional.empty();
        }
        int c = line.codePointAt(found.start());
        String column = " in column " + (found.start() + 1);
        return Optional.of(
                switch (c) {
                    case 0 -> "the file is not UTF-8; save it with that encoding";
                    case '\t' -> "there is a tab" + column + "; YAML allows only spaces there";
                    default ->
                        "there is the character " + InvisibleCharacters.name(c) + column
                                + ", as copied from a web page or document; type it again";
                });
    }
}
