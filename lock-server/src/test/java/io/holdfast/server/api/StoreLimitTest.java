package io.holdfast.server.api;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.v1.GetNodeStatusResponse;
import io.holdfast.v1.Member;
import io.holdfast.v1.MemberStatus;
import java.util.List;
import org.junit.jupiter.api.Test;

class StoreLimitTest {
    @Test
    void the_smallest_heap_decides_and_the_error_names_the_largest_value() {
        List<MemberStatus> members = List.of(member("n1", 2_048), member("n2", 512));

        assertThatCode(() -> ClusterEndpoint.requireHeaps(177, members)).doesNotThrowAnyException();
        assertThatThrownBy(() -> ClusterEndpoint.requireHeaps(178, members))
                .hasMessageContaining("store-mib is 178; it must be at most 177, because node n2 has a heap of 512 MiB")
                .hasMessageContaining("-Xmx548m");
    }

    @Test
    void a_node_that_does_not_answer_can_have_too_small_a_heap() {
        MemberStatus silent = member("n2", 0).toBuilder()
                .clearStatus()
                .setError("cannot connect")
                .build();

        assertThatThrownBy(() -> ClusterEndpoint.requireHeaps(928, List.of(member("n1", 2_048), silent)))
                .hasMessageContaining("the heap of node n2 is not known: cannot connect");
    }

    private static MemberStatus member(String id, long heapMib) {
        return MemberStatus.newBuilder()
                .setMember(Member.newBuilder().setNodeId(id))
                .setStatus(GetNodeStatusResponse.newBuilder().setHeapMib(heapMib))
                .build();
    }
}
