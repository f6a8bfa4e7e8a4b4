package io.holdfast.server.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.model.ClientOrigin;
import io.holdfast.core.model.LockName;
import io.holdfast.v1.AcquireAllRequest;
import io.holdfast.v1.AcquireAllResponse;
import io.holdfast.v1.AcquireResponse.NotGranted;
import io.holdfast.v1.Ended;
import io.holdfast.v1.GiveUpAllResponse;
import io.holdfast.v1.Hold;
import io.holdfast.v1.Lock;
import io.holdfast.v1.ReleaseAllResponse;
import io.holdfast.v1.RequestTag;
import io.holdfast.v1.Terms;
import io.holdfast.v1.Want;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests sets of locks as a client sees them, with a real lock table. */
class SetsTest {
    private final TestPort port = TestPort.leading();

    @AfterEach
    void close() {
        port.close();
    }

    @Test
    void all_locks_are_granted_with_one_token_and_each_with_its_own_terms() {
        AcquireAllRequest request = Requests.acquireAll("A", "b", "a")
                .addWants(Want.newBuilder()
                        .setName("c")
                        .setTerms(Terms.newBuilder().setMode(Lock.Mode.SHARED).setValue("v")))
                .setOwnerLabel("host-a")
                .build();

        AcquireAllResponse answer = port.locks().acquireAll(request);

        assertThat(answer.getGranted().getHoldsList()).extracting(Hold::getName).containsExactly("a", "b", "c");
        assertThat(answer.getGranted().getHoldsList())
                .extracting(Hold::getToken)
                .containsOnly(answer.getGranted().getToken());
        assertThat(answer.getGranted().getHolds(2).getTerms())
                .isEqualTo(Terms.newBuilder()
                        .setMode(Lock.Mode.SHARED)
                        .setValue("v")
                        .build());
        String label = ((Command.AcquireAll) port.store.last()).label();
        assertThat(ClientOrigin.labelOf(label)).isEqualTo("host-a");
        assertThat(ClientOrigin.of(label).orElseThrow().address()).startsWith("127.0.0.1:");
        assertThat(answer.getHeader().getNodeId()).isEqualTo("n1");
    }

    @Test
    void an_acquire_without_waiting_gets_no_lock_if_one_is_held() {
        hold("b", "B");

        AcquireAllResponse answer =
                port.locks().acquireAll(Requests.acquireAll("A", "a", "b").build());

        assertThat(answer.getNotGranted().getReason()).isEqualTo(NotGranted.Reason.HELD);
        assertThat(answer.getNotGranted().getHolder().getOwner().getId()).isEqualTo("B");
        hold("a", "C");
    }

    @Test
    void a_waiter_learns_the_holder_and_blocks_for_a_third_of_the_ttl() {
        hold("b", "B");

        AcquireAllResponse answer = port.locks()
                .acquireAll(Requests.acquireAll("A", "a", "b")
                        .setWaitMs(-1)
                        .setTtlMs(9_000)
                        .build());

        assertThat(answer.getWaiting().getHolder().getName()).isEqualTo("b");
        assertThat(port.store.lastBlock()).isEqualTo(Duration.ofSeconds(3));
    }

    @Test
    void each_refusal_has_its_answer() {
        port.store.answerNext(new Outcome.PartOfSet(new LockName("b")));
        AcquireAllRequest request = Requests.acquireAll("A", "a", "b").build();
        assertThat(port.locks().acquireAll(request).getNotGranted().getReason())
                .isEqualTo(NotGranted.Reason.PART_OF_SET);
        hold("a", "A");
        assertThat(port.locks().acquireAll(request).getNotGranted().getReason())
                .isEqualTo(NotGranted.Reason.OWNER_BUSY);
    }

    @Test
    void giving_up_a_set_ends_the_wait_or_comes_too_late() {
        hold("b", "B");
        RequestTag tag = Requests.tag();
        AcquireAllRequest waiting =
                Requests.acquireAll("A", "a", "b").setTag(tag).setWaitMs(-1).build();
        var unused = port.locks().acquireAll(waiting);

        assertThat(giveUp(tag).getEnded().getHow()).isEqualTo(Ended.How.GAVE_UP);
        assertThat(port.locks().acquireAll(waiting).getEnded().getHow()).isEqualTo(Ended.How.GAVE_UP);

        RequestTag other = Requests.tag();
        long token = port.locks()
                .acquireAll(Requests.acquireAll("A", "a", "c").setTag(other).build())
                .getGranted()
                .getToken();
        assertThat(giveUp(other).getGranted().getToken()).isEqualTo(token);

        RequestTag refused = Requests.tag();
        unused = port.locks()
                .acquireAll(Requests.acquireAll("C", "a", "b").setTag(refused).build());
        assertThat(port.locks()
                        .giveUpAll(Requests.giveUpAll("C", "a", "b")
                                .setTag(refused)
                                .build())
                        .getEnded()
                        .getHow())
                .isEqualTo(Ended.How.GAVE_UP);
    }

    private GiveUpAllResponse giveUp(RequestTag tag) {
        return port.locks()
                .giveUpAll(Requests.giveUpAll("A", "a", "b").setTag(tag).build());
    }

    @Test
    void all_are_released_together_and_each_once() {
        long token = port.locks()
                .acquireAll(Requests.acquireAll("A", "a", "b").build())
                .getGranted()
                .getToken();

        ReleaseAllResponse released = port.locks()
                .releaseAll(Requests.releaseAll("A", "a", "b").setToken(token).build());

        assertThat(released.getReleased().getToken()).isEqualTo(token);
        assertThat(port.locks()
                        .releaseAll(Requests.releaseAll("A", "a", "b").build())
                        .hasNotHeld())
                .isTrue();
        hold("a", "B");
        assertThat(port.locks()
                        .releaseAll(Requests.releaseAll("A", "a").build())
                        .getNotHeld()
                        .getHolder()
                        .getOwner()
                        .getId())
                .isEqualTo("B");
    }

    private void hold(String name, String owner) {
        assertThat(port.locks().acquire(Requests.acquire(name, owner).build()).hasGranted())
                .isTrue();
    }
}
