package io.holdfast.spring;

import io.holdfast.client.HoldfastClient;
import io.holdfast.transaction.LockedTransactions;
import java.lang.reflect.Method;
import java.lang.reflect.UndeclaredThrowableException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Flow;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.annotation.BeanFactoryAnnotationUtils;
import org.springframework.boot.convert.DurationStyle;
import org.springframework.core.KotlinDetector;
import org.springframework.core.MethodClassKey;
import org.springframework.core.ReactiveAdapterRegistry;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.env.Environment;
import org.springframework.jdbc.UncategorizedSQLException;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.AnnotationTransactionAttributeSource;
import org.springframework.transaction.interceptor.TransactionAttribute;
import org.springframework.transaction.interceptor.TransactionAttributeSource;
import org.springframework.util.StringUtils;

/** Runs the methods that have {@link Locked}. */
final class LockedInterceptor implements MethodInterceptor {
    private static final List<Integer> JOINING = List.of(
            TransactionDefinition.PROPAGATION_REQUIRED,
            TransactionDefinition.PROPAGATION_SUPPORTS,
            TransactionDefinition.PROPAGATION_MANDATORY);

    private final BeanFactory beans;
    private final Environment environment;
    private final Map<MethodClassKey, LockedMethod> methods = new ConcurrentHashMap<>();

    /** What the annotations of one method say. The attribute is that of {@code @Transactional}. */
    private record LockedMethod(
            LockNames names,
            LockedTransactions<?> transactions,
            @Nullable TransactionAttribute attribute) {}

    /** What a method has returned or thrown. */
    private record Ending(@Nullable Object result, @Nullable Throwable exception) {
        /** {@return the exception, or that of a future that has failed already, as for {@code @Transactional}} */
        @Nullable
        Throwable failure() {
            // Inspect a copy of the future, because the result of CompletableFuture.failedStage does not support
            // state().
            Object it = result instanceof CompletableFuture<?> stage ? stage.toCompletableFuture() : result;
            return it instanceof Future<?> future && future.state() == Future.State.FAILED
                    ? future.exceptionNow()
                    : exception;
        }
    }

    /** Carries the end of a method through the rollback. */
    private static final class Rollback extends UndeclaredThrowableException {
        private static final long serialVersionUID = 1L;

        final transient Ending ending;

        Rollback(Throwable cause, Ending ending) {
            super(cause, cause.toString());
            this.ending = ending;
        }
    }

    LockedInterceptor(BeanFactory beans, Environment environment) {
        this.beans = beans;
        this.environment = environment;
    }

    @Override
    public @Nullable Object invoke(MethodInvocation call) throws Throwable {
        Class<?> type = AopUtils.getTargetClass(Objects.requireNonNull(call.getThis()));
        MethodClassKey key = new MethodClassKey(call.getMethod(), type);
        LockedMethod method = methods.get(key);
        if (method == null) {
            method = read(AopUtils.getMostSpecificMethod(call.getMethod(), type), type); // can create beans
            methods.put(key, method);
        }
        TransactionAttribute attribute = method.attribute;
        List<String> names = method.names.of(call.getArguments());
        Ending ending;
        try {
            ending = method.transactions.call(names, _ -> proceed(call, attribute));
        } catch (Rollback e) {
            ending = e.ending;
        } catch (SQLException e) {
            throw new UncategorizedSQLException("the transaction of " + names, null, e);
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            throw new CancellationException("interrupted while waiting for " + names);
        }
        if (ending.exception != null) {
            throw ending.exception;
        }
        return ending.result;
    }

    private static Ending proceed(MethodInvocation call, @Nullable TransactionAttribute attribute) {
        Ending ending;
        try {
            ending = new Ending(call.proceed(), null);
        } catch (Throwable e) {
            ending = new Ending(null, e);
        }
        Throwable failure = ending.failure();
        if (failure != null && (attribute == null || attribute.rollbackOn(failure))) {
            throw new Rollback(failure, ending);
        }
        return ending;
    }

    private LockedMethod read(Method method, Class<?> type) {
        Locked locked = Objects.requireNonNull(AnnotatedElementUtils.findMergedAnnotation(method, Locked.class));
        if (KotlinDetector.isSuspendingFunction(method)) {
            throw new IllegalStateException("@Locked cannot protect " + method + ", because the work of a suspending"
                    + " function runs after the commit. Remove suspend");
        }
        Class<?> result = method.getReturnType();
        boolean isFuture = CompletionStage.class.isAssignableFrom(result);
        if (Stream.class.isAssignableFrom(result)
                || Flow.Publisher.class.isAssignableFrom(result)
                || (!isFuture && ReactiveAdapterRegistry.getSharedInstance().getAdapter(result) != null)) {
            throw new IllegalStateException("@Locked cannot protect " + method + ", because the work of a "
                    + result.getSimpleName() + " runs after the commit. Return the finished result");
        }
        // Prefer the application's TransactionAttributeSource, because it has the application's default rules for
        // rollbacks, and resolves placeholders.
        TransactionAttribute attribute = beans.getBeanProvider(TransactionAttributeSource.class)
                .getIfUnique(() -> new AnnotationTransactionAttributeSource(false))
                .getTransactionAttribute(method, type);
        if (attribute != null && !JOINING.contains(attribute.getPropagationBehavior())) {
            throw new IllegalStateException("@Locked begins the transaction of " + method + ", so its @Transactional"
                    + " must join that. Remove the propagation");
        }
        String qualifier = attribute == null ? null : attribute.getQualifier();
        PlatformTransactionManager manager = StringUtils.hasText(qualifier)
                ? BeanFactoryAnnotationUtils.qualifiedBeanOfType(beans, PlatformTransactionManager.class, qualifier)
                : beans.getBean(PlatformTransactionManager.class);
        boolean joinsOpen = beans.getBean(HoldfastProperties.class).locked().joinTestTransaction();
        LockedTransactions<?> transactions = LockedTransactions.from(
                        beans.getBean(HoldfastClient.class), new SpringSource(manager, attribute, joinsOpen))
                .withMaxWait(duration(locked.maxWait()))
                .withTtl(duration(locked.ttl()));
        return new LockedMethod(new LockNames(method, locked.value()), transactions, attribute);
    }

    private Duration duration(String text) {
        return DurationStyle.detectAndParse(environment.resolveRequiredPlaceholders(text));
    }
}
