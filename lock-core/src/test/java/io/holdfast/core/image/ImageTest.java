package io.holdfast.core.image;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.core.command.Command;
import io.holdfast.core.command.Event;
import io.holdfast.core.command.LoggedEvent;
import io.holdfast.core.model.Bounds;
import io.holdfast.core.model.EndReason;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.FinishedRequest;
import io.holdfast.core.model.HoldTerms;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import io.holdfast.core.model.Position;
import io.holdfast.core.model.RequestId;
import io.holdfast.core.model.RequestIdentity;
import io.holdfast.core.model.SessionId;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/** Values that no snapshot record can contain. */
class ImageTest {
    private static final Event EVENT = new Event.SessionOpened(new SessionId(1, 1), "");
    private static final long TTL = Bounds.MIN_TTL_NANOS;
    private static final SessionId S = new SessionId(1, 1);
    private static final LockName K = new LockName("k");
    private static final OwnerImage OF_S = new OwnerImage.OfSession(S);
    private static final FencingToken TOKEN = new FencingToken(1);
    private static final RequestId ID = new RequestId(0, 1);
    private static final FinishedRequest HELD = new FinishedRequest(FinishedRequest.Answer.HELD, 0);
    private static final LeaseOwner.OneShot A = new LeaseOwner.OneShot("A");
    private static final List<RequestIdentity> ONE = List.of(new RequestIdentity.Numbered(1, 0));
    private static final StoreImage.Memory EMPTY = new StoreImage.Memory(0, -1);

    @Test
    void keys_are_sorted_in_the_order_of_a_restore() {
        LockName l = new LockName("l");
        assertThat(List.<ImageKey>of(
                        new ImageKey.OfSession(S),
                        new ImageKey.OfSession(new SessionId(-1, 0)),
                        new ImageKey.OfLock(K),
                        new ImageKey.OfLock(l),
                        new ImageKey.OfWaiter(K, 2),
                        new ImageKey.OfWaiter(K, 10),
                        new ImageKey.OfWaiter(l, 1),
                        new ImageKey.OfFinished(1),
                        new ImageKey.OfFinished(2),
                        new ImageKey.OfEnded(1),
                        new ImageKey.OfEnded(2),
                        new ImageKey.OfEvent(1),
                        new ImageKey.OfEvent(2)))
                .isSorted()
                .doesNotHaveDuplicates();
    }

    @TestFactory
    Stream<DynamicTest> it_is_refused() {
        return Stream.of(
                refused("TTL", () -> session(1, 0, TTL - 1, "", 0)),
                refused("owner_label", () -> session(1, 0, TTL, "\n", 0)),
                refused("sequence", () -> session(0, 0, TTL, "", 0)),
                refused("deadline", () -> session(1, -1, TTL, "", 0)),
                refused("answers seen", () -> session(1, 0, TTL, "", -1)),
                refused("request number", () -> session(1, 0, TTL, "", 2, 2)),
                refused("request number", () -> session(1, 0, TTL, "", 2, 4, 4)),
                refused("request number", () -> new Image.Answered(0, HELD)),
                refused("TTL", () -> new OwnerImage.OneShot(A, 1, 0, Bounds.MAX_TTL_NANOS + 1, "", "")),
                refused("owner_label", () -> new OwnerImage.OneShot(A, 1, 0, TTL, "\uD800", "")),
                refused("sequence", () -> new OwnerImage.OneShot(A, 0, 0, TTL, "", "")),
                refused("deadline", () -> new OwnerImage.OneShot(A, 1, -1, TTL, "", "")),
                refused(
                        "log index",
                        () -> new Image.OfLock(
                                K, OF_S, TOKEN, 0, 0, ONE, HoldTerms.PLAIN, List.of(), Optional.empty())),
                refused(
                        "grant time",
                        () -> new Image.OfLock(
                                K, OF_S, TOKEN, 1, -1, ONE, HoldTerms.PLAIN, List.of(), Optional.empty())),
                refused("sequence", () -> new Image.Revocation(0, 0, "why", "")),
                refused("deadline", () -> new Image.Revocation(1, -1, "why", "")),
                refused("reason", () -> new Image.Revocation(1, 0, "", "")),
                refused("sequence", () -> new Image.OfWaiter(K, 0, OF_S, 1, 0, 0, ONE, HoldTerms.PLAIN, List.of())),
                refused("log index", () -> new Image.OfWaiter(K, 1, OF_S, 0, 0, 0, ONE, HoldTerms.PLAIN, List.of())),
                refused("queue time", () -> new Image.OfWaiter(K, 1, OF_S, 1, -1, 0, ONE, HoldTerms.PLAIN, List.of())),
                refused("deadline", () -> new Image.OfWaiter(K, 1, OF_S, 1, 0, -1, ONE, HoldTerms.PLAIN, List.of())),
                refused(
                        "at least one request",
                        () -> new Image.OfWaiter(K, 1, OF_S, 1, 0, 0, List.of(), HoldTerms.PLAIN, List.of())),
                refused("ordinal", () -> new Image.OfFinished(0, ID, HELD, 0)),
                refused("finish time", () -> new Image.OfFinished(1, ID, HELD, -1)),
                refused("ordinal", () -> new Image.OfEnded(0, S, EndReason.EXPIRED, 0)),
                refused("end time", () -> new Image.OfEnded(1, S, EndReason.EXPIRED, -1)),
                refused("GAVE_UP", () -> new Image.OfEnded(1, S, EndReason.GAVE_UP, 0)),
                refused("sequence", () -> new ImageKey.OfWaiter(K, 0)),
                refused("ordinal", () -> new ImageKey.OfFinished(0)),
                refused("ordinal", () -> new ImageKey.OfEnded(0)),
                refused("content", () -> new FinishedRequest(FinishedRequest.Answer.HELD, 0, 1 << 24)),
                refused("token", () -> new FinishedRequest(FinishedRequest.Answer.HELD, -1)),
                refused("token", () -> new FinishedRequest(FinishedRequest.Answer.RELEASED, 0)),
                refused("last ordinal", () -> new StoreImage.Memory(-1, 0)),
                refused("evicted", () -> new StoreImage.Memory(0, -2)),
                refused("applied index", () -> store(-1, 0, 0, 0, 1)),
                refused("lease time", () -> store(0, -1, 0, 0, 1)),
                refused("last token", () -> store(0, 0, -1, 0, 1)),
                refused("last sequence", () -> store(0, 0, 0, -1, 1)),
                refused("feature level", () -> store(0, 0, 0, 0, 0)),
                refused("feature level", () -> new Command.RaiseFeatureLevel(0)),
                refused("last ordinal", () -> new StoreImage.Events(-1, 0, 0)),
                refused("forgotten", () -> new StoreImage.Events(0, -1, 0)),
                refused("forgotten", () -> new StoreImage.Events(0, 0, -1)),
                refused("wall time", () -> new StoreImage.Events(0, 0, 0, -1, 0)),
                refused("wall times", () -> new StoreImage.Events(0, 0, 0, 0, -1)),
                refused("ordinal", () -> new LoggedEvent(0, 1, 0, 0, EVENT)),
                refused("log index", () -> new LoggedEvent(1, 0, 0, 0, EVENT)),
                refused("lease time", () -> new LoggedEvent(1, 1, -1, 0, EVENT)),
                refused("wall time", () -> new LoggedEvent(1, 1, 0, -1, EVENT)),
                refused("wall time", () -> new Position(1, 0, -1)));
    }

    private static DynamicTest refused(String what, Supplier<Object> making) {
        return DynamicTest.dynamicTest(
                what,
                () -> assertThatThrownBy(making::get)
                        .isInstanceOf(IllegalArgumentException.class)
                        .hasMessageContaining(what));
    }

    private static Image session(long sequence, long deadline, long ttl, String label, long seenUpTo, long... answers) {
        List<Image.Answered> answered = Arrays.stream(answers)
                .mapToObj(it -> new Image.Answered(it, HELD))
                .toList();
        return new Image.OfSession(S, sequence, deadline, ttl, label, seenUpTo, answered, "", "", "");
    }

    private static StoreImage store(long index, long clock, long token, long sequence, int level) {
        return new StoreImage(index, clock, token, sequence, level, EMPTY, EMPTY, StoreImage.Events.NONE, Map.of());
    }
}
