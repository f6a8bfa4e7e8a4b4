package io.holdfast.guard.internal;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Arrays;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Calls Spring and Hibernate, so that the guards need only the JDK. */
final class Reflection {
    private static final ClassValue<Map<String, Method>> METHODS = new ClassValue<>() {
        @Override
        protected Map<String, Method> computeValue(Class<?> type) {
            return new ConcurrentHashMap<>();
        }
    };

    private Reflection() {}

    /** {@return a class as the library of an object sees it; empty if the application does not have it} */
    static Optional<Class<?>> type(Object neighbour, String name) {
        try {
            return Optional.of(Class.forName(name, false, neighbour.getClass().getClassLoader()));
        } catch (ClassNotFoundException e) {
            return Optional.empty();
        }
    }

    /** {@return whether an object has the class with this name, or a subclass} */
    static boolean is(Object object, String name) {
        return superclasses(object).anyMatch(it -> it.getName().equals(name));
    }

    /** {@return the result of a method that never returns null} */
    static Object get(Object target, String method, @Nullable Object... arguments) {
        return Objects.requireNonNull(call(target, method, arguments));
    }

    static boolean test(Object target, String method, @Nullable Object... arguments) {
        return (Boolean) get(target, method, arguments);
    }

    /** Calls a method that is not overloaded for this number of arguments. */
    static @Nullable Object call(Object target, String method, @Nullable Object... arguments) {
        try {
            return find(target, method, arguments.length).invoke(target, arguments);
        } catch (ReflectiveOperationException e) {
            if (e instanceof InvocationTargetException && e.getCause() instanceof RuntimeException own) {
                throw own;
            }
            throw new IllegalStateException("cannot call " + method + " of " + target.getClass() + "; roll back", e);
        }
    }

    /** {@return an implementation of an interface with one method, which gets the arguments of each call} */
    static Object callback(Object neighbour, String name, Function<Object[], @Nullable Object> body) {
        Class<?> type = type(neighbour, name).orElseThrow();
        InvocationHandler handler = (proxy, method, arguments) ->
                method.isDefault() ? InvocationHandler.invokeDefault(proxy, method, arguments) : body.apply(arguments);
        return Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler);
    }

    private static Method find(Object target, String name, int parameters) {
        return METHODS.get(target.getClass())
                .computeIfAbsent(
                        name + parameters,
                        key -> Stream.concat(
                                        Arrays.stream(target.getClass().getMethods()),
                                        superclasses(target).flatMap(it -> Arrays.stream(it.getDeclaredMethods())))
                                .filter(it -> it.getName().equals(name) && it.getParameterCount() == parameters)
                                .filter(Method::trySetAccessible)
                                .findFirst()
                                .orElseThrow(
                                        () -> new IllegalStateException("the guards do not support this version of "
                                                + target.getClass() + ", which lacks " + name + "; roll back")));
    }

    private static Stream<Class<?>> superclasses(Object object) {
        return Stream.<Class<?>>iterate(object.getClass(), Objects::nonNull, Class::getSuperclass);
    }
}
