package io.holdfast.server.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.holdfast.v1.Owner;
import io.holdfast.v1.ReleaseRequest;
import io.holdfast.v1.RenewLeasesRequest;
import io.holdfast.v1.RenewRequest;
import org.junit.jupiter.api.Test;

class OwnerPrivacyTest {
    @Test
    void ids_are_hidden_wherever_a_message_contains_them() {
        ReleaseRequest release = ReleaseRequest.newBuilder()
                .setName("orders/1")
                .setOwner(Owner.newBuilder().setId("secret"))
                .build();
        ByteString session = ByteString.copyFromUtf8("secret of 16 byt");
        RenewLeasesRequest renewal = RenewLeasesRequest.newBuilder()
                .addSessionIds(session)
                .addHolds(RenewRequest.newBuilder().setName("orders/1").setOwnerId("secret"))
                .build();

        assertThat(OwnerPrivacy.hide(release, null).toString())
                .contains("orders/1")
                .doesNotContain("secret");
        assertThat(OwnerPrivacy.hide(renewal, null).toString())
                .contains("orders/1")
                .doesNotContain("secret");
        assertThat(OwnerPrivacy.hide(renewal, renewal)).isEqualTo(renewal);
    }

    @Test
    void a_response_of_an_unknown_type_is_not_sent() {
        assertThatThrownBy(() -> OwnerPrivacy.hide(new byte[] {1}, null))
                .hasMessage("cannot hide the ids in a response of the type byte[]");
    }
}
