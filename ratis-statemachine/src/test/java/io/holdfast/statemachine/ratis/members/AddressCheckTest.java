package io.holdfast.statemachine.ratis.members;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.statemachine.ratis.config.RaftNodeConfig.Member;
import java.util.List;
import org.junit.jupiter.api.Test;

class AddressCheckTest {
    private static final Member N1 = new Member("n1", "a:2", "a:1");
    private static final Member N2 = new Member("n2", "b:2", "b:1");

    @Test
    void a_member_with_another_address_is_named_with_both() {
        assertThat(AddressCheck.differences(List.of(N1, new Member("n2", "b:2", "c:1")), List.of(N1, N2)))
                .containsExactly(
                        "n2 is stored with client b:1 and raft b:2, but configured with client c:1 and raft b:2");
    }

    @Test
    void an_added_or_removed_member_is_no_changed_address() {
        assertThat(AddressCheck.differences(List.of(N1), List.of(N1, N2))).isEmpty();
        assertThat(AddressCheck.differences(List.of(N1, N2), List.of(N1))).isEmpty();
    }
}
