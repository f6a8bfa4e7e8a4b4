import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.File;
import java.io.IOException;
import java.io.Writer;
import java.lang.ProcessBuilder.Redirect;
import java.lang.reflect.Constructor;
import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Type;
import java.lang.reflect.TypeVariable;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Compares the public API of a library with that of the last release.
 *
 * <p>Usage: {@code java -cp CLASSPATH Signatures.java CLASSES RELEASE OUTPUT BREAKS}
 *
 * <p>It describes each public type in the folder CLASSES by a list of facts, and writes this description to OUTPUT. The
 * folder RELEASE contains the description of the last release, in a file that is named after its version or commit. A
 * lost fact is an incompatible change, and so is a new method that the subclasses in a program must implement. The
 * script BREAKS decides whether these changes are permitted.
 */
@SuppressWarnings("DefaultPackage") // runs from its source file
public final class Signatures {
    private static final String EXTENSIBLE = "can be extended";
    private static final String REQUIRED = "subclasses must implement ";
    private static final String PROTOCOL_PACKAGE = "io.holdfast.v1";

    /** The name in the fact about a method or constructor, or about a field. */
    private static final Pattern MEMBER = Pattern.compile("\\w+(?=\\()|(?<=^(?:public|protected) [^(]{1,500} )\\w+$");

    public static void main(String[] arguments) throws Exception {
        Map<String, Set<String>> current = describeAll(Path.of(arguments[0]));
        write(current, Path.of(arguments[2]));

        List<Path> releases = files(Path.of(arguments[1]), ".txt");
        if (releases.size() != 1) {
            System.err.println(
                    arguments[1] + " describes " + releases.size() + " releases; it must describe the last one");
            System.exit(1);
        }
        String release = releases.getFirst().getFileName().toString().replaceFirst("\\.txt$", "");
        Process breaks = new ProcessBuilder(arguments[3], release)
                .inheritIO()
                .redirectInput(Redirect.PIPE)
                .start();
        try (Writer input = breaks.outputWriter(UTF_8)) {
            for (String change : incompatibleChanges(read(releases.getFirst()), current)) {
                input.write(change + "\n");
            }
        }
        System.exit(breaks.waitFor());
    }

    private static List<String> incompatibleChanges(
            Map<String, Set<String>> released, Map<String, Set<String>> current) {
        List<String> changes = new ArrayList<>();
        released.forEach((type, oldFacts) -> {
            Set<String> facts = current.get(type);
            if (facts == null) {
                changes.add(change(type, "", " was removed or is no longer public"));
                return;
            }
            oldFacts.stream()
                    .filter(fact -> !fact.startsWith(REQUIRED) && !facts.contains(fact))
                    .forEach(fact -> changes.add(change(type, fact, " has lost: " + fact)));
            facts.stream()
                    .filter(fact ->
                            fact.startsWith(REQUIRED) && oldFacts.contains(EXTENSIBLE) && !oldFacts.contains(fact))
                    .forEach(fact -> changes.add(change(type, "", ": " + fact + ", which is new")));
        });
        return changes;
    }

    /** Returns a line for the script BREAKS, with the name of the member that a fact is about, or else of the type. */
    private static String change(String type, String fact, String text) {
        if (type.startsWith(PROTOCOL_PACKAGE + ".")) {
            String message =
                    type.substring(PROTOCOL_PACKAGE.length() + 1).replaceFirst("(OrBuilder|Grpc)?(\\$.*)?$", "");
            return "gRPC\t" + message + "\t" + type + text;
        }
        String simpleName = type.replaceFirst(".*[.$]", "");
        Matcher member = MEMBER.matcher(fact);
        String name = !member.find()
                ? simpleName
                : switch (member.group()) {
                    case "new" -> "new " + simpleName;
                    case "super" -> simpleName;
                    default -> member.group();
                };
        return "Java\t" + name + "\t" + type + text;
    }

    private static Map<String, Set<String>> describeAll(Path classes) throws Exception {
        Map<String, Set<String>> types = new TreeMap<>();
        for (Path file : files(classes, ".class")) {
            String name = classes.relativize(file).toString().replace(File.separatorChar, '.');
            if (name.contains(".internal.") || name.endsWith("-info.class")) {
                continue;
            }
            Class<?> type =
                    Class.forName(name.replaceFirst("\\.class$", ""), false, ClassLoader.getSystemClassLoader());
            if (isVisible(type)) {
                Set<String> facts =
                        type.getPackageName().equals(PROTOCOL_PACKAGE) ? describeGenerated(type) : describe(type);
                if (!facts.isEmpty()) {
                    types.put(type.getName(), facts);
                }
            }
        }
        return types;
    }

    private static Set<String> describe(Class<?> type) {
        Set<String> facts = new TreeSet<>();
        boolean isAbstract = Modifier.isAbstract(type.getModifiers());
        String kind = type.isAnnotation() ? "annotation" : type.isInterface() ? "interface" : "class";
        facts.add((kind + " " + typeParameters(type.getTypeParameters())).strip());

        boolean hasConstructor = false;
        for (Constructor<?> constructor : type.getDeclaredConstructors()) {
            if (isVisible(constructor.getModifiers()) && !constructor.isSynthetic()) {
                hasConstructor = true;
                facts.add(signature(constructor, isAbstract ? "super" : "new"));
            }
        }
        boolean extensible =
                (type.isInterface() || hasConstructor) && !Modifier.isFinal(type.getModifiers()) && !type.isSealed();
        if (extensible) {
            facts.add(EXTENSIBLE);
        }

        List<Method> methods = new ArrayList<>(List.of(type.getMethods()));
        for (Class<?> owner = type; owner != null && isOurs(owner); owner = owner.getSuperclass()) {
            Stream.of(owner.getDeclaredMethods())
                    .filter(method -> Modifier.isProtected(method.getModifiers()))
                    .forEach(methods::add);
            for (Field field : owner.getDeclaredFields()) {
                if (isVisible(field.getModifiers())) {
                    facts.add(Modifier.toString(field.getModifiers()) + " " + name(field.getGenericType()) + " "
                            + field.getName());
                }
            }
        }
        for (Method method : methods) {
            // The compiler adds a bridge for a public method that a class inherits from a class that is not public.
            if (!isOurs(method.getDeclaringClass())
                    || isOfObject(method)
                    || (method.isSynthetic() && !method.isBridge())) {
                continue;
            }
            boolean isFinal = extensible && Modifier.isFinal(method.getModifiers());
            facts.add((isFinal ? "final " : "") + signature(method));
            if (extensible && Modifier.isAbstract(method.getModifiers()) && method.getDefaultValue() == null) {
                facts.add(REQUIRED + method.getName() + parameters(method));
            }
        }
        addSupertypes(type, facts);
        return facts;
    }

    /** The generated classes follow from the numbers and types of the fields, the enum values and the calls. */
    private static Set<String> describeGenerated(Class<?> type) throws IllegalAccessException {
        Set<String> facts = new TreeSet<>();
        for (Field field : type.getDeclaredFields()) {
            if (field.getType() == int.class && Modifier.isPublic(field.getModifiers())) {
                facts.add(field.getName() + " = " + field.getInt(null));
            }
        }
        if (type.getName().matches(".*(OrBuilder|Grpc\\$\\w+Stub)")) {
            Stream.of(type.getDeclaredMethods())
                    .filter(method -> Modifier.isPublic(method.getModifiers()))
                    .filter(method -> !method.getName().matches("get.*(Bytes|OrBuilder|OrBuilderList|Count)"))
                    .filter(method -> type.isInterface() || !type.getName().matches(".*(Blocking|Future).*"))
                    .forEach(method -> facts.add(signature(method)));
        }
        return facts;
    }

    private static void addSupertypes(Class<?> type, Set<String> facts) {
        List<Type> generic = new ArrayList<>(List.of(type.getGenericInterfaces()));
        List<Class<?>> raw = new ArrayList<>(List.of(type.getInterfaces()));
        if (type.getSuperclass() != null && type.getSuperclass() != Object.class) {
            generic.add(type.getGenericSuperclass());
            raw.add(type.getSuperclass());
        }
        for (int i = 0; i < raw.size(); i++) {
            if (isVisible(raw.get(i))) {
                facts.add("is a " + name(generic.get(i)));
            }
            // The supertypes of other libraries' types depend on their version, and those of the JDK's on the JDK.
            if (isOurs(raw.get(i))) {
                addSupertypes(raw.get(i), facts);
            }
        }
    }

    private static String signature(Method method) {
        return signature(method, name(method.getGenericReturnType()) + " " + method.getName());
    }

    private static String signature(Executable member, String name) {
        String exceptions = Stream.of(member.getExceptionTypes())
                .filter(type -> !RuntimeException.class.isAssignableFrom(type) && !Error.class.isAssignableFrom(type))
                .map(Signatures::name)
                .sorted()
                .collect(Collectors.joining(", "));
        return Stream.of(
                        Modifier.toString(member.getModifiers() & (Modifier.PROTECTED | Modifier.STATIC)),
                        typeParameters(member.getTypeParameters()),
                        name + parameters(member),
                        exceptions.isEmpty() ? "" : "throws " + exceptions)
                .filter(part -> !part.isEmpty())
                .collect(Collectors.joining(" "));
    }

    private static String parameters(Executable member) {
        String list = Stream.of(member.getGenericParameterTypes())
                .map(Signatures::name)
                .collect(Collectors.joining(", "));
        return "(" + (member.isVarArgs() ? list.replaceFirst("\\[]$", "...") : list) + ")";
    }

    private static String typeParameters(TypeVariable<?>[] variables) {
        return variables.length == 0
                ? ""
                : Stream.of(variables)
                        .map(variable -> variable.getName() + " extends "
                                + Stream.of(variable.getBounds())
                                        .map(Signatures::name)
                                        .collect(Collectors.joining(" & ")))
                        .map(text -> text.replaceFirst(" extends Object$", ""))
                        .collect(Collectors.joining(", ", "<", ">"));
    }

    private static String name(Type type) {
        return type.getTypeName().replaceAll("\\bjava\\.lang\\.(?=[A-Z])", "");
    }

    private static boolean isOfObject(Method method) {
        return Stream.of(Object.class.getMethods())
                .anyMatch(other -> other.getName().equals(method.getName())
                        && Arrays.equals(other.getParameterTypes(), method.getParameterTypes()));
    }

    private static boolean isOurs(Class<?> type) {
        return type.getName().startsWith("io.holdfast.");
    }

    private static boolean isVisible(Class<?> type) {
        return isVisible(type.getModifiers())
                && (type.getEnclosingClass() == null || isVisible(type.getEnclosingClass()));
    }

    private static boolean isVisible(int modifiers) {
        return Modifier.isPublic(modifiers) || Modifier.isProtected(modifiers);
    }

    private static void write(Map<String, Set<String>> types, Path file) throws IOException {
        StringBuilder text = new StringBuilder();
        types.forEach((type, facts) -> {
            text.append(type).append('\n');
            facts.forEach(fact -> text.append("  ").append(fact).append('\n'));
        });
        Files.writeString(file, text);
    }

    private static Map<String, Set<String>> read(Path file) throws IOException {
        Map<String, Set<String>> types = new TreeMap<>();
        Set<String> facts = new TreeSet<>();
        for (String line : Files.readAllLines(file)) {
            if (line.startsWith(" ")) {
                facts.add(line.strip());
            } else if (!line.startsWith("#") && !line.isEmpty()) {
                facts = types.computeIfAbsent(line, type -> new TreeSet<>());
            }
        }
        if (types.isEmpty()) {
            throw new IOException(file + " describes no type");
        }
        return types;
    }

    private static List<Path> files(Path folder, String suffix) throws IOException {
        if (!Files.isDirectory(folder)) {
            return List.of();
        }
        try (Stream<Path> all = Files.walk(folder)) {
            return all.filter(file -> file.toString().endsWith(suffix)).sorted().toList();
        }
    }
}
