import java.io.File;
import java.io.IOException;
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
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Checks that programs written against a released library still compile and run.
 *
 * <p>Usage: {@code java -cp CLASSPATH Signatures.java CLASSES RELEASES OUTPUT}
 *
 * <p>It describes each public type in the folder CLASSES by a list of facts, and writes this description to OUTPUT. The
 * folder RELEASES contains the description of each released version. Every fact of a release must still be true. New
 * facts are allowed, except a new method that the subclasses in a program must implement.
 */
@SuppressWarnings("DefaultPackage") // runs from its source file
public final class Signatures {
    private static final String EXTENSIBLE = "can be extended";
    private static final String REQUIRED = "subclasses must implement ";
    private static final String PROTOCOL_PACKAGE = "io.holdfast.v1";

    public static void main(String[] arguments) throws Exception {
        Map<String, Set<String>> current = describeAll(Path.of(arguments[0]));
        write(current, Path.of(arguments[2]));

        List<Path> releases = files(Path.of(arguments[1]), ".txt");
        List<String> breaks = new ArrayList<>();
        if (releases.isEmpty()) {
            breaks.add(arguments[1] + " describes no release");
        }
        for (Path release : releases) {
            for (String change : incompatibleChanges(read(release), current)) {
                breaks.add(release.getFileName() + ": " + change);
            }
        }
        if (!breaks.isEmpty()) {
            System.err.println("The public API is not compatible with the releases in " + arguments[1] + ":");
            breaks.forEach(change -> System.err.println("  " + change));
            System.err.println("Keep the old signature, deprecated if necessary. See docs/contributors/releasing.md.");
            System.exit(1);
        }
    }

    private static List<String> incompatibleChanges(
            Map<String, Set<String>> released, Map<String, Set<String>> current) {
        List<String> changes = new ArrayList<>();
        released.forEach((type, oldFacts) -> {
            Set<String> facts = current.get(type);
            if (facts == null) {
                changes.add(type + " was removed or is no longer public");
                return;
            }
            oldFacts.stream()
                    .filter(fact -> !fact.startsWith(REQUIRED) && !facts.contains(fact))
                    .forEach(fact -> changes.add(type + " has lost: " + fact));
            facts.stream()
                    .filter(fact ->
                            fact.startsWith(REQUIRED) && oldFacts.contains(EXTENSIBLE) && !oldFacts.contains(fact))
                    .forEach(fact -> changes.add(type + ": " + fact + ", which is new"));
        });
        return changes;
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
