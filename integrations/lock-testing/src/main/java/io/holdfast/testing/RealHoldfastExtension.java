package io.holdfast.testing;

import io.holdfast.client.HoldfastClient;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;

/**
 * Gives test methods a {@link RealHoldfast} and its client as parameters. It starts when a test needs it. All tests of
 * the run share it, so each test should use its own names.
 *
 * <p>If the test class has a Spring context, the properties {@code holdfast.*} of that context lead to this node.
 *
 * <pre>{@code
 * @ExtendWith(RealHoldfastExtension.class)
 * class CheckoutIT {
 *     @Test
 *     void two_buyers_get_two_tickets(RealHoldfast holdfast, HoldfastClient client) { … }
 * }
 * }</pre>
 */
public final class RealHoldfastExtension implements ParameterResolver, BeforeAllCallback {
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
    public void beforeAll(ExtensionContext context) {
        // JUnit closes the values of the root store at the end of the run.
        var unused = context.getRoot().getStore(NAMESPACE).getOrComputeIfAbsent(SharedNode.class, key ->
                (AutoCloseable) SharedNode::stop);
    }

    @Override
    public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
        beforeAll(context); // JUnit does not call it for an extension of a single method
        RealHoldfast holdfast = SharedNode.get();
        return parameter.getParameter().getType() == HoldfastClient.class ? holdfast.client() : holdfast;
    }
}
