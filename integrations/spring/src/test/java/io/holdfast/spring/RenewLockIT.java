package io.holdfast.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.holdfast.client.AccessAdmin;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.PermissionInfo;
import io.holdfast.testing.RealHoldfast;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class RenewLockIT {
    @Test
    void a_principal_that_is_no_administrator_renews_its_lock_until_it_is_revoked() throws InterruptedException {
        try (RealHoldfast holdfast = RealHoldfast.start()) {
            AccessAdmin access = holdfast.client().admin().access();
            await().atMost(Duration.ofSeconds(60))
                    .ignoreException(HoldfastException.FeatureLevelTooLow.class)
                    .until(() -> {
                        access.setPermissions("ops", List.of(PermissionInfo.parse("admin")));
                        return true;
                    });
            var unused = access.addToken("ops");
            access.setPermissions(
                    "shop", List.of(PermissionInfo.parse("acquire=orders/"), PermissionInfo.parse("revoke=orders/")));
            String token = access.addToken("shop");
            access.require(true);

            try (HoldfastClient client = HoldfastClient.builder()
                    .endpoints(List.of(holdfast.endpoint()))
                    .accessToken(token)
                    .build()) {
                HoldfastLockRegistry registry = new HoldfastLockRegistry(client);
                HoldfastRegistryLock lock = registry.obtain("orders/1");
                lock.lock();
                try {
                    registry.renewLock("orders/1", Duration.ofHours(1));
                    assertThat(client.get("orders/1", false)
                                    .orElseThrow()
                                    .holders()
                                    .get(0)
                                    .remaining())
                            .isGreaterThan(Duration.ofMinutes(50));

                    client.holds().revoke("orders/1", lock.token(), Duration.ofHours(1), "repair", "");
                    assertThatThrownBy(() -> registry.renewLock("orders/1"))
                            .hasMessageContaining("is being revoked (repair)");
                } finally {
                    lock.unlock();
                }
            }
        }
    }
}
