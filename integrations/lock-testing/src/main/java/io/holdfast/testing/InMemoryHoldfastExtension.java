package io.holdfast.testing;

import io.holdfast.client.HoldfastClient;
import java.util.Objects;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;

/**
 * Gives each test method its own {@link InMemoryHoldfast} and the first client of it as parameters. It starts within a
 * few milliseconds when a test needs it, and stops at the end of the test.
 *
 * <pre>{@code
 * @ExtendWith(InMemoryHoldfastExtension.class)
 * class CheckoutTest {
 *     @Test
 *     void a_worker_that_was_frozen_sells_nothing(InMemoryHoldfast holdfast, HoldfastClient client) { … }
 * }
 * }</pre>
 */
public final class InMemoryHoldfastExtension implements ParameterResolver {
    private static final Namespace NAMESPACE = Namespace.create(InMemoryHoldfastExtension.class);

    /** Used by JUnit. */
    public InMemoryHoldfastExtension() {}

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        Class<?> type = parameter.getParameter().getType();
        return type == InMemoryHoldfast.class || type == HoldfastClient.class;
    }

    @Override
    @SuppressWarnings("deprecation") // applications can have JUnit 5, which lacks the newer method
    public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
        // JUnit closes the values of its store at the end of the test.
        InMemoryHoldfast holdfast = Objects.requireNonNull(context.getStore(NAMESPACE)
                .getOrComputeIfAbsent(InMemoryHoldfast.class, key -> InMemoryHoldfast.start(), InMemoryHoldfast.class));
        return parameter.getParameter().getType() == HoldfastClient.class ? holdfast.client() : holdfast;
    }
}
