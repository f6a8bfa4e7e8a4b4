package io.holdfast.spring;

import io.holdfast.client.HoldfastClient;
import java.time.Duration;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.config.DestructionAwareBeanPostProcessor;

/**
 * Lets a client release its locks before Spring closes it. Spring does that after it has destroyed the beans that use
 * the client, so these can still release theirs.
 */
final class ReleasesBeforeClose implements DestructionAwareBeanPostProcessor {
    private static final Duration LIMIT = Duration.ofSeconds(5);

    @Override
    public boolean requiresDestruction(Object bean) {
        return bean instanceof HoldfastClient;
    }

    @Override
    public void postProcessBeforeDestruction(Object bean, String name) {
        try {
            if (bean instanceof HoldfastClient client && !client.locks().awaitReleases(LIMIT)) {
                LoggerFactory.getLogger(ReleasesBeforeClose.class)
                        .warn("Some locks are still in use. They become free when their leases expire");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
