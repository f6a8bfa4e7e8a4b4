package io.holdfast.spring;

import io.holdfast.shedlock.HoldfastLockProvider;
import net.javacrumbs.shedlock.spring.annotation.SchedulerLock;
import org.aopalliance.intercept.MethodInterceptor;
import org.springframework.aop.Advisor;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.support.DefaultPointcutAdvisor;
import org.springframework.aop.support.annotation.AnnotationMatchingPointcut;
import org.springframework.beans.factory.config.BeanPostProcessor;

/**
 * Tells the record of jobs whether a method with {@link SchedulerLock} has returned or thrown.
 *
 * <p>The advice must directly follow that of ShedLock, so that it runs under the lock and also sees a failed commit of
 * a transaction. An order value cannot express that position, because the advice of ShedLock and that of transactions
 * both have the lowest precedence.
 */
final class ScheduledJobResults implements BeanPostProcessor {
    private static final String SHEDLOCK = "net.javacrumbs.shedlock.";

    private final Advisor recorder = new DefaultPointcutAdvisor(
            new AnnotationMatchingPointcut(null, SchedulerLock.class, true),
            (MethodInterceptor) call -> HoldfastLockProvider.recordResult(call::proceed));

    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        if (bean instanceof Advised proxy && !proxy.isFrozen() && proxy.indexOf(recorder) < 0) {
            Advisor[] advisors = proxy.getAdvisors();
            for (int i = 0; i < advisors.length; i++) {
                if (advisors[i].getClass().getName().startsWith(SHEDLOCK)) {
                    proxy.addAdvisor(i + 1, recorder);
                    break;
                }
            }
        }
        return bean;
    }
}
