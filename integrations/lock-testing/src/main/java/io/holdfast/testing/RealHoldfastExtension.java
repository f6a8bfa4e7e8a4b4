package io.holdfast.testing;

import io.holdfast.client.HoldfastClient;
import java.util.Objects;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;

/**
 * Gives test methods a {@link RealHoldfast} and its client as parameters. It starts when a test needs it. All tests of
 * the run share it, so each test should use its own names.
 *
 * <pre>{@code
 * @ExtendWith(RealHoldfastExtension.class)
 * class CheckoutIT {
 *     @Test
 *     void two_buyers_get_two_tickets(RealHoldfast holdfast, HoldfastClient client) { … }
 * }
 * }</pre>
 */
public final class RealHoldfastExtension implements ParameterResolver {
    private static final Namespace NAMESPACE = Namespace.create(RealHoldfastExtension.class);

    /** Used by JUnit. */
    public RealHoldfastExtension() {}

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        Class<?> type = parameter.getParameter().getType();
        return type == RealHoldfast.class || type == HoldfastClient.class;
    }

    @Override
    @SuppressWarnings("deprecation") // applications can have JUnit 5, which lacks the newer method
    public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
        // JUnit closes the values of the root store at the end of the run.
        RealHoldfast holdfast = Objects.requireNonNull(context.getRoot()
                .getStore(NAMESPACE)
                .getOrComputeIfAbsent(RealHoldfast.class, key -> RealHoldfast.start(), RealHoldfast.class));
        return parameter.getParameter().getType() == HoldfastClient.class ? holdfast.client() : holdfast;
    }
}
