package io.holdfast.spring;

import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.context.annotation.ImportBeanDefinitionRegistrar;
import org.springframework.core.env.Environment;
import org.springframework.core.type.AnnotationMetadata;
import org.springframework.util.ClassUtils;

/**
 * Registers the health indicator in Spring Boot 3. Its health classes are in another package than those of Spring Boot
 * 4, with which this module is compiled, so they are used by reflection.
 */
final class Boot3Health implements ImportBeanDefinitionRegistrar {
    static final String INDICATOR = "org.springframework.boot.actuate.health.HealthIndicator";

    private static final String HEALTH = "org.springframework.boot.actuate.health.Health";
    private static final Logger LOG = LoggerFactory.getLogger(Boot3Health.class);

    private final Environment environment;
    private final BeanFactory beans;
    private final ClassLoader loader;

    Boot3Health(Environment environment, BeanFactory beans, ClassLoader loader) {
        this.environment = environment;
        this.beans = beans;
        this.loader = loader;
    }

    @Override
    public void registerBeanDefinitions(AnnotationMetadata importer, BeanDefinitionRegistry registry) {
        boolean isDefault = environment.getProperty("management.health.defaults.enabled", Boolean.class, true);
        if (environment.getProperty("management.health.holdfast.enabled", Boolean.class, isDefault)
                && !registry.containsBeanDefinition(HoldfastAutoConfiguration.HEALTH_BEAN)) {
            Class<?> type = ClassUtils.resolveClassName(INDICATOR, loader);
            RootBeanDefinition definition = new RootBeanDefinition(type);
            definition.setInstanceSupplier(() -> indicator(type, beans.getBean(HoldfastClient.class)));
            registry.registerBeanDefinition(HoldfastAutoConfiguration.HEALTH_BEAN, definition);
        }
    }

    private Object indicator(Class<?> type, HoldfastClient client) {
        return Proxy.newProxyInstance(
                loader, new Class<?>[] {type}, (proxy, method, arguments) -> switch (method.getName()) {
                    case "health" -> health(client);
                    case "equals" -> proxy == arguments[0];
                    case "hashCode" -> System.identityHashCode(proxy);
                    case "toString" -> HoldfastAutoConfiguration.HEALTH_BEAN;
                    default -> InvocationHandler.invokeDefault(proxy, method, arguments);
                });
    }

    private Object health(HoldfastClient client) throws ReflectiveOperationException {
        Class<?> health = ClassUtils.resolveClassName(HEALTH, loader);
        Object builder;
        try {
            HoldfastAutoConfiguration.checkHealth(client);
            builder = health.getMethod("up").invoke(null);
        } catch (HoldfastException | InterruptedException e) {
            if (e instanceof InterruptedException) {
                Thread.currentThread().interrupt();
            }
            LOG.warn(HoldfastAutoConfiguration.UNHEALTHY, e);
            builder = health.getMethod("down").invoke(null);
            builder.getClass().getMethod("withException", Throwable.class).invoke(builder, e);
        }
        return builder.getClass().getMethod("build").invoke(builder);
    }
}
