package io.holdfast.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

class PermissionInfoTest {
    @Test
    void an_empty_prefix_does_not_grant_all_locks() {
        assertThatThrownBy(() -> PermissionInfo.parse("acquire= "))
                .isInstanceOf(HoldfastException.InvalidArgument.class)
                .hasMessageContaining("has no prefix after '='");
        assertThat(PermissionInfo.parse("acquire"))
                .isEqualTo(PermissionInfo.parse("acquire=*"))
                .isEqualTo(new PermissionInfo("acquire", ""));
    }
}
