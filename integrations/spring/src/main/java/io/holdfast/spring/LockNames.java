package io.holdfast.spring;

import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.context.expression.MethodBasedEvaluationContext;
import org.springframework.core.DefaultParameterNameDiscoverer;
import org.springframework.expression.EvaluationContext;
import org.springframework.expression.Expression;
import org.springframework.expression.ParserContext;
import org.springframework.expression.common.CompositeStringExpression;
import org.springframework.expression.spel.standard.SpelExpressionParser;
import org.springframework.util.ClassUtils;
import org.springframework.util.ObjectUtils;

/** Computes the names of {@link Locked} from the arguments of a call. An argument is a value, never an expression. */
final class LockNames {
    private final Method method;
    private final List<Expression> templates;

    LockNames(Method method, String[] templates) {
        SpelExpressionParser parser = new SpelExpressionParser();
        this.method = method;
        this.templates = Arrays.stream(templates)
                .map(it -> parser.parseExpression(it, ParserContext.TEMPLATE_EXPRESSION))
                .toList();
        for (String template : templates) {
            // Refuse "#id" and "{id}". Other annotations treat them as variables, but here they would be plain text, so
            // all calls would use the same lock.
            if (template.replaceAll("#\\{.*?}", "").matches(".*[#{]\\p{Alpha}.*")) {
                throw new IllegalStateException("@Locked of " + method + " has the name \"" + template
                        + "\"; an expression needs braces after a #, as in \"shows/#{#id}\"");
            }
        }
    }

    List<String> of(@Nullable Object[] arguments) {
        // Use a root object without properties, so that "#{name}" (a mistake for "#{#name}") fails instead of producing
        // an unintended lock name.
        EvaluationContext context =
                new MethodBasedEvaluationContext(new Object(), method, arguments, new DefaultParameterNameDiscoverer());
        List<String> names = new ArrayList<>();
        for (Expression template : templates) {
            if (template instanceof CompositeStringExpression parts) {
                StringBuilder name = new StringBuilder();
                for (Expression part : parts.getExpressions()) {
                    name.append(text(part, withoutArray(part.getValue(context))));
                }
                names.add(name.toString());
            } else {
                Object value = withoutArray(template.getValue(context));
                for (Object it : value instanceof Collection<?> all ? all : Arrays.asList(value)) {
                    names.add(text(template, it));
                }
            }
        }
        return names;
    }

    /**
     * Converts an array to a list. The {@code toString} of an array shows its identity instead of its elements, so each
     * call would get a different lock.
     */
    private static @Nullable Object withoutArray(@Nullable Object value) {
        return ObjectUtils.isArray(value) ? Arrays.asList(ObjectUtils.toObjectArray(value)) : value;
    }

    /**
     * Converts a value to text for a lock name, and refuses null and collections. Spring evaluates an unknown variable
     * to null, and would silently leave it out of the name.
     */
    private String text(Expression expression, @Nullable Object value) {
        if (value == null || value instanceof Collection<?>) {
            throw new IllegalArgumentException("no lock was taken: " + expression.getExpressionString()
                    + " in @Locked of " + method + " is " + value + "; it must be one value. Check the name of the"
                    + " parameter, and compile with -parameters");
        }
        // Accept only simple values. The text of any other object can contain its identity or its state, and could then
        // differ between two calls that need the same lock.
        if (!ClassUtils.isSimpleValueType(value.getClass())) {
            throw new IllegalArgumentException("no lock was taken: " + expression.getExpressionString()
                    + " in @Locked of " + method + " is a " + value.getClass().getName() + "; it must be a simple"
                    + " value, such as a text, a number or a UUID. Use its id, as in #{#show.id}");
        }
        return value.toString();
    }
}
