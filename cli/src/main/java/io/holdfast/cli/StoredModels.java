package io.holdfast.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.cli.output.CommandFailure;
import java.io.IOException;
import java.lang.annotation.Annotation;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.IParameterConsumer;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.IGetter;
import picocli.CommandLine.Model.ISetter;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.Range;
import picocli.CommandLine.Spec;

/**
 * Stores the picocli annotations of each command in a file beside the AOT caches, and builds picocli's model of the
 * command from that file. This makes commands start faster: reading an annotation makes the JVM generate classes, which
 * takes longer than a call to the cluster.
 *
 * <p>A stored model contains no help texts, and is used only for a valid call. The help and all error messages come
 * from the annotations. If a command uses an attribute that this class does not know, the command gets no stored model,
 * and starts more slowly.
 *
 * <p>The file of a command has one line for each annotated field. The line contains, separated by tabs: the kind of the
 * field, its declaring class, its name, and attributes such as {@code names=--ttl}. A line of the kind {@code mixin} or
 * {@code command} opens a block, and the line {@code end} closes that block.
 */
final class StoredModels {
    private static final Set<String> TEXTS = Set.of("name", "description", "footer", "hidden", "subcommands");
    private static final Set<String> STORED = Set.of(
            "names", "paramLabel", "index", "arity", "required", "defaultValue", "converter", "parameterConsumer");
    private static final String END = "end";

    private StoredModels() {}

    /** Writes the models of all commands into the folder {@code models} of the caches. */
    static void writeAll(Path caches) throws IOException {
        Path folder = Files.createDirectories(caches.resolve("models"));
        for (Map.Entry<String, Class<?>> command : HoldfastCommand.SUBCOMMANDS) {
            // Two commands get no stored model, because they need the help texts: 'completion' describes all other
            // commands, and 'connection' prints its own help.
            if (!Set.of("completion", ConnectionCommand.NAME).contains(command.getKey())) {
                Optional<List<String>> lines = describe(command.getValue());
                if (lines.isPresent()) {
                    Files.write(folder.resolve(command.getKey()), lines.get());
                }
            }
        }
    }

    /** {@return the lines of the file for a command; empty if they cannot express its annotations} */
    static Optional<List<String>> describe(Class<?> command) {
        List<String> lines = new ArrayList<>();
        try {
            describeCommand(command, lines);
            return Optional.of(lines);
        } catch (UnsupportedOperationException | ReflectiveOperationException e) {
            return Optional.empty();
        }
    }

    private static void describeCommand(Class<?> type, List<String> lines) throws ReflectiveOperationException {
        Command command = type.getAnnotation(Command.class);
        lines.add("command\t" + type.getName() + "\t" + command.name());
        describeFields(type, false, lines);
        for (Class<?> subcommand : command.subcommands()) {
            describeCommand(subcommand, lines);
        }
        lines.add(END);
    }

    private static void describeFields(Class<?> type, boolean isMixin, List<String> lines)
            throws ReflectiveOperationException {
        if (type.getSuperclass() != null) {
            describeFields(type.getSuperclass(), isMixin, lines);
        }
        if (type.isAnnotationPresent(Command.class)) {
            require(attributes(type.getAnnotation(Command.class)).isEmpty());
        }
        for (Method method : type.getDeclaredMethods()) {
            require(Arrays.stream(method.getAnnotations()).noneMatch(StoredModels::isOfPicocli));
        }
        for (Field field : type.getDeclaredFields()) {
            for (Annotation annotation : field.getAnnotations()) {
                if (isOfPicocli(annotation)) {
                    describeField(field, annotation, isMixin, lines);
                }
            }
        }
    }

    private static void describeField(Field field, Annotation annotation, boolean isMixin, List<String> lines)
            throws ReflectiveOperationException {
        String rest = "\t" + field.getDeclaringClass().getName() + "\t" + field.getName() + attributes(annotation);
        require(!field.getType().isArray() && !Modifier.isFinal(field.getModifiers()));
        if (field.getGenericType() instanceof ParameterizedType generic) {
            require(field.getType() == List.class && generic.getActualTypeArguments()[0] instanceof Class);
            rest += "\telement=" + generic.getActualTypeArguments()[0].getTypeName();
        }
        switch (annotation) {
            case Option _ -> lines.add("option" + rest);
            case Parameters _ -> lines.add("parameters" + rest);
            case Spec _ when !isMixin -> lines.add("spec" + rest);
            case Mixin _ -> {
                lines.add("mixin" + rest);
                describeFields(field.getType(), true, lines);
                lines.add(END);
            }
            default -> require(false);
        }
    }

    /** {@return the attributes that matter for parsing and differ from their defaults, each after a tab} */
    private static String attributes(Annotation annotation) throws ReflectiveOperationException {
        StringBuilder text = new StringBuilder();
        for (Method attribute : annotation.annotationType().getDeclaredMethods()) {
            Object value = attribute.invoke(annotation);
            String name = attribute.getName();
            if (!TEXTS.contains(name) && !Objects.deepEquals(value, attribute.getDefaultValue())) {
                require(STORED.contains(name));
                for (Object item : value instanceof Object[] items ? items : new Object[] {value}) {
                    String word = item instanceof Class<?> type ? type.getName() : item.toString();
                    require(word.chars().noneMatch(Character::isISOControl) && !word.equals(Option.NULL_VALUE));
                    text.append('\t').append(name).append('=').append(word);
                }
            }
        }
        return text.toString();
    }

    private static boolean isOfPicocli(Annotation annotation) {
        return annotation.annotationType().getEnclosingClass() == CommandLine.class;
    }

    private static void require(boolean isSupported) {
        if (!isSupported) {
            throw new UnsupportedOperationException();
        }
    }

    /**
     * Parses a call with the stored model of its command.
     *
     * @param words the name of the command, and its arguments
     * @return empty if there is no such model, or if the call is invalid or asks for help
     */
    static Optional<ParseResult> parse(List<String> words) {
        String caches = System.getProperty("holdfast.caches");
        if (caches == null || words.isEmpty() || words.getFirst().startsWith("-")) {
            return Optional.empty();
        }
        try {
            byte[] file = Files.readAllBytes(Path.of(caches, "models", words.getFirst()));
            return parse(List.of(new String(file, UTF_8).split("\n", -1)), words);
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    static Optional<ParseResult> parse(List<String> model, List<String> words) {
        try {
            ParseResult parsed = Main.parse(commandLine(model, words), words);
            List<CommandLine> called = parsed.asCommandLineList();
            for (CommandLine line : called) {
                if (line.isUsageHelpRequested() || line.isVersionHelpRequested()) {
                    return Optional.empty();
                }
            }
            Object command = called.getLast().getCommand();
            return command instanceof Callable ? Optional.of(parsed) : Optional.empty();
        } catch (ParameterException | CommandFailure e) {
            return Optional.empty();
        } catch (ReflectiveOperationException | RuntimeException e) {
            return Optional.empty(); // the file is damaged
        }
    }

    /** {@return {@code holdfast} with the command of a model, and with those of its subcommands that the words name} */
    static CommandLine commandLine(List<String> model, List<String> words) throws ReflectiveOperationException {
        CommandSpec root = CommandSpec.create().name("holdfast");
        Iterator<String> lines = model.iterator();
        addCommand(root, lines.next().split("\t", -1), lines, words);
        return Main.withParserSettings(new CommandLine(root));
    }

    private static void addCommand(CommandSpec parent, String[] line, Iterator<String> rest, List<String> words)
            throws ReflectiveOperationException {
        if (!words.contains(line[2])) {
            for (int depth = 1; depth > 0; ) {
                String skipped = rest.next();
                depth +=
                        skipped.equals(END) ? -1 : skipped.startsWith("command") || skipped.startsWith("mixin") ? 1 : 0;
            }
            return;
        }
        Object command = create(line[1]);
        CommandSpec spec = CommandSpec.wrapWithoutInspection(command).name(line[2]);
        addFields(spec, command, rest, words);
        spec.addOption(OptionSpec.builder("-h", "--help").usageHelp(true).build());
        spec.addOption(OptionSpec.builder("-V", "--version").versionHelp(true).build());
        parent.addSubcommand(line[2], spec);
    }

    private static void addFields(CommandSpec spec, Object owner, Iterator<String> rest, List<String> words)
            throws ReflectiveOperationException {
        for (String text = rest.next(); !text.equals(END); text = rest.next()) {
            String[] line = text.split("\t", -1);
            if (line[0].equals("command")) {
                addCommand(spec, line, rest, words);
                continue;
            }
            Class<?> type = Class.forName(line[1]);
            Binding binding = new Binding(
                    owner,
                    MethodHandles.privateLookupIn(type, MethodHandles.lookup())
                            .unreflectVarHandle(type.getDeclaredField(line[2])));
            switch (line[0]) {
                case "spec" -> binding.set(spec);
                case "mixin" -> {
                    if (binding.get() == null) {
                        binding.set(create(binding.type().getName()));
                    }
                    addFields(spec, binding.get(), rest, words);
                }
                case "option" -> spec.addOption(option(binding, line));
                default -> spec.addPositional(parameter(binding, line));
            }
        }
    }

    private static OptionSpec option(Binding binding, String[] line) throws ReflectiveOperationException {
        OptionSpec.Builder option = OptionSpec.builder(values(line, "names").toArray(String[]::new))
                .type(binding.type())
                .auxiliaryTypes(elementType(binding, line))
                .getter(binding)
                .setter(binding)
                .initialValue(binding.get())
                .converters(converters(line))
                .parameterConsumer(consumer(line))
                .required(!values(line, "required").isEmpty());
        values(line, "paramLabel").forEach(option::paramLabel);
        values(line, "arity").forEach(option::arity);
        values(line, "defaultValue").forEach(option::defaultValue);
        return option.build();
    }

    /**
     * Builds a positional parameter. The code repeats much of {@link #option}, because picocli's two builders have no
     * public common type.
     */
    private static PositionalParamSpec parameter(Binding binding, String[] line) throws ReflectiveOperationException {
        Range usualArity = Range.valueOf(binding.type() == List.class ? "0..1" : "1");
        PositionalParamSpec.Builder parameter = PositionalParamSpec.builder()
                .type(binding.type())
                .auxiliaryTypes(elementType(binding, line))
                .getter(binding)
                .setter(binding)
                .initialValue(binding.get())
                .converters(converters(line))
                .parameterConsumer(consumer(line))
                .arity(usualArity.unspecified(true));
        values(line, "paramLabel").forEach(parameter::paramLabel);
        values(line, "arity").forEach(parameter::arity);
        values(line, "defaultValue").forEach(parameter::defaultValue);
        values(line, "index").forEach(parameter::index);
        return parameter.required(parameter.arity().min() > 0).build();
    }

    private static Class<?> elementType(Binding binding, String[] line) throws ClassNotFoundException {
        List<String> element = values(line, "element");
        return element.isEmpty() ? binding.type() : Class.forName(element.getFirst());
    }

    private static ITypeConverter<?>[] converters(String[] line) throws ReflectiveOperationException {
        List<String> names = values(line, "converter");
        ITypeConverter<?>[] converters = new ITypeConverter<?>[names.size()];
        for (int i = 0; i < converters.length; i++) {
            converters[i] = (ITypeConverter<?>) create(names.get(i));
        }
        return converters;
    }

    private static @Nullable IParameterConsumer consumer(String[] line) throws ReflectiveOperationException {
        List<String> name = values(line, "parameterConsumer");
        return name.isEmpty() ? null : (IParameterConsumer) create(name.getFirst());
    }

    private static List<String> values(String[] line, String attribute) {
        List<String> values = new ArrayList<>();
        for (String word : line) {
            if (word.startsWith(attribute) && word.startsWith("=", attribute.length())) {
                values.add(word.substring(attribute.length() + 1));
            }
        }
        return values;
    }

    private static Object create(String className) throws ReflectiveOperationException {
        Constructor<?> constructor = Class.forName(className).getDeclaredConstructor();
        constructor.setAccessible(true);
        return constructor.newInstance();
    }

    /**
     * Reads and writes a field of a command or of a mixin. It uses a {@link VarHandle}, because {@code Field.get} would
     * make the JVM generate classes, which slows the start.
     */
    private record Binding(Object owner, VarHandle field) implements IGetter, ISetter {
        Class<?> type() {
            return field.varType();
        }

        @Override
        @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"}) // picocli's signature
        public <T> T get() {
            if (type() == boolean.class) {
                return (T) Boolean.valueOf((boolean) field.get(owner));
            }
            return (T) (type() == int.class ? Integer.valueOf((int) field.get(owner)) : field.get(owner));
        }

        @Override
        public <T> T set(T value) {
            T before = get();
            if (type() == boolean.class) {
                field.set(owner, (boolean) (Boolean) value);
            } else if (type() == int.class) {
                field.set(owner, (int) (Integer) value);
            } else {
                field.set(owner, value);
            }
            return before;
        }
    }
}
