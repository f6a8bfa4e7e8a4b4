package io.holdfast.server.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.grpc.StatusRuntimeException;
import io.holdfast.v1.ErrorReason;
import io.holdfast.v1.Limit;
import io.holdfast.v1.ListLimitsRequest;
import io.holdfast.v1.SetLimitRequest;
import java.util.Arrays;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Operators set the limits of the store. */
class LimitsTest {
    private final TestPort port = TestPort.leading();

    @AfterEach
    void close() {
        port.close();
    }

    @Test
    void all_limits_of_the_core_are_listed_with_the_same_names() {
        assertThat(port.status()
                        .listLimits(ListLimitsRequest.getDefaultInstance())
                        .getLimitsList())
                .extracting(limit -> limit.getName().name())
                .containsExactly(Arrays.stream(io.holdfast.core.model.Limit.values())
                        .map(Enum::name)
                        .toArray(String[]::new));
    }

    @Test
    void a_changed_limit_applies_to_the_next_request() {
        assertThat(port.status().setLimit(set(Limit.Name.LOCKS, 1)).getMost()).isOne();
        var unused = port.locks().acquire(Requests.acquire("a", "A").build());

        StatusRuntimeException failure = catchThrowableOfType(
                StatusRuntimeException.class,
                () -> port.locks().acquire(Requests.acquire("b", "A").build()));

        assertThat(TestPort.infoOf(failure).getReason()).isEqualTo(ErrorReason.LIMIT_REACHED.name());
        assertThat(port.status()
                        .listLimits(ListLimitsRequest.getDefaultInstance())
                        .getLimitsList())
                .filteredOn(limit -> limit.getName() == Limit.Name.LOCKS)
                .singleElement()
                .satisfies(limit -> assertThat(limit.getUsed()).isOne());
    }

    @Test
    void an_unknown_limit_and_a_number_out_of_range_are_refused_by_field() {
        assertThat(refused(set(Limit.Name.NAME_UNSPECIFIED, 1))).isEqualTo("name is 0; it must be one of Limit.Name");
        assertThat(refused(set(Limit.Name.LOCKS_PER_SET, 129))).isEqualTo("most is 129; it must be 0 to 128");
        assertThat(refused(set(Limit.Name.STORE_MIB, 1 << 20))).startsWith("store-mib is 1048576; it must be at most ");
        assertThat(refused(set(Limit.Name.LOCKS, -1))).isEqualTo("most is -1; it must be 0 to 100000000");
    }

    private String refused(SetLimitRequest request) {
        return String.valueOf(catchThrowableOfType(
                        StatusRuntimeException.class, () -> port.status().setLimit(request))
                .getStatus()
                .getDescription());
    }

    private static SetLimitRequest set(Limit.Name name, int most) {
        return SetLimitRequest.newBuilder()
                .setName(name)
                .setMost(most)
                .setTag(Requests.tag())
                .build();
    }
}
