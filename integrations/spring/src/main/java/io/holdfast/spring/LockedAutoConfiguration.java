package io.holdfast.spring;

import org.aopalliance.intercept.MethodInterceptor;
import org.springframework.aop.Advisor;
import org.springframework.aop.config.AopConfigUtils;
import org.springframework.aop.support.DefaultPointcutAdvisor;
import org.springframework.aop.support.annotation.AnnotationMatchingPointcut;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.support.BeanDefinitionRegistryPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Role;
import org.springframework.core.Ordered;
import org.springframework.core.env.Environment;
import org.springframework.util.ClassUtils;

/** Applies {@link Locked} with the proxies of Spring, so it needs no AspectJ. */
@AutoConfiguration
@Role(BeanDefinition.ROLE_INFRASTRUCTURE)
public final class LockedAutoConfiguration {
    /** Called by Spring. */
    public LockedAutoConfiguration() {}

    /** Makes sure that Spring creates proxies for beans. Without them, {@link Locked} would have no effect. */
    @Bean
    static BeanDefinitionRegistryPostProcessor holdfastProxies() {
        return AopConfigUtils::registerAutoProxyCreatorIfNecessary;
    }

    /**
     * Creates the advice for {@link Locked}. It runs just outside of the advice for {@code @Transactional}, and inside
     * of the advice for security and retries.
     */
    @Bean
    @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
    static Advisor holdfastLockedAdvisor(BeanFactory beans, Environment environment) {
        MethodInterceptor refusal = call -> {
            throw new IllegalStateException("@Locked of " + call.getMethod() + " runs a database transaction, so it"
                    + " needs spring-jdbc. For a plain lock, use the FencedLockRegistry");
        };
        boolean hasJdbc = ClassUtils.isPresent(
                "org.springframework.jdbc.datasource.DataSourceUtils", Locked.class.getClassLoader());
        DefaultPointcutAdvisor advisor = new DefaultPointcutAdvisor(
                new AnnotationMatchingPointcut(null, Locked.class, true),
                hasJdbc ? new LockedInterceptor(beans, environment) : refusal);
        advisor.setOrder(Ordered.LOWEST_PRECEDENCE - 1);
        return advisor;
    }
}
