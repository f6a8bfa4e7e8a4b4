package io.holdfast.testing;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.annotation.MergedAnnotations.SearchStrategy;
import org.springframework.test.context.ContextConfigurationAttributes;
import org.springframework.test.context.ContextCustomizer;
import org.springframework.test.context.ContextCustomizerFactory;
import org.springframework.test.context.MergedContextConfiguration;
import org.springframework.test.context.TestContextAnnotationUtils;
import org.springframework.test.context.support.TestPropertySourceUtils;

/**
 * Leads the Spring context of a test class with {@link RealHoldfastExtension} to the node of that extension. Spring
 * finds this class in {@code META-INF/spring.factories}, also in tests without JUnit.
 */
final class SpringProperties implements ContextCustomizerFactory {
    @Override
    public @Nullable ContextCustomizer createContextCustomizer(
            Class<?> testClass, List<ContextConfigurationAttributes> attributes) {
        // Look for the annotation and the extension by their names, because JUnit may not be on the class path.
        boolean hasExtension = MergedAnnotations.search(SearchStrategy.TYPE_HIERARCHY)
                .withEnclosingClasses(TestContextAnnotationUtils::searchEnclosingClass)
                .from(testClass)
                .stream("org.junit.jupiter.api.extension.ExtendWith")
                .flatMap(it -> List.of(it.getStringArray("value")).stream())
                .anyMatch("io.holdfast.testing.RealHoldfastExtension"::equals);
        return hasExtension ? new UseSharedNode() : null;
    }

    /**
     * Points a context at the shared node. All instances are equal, so Spring can reuse one context for the test
     * classes with the extension, but never reuses that context for a class without it.
     */
    private record UseSharedNode() implements ContextCustomizer {
        @Override
        public void customizeContext(ConfigurableApplicationContext context, MergedContextConfiguration merged) {
            TestPropertySourceUtils.addInlinedPropertiesToEnvironment(
                    context,
                    "holdfast.endpoints=" + SharedNode.get().endpoint(),
                    "holdfast.cluster-identity=",
                    "holdfast.tls.enabled=false");
        }
    }
}
