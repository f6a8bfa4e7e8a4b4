package io.holdfast.jepsen.sim.planted;

import io.holdfast.client.spi.ClientClock;
import io.holdfast.core.LockTable;
import io.holdfast.core.command.Command;
import io.holdfast.core.command.Outcome;
import io.holdfast.core.image.Image;
import io.holdfast.core.image.StoreImage;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.Position;
import io.holdfast.jepsen.sim.node.SimulatedNode;
import io.holdfast.jepsen.sim.raft.LogEntry;
import io.holdfast.jepsen.sim.raft.RaftPeer;
import io.holdfast.jepsen.sim.world.SimulatedHost;
import io.holdfast.server.proposer.Proposer;
import io.holdfast.server.proposer.ReplicatedStore.Answer;
import java.util.Deque;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import net.bytebuddy.asm.Advice;
import org.jspecify.annotations.Nullable;

/**
 * The changes of all {@linkplain PlantedFault planted faults}. The bodies of these methods are copied into the changed
 * methods, so they can use only what is public.
 */
@SuppressWarnings({"UnusedVariable", "ParameterName"}) // the changed method uses what is assigned here
final class Advices {
    private Advices() {}

    /** The disk of the leader counts as a majority. */
    static final class OwnDiskIsEnough {
        @Advice.OnMethodExit
        static void exit(
                @Advice.Return(readOnly = false) long index,
                @Advice.FieldValue("match") long[] match,
                @Advice.FieldValue("leader") int leader) {
            index = match[leader];
        }
    }

    /** A request without an answer is not repeated, so a new one takes its place. */
    static final class ForgetsRequest {
        @Advice.OnMethodEnter
        static void enter(@Advice.Argument(value = 1, readOnly = false) boolean isRepeated) {
            isRepeated = false;
        }
    }

    /** The newest request under way becomes the oldest. */
    static final class NewestFirst {
        @Advice.OnMethodEnter
        static void enter(@Advice.FieldValue("underWay") Deque<Object> underWay) {
            underWay.addFirst(underWay.removeLast());
        }
    }

    /** The lease clock returns its last value. */
    static final class PreviousStamp {
        @Advice.OnMethodEnter
        static long enter(@Advice.FieldValue("stampNanos") long stampNanos) {
            return stampNanos;
        }

        @Advice.OnMethodExit
        static void exit(@Advice.Enter long previous, @Advice.Return(readOnly = false) long stamp) {
            stamp = previous;
        }
    }

    /** The answer to a question is always no. */
    static final class ReturnsFalse {
        @Advice.OnMethodExit
        static void exit(@Advice.Return(readOnly = false) boolean result) {
            result = false;
        }
    }

    /** The action after a flush runs before it. */
    static final class DoesNotWait {
        @Advice.OnMethodEnter
        static void enter(@Advice.Argument(value = 1, readOnly = false) Runnable then) {
            then.run();
            then = PlantedState.NOTHING;
        }
    }

    /** Lease time is the clock of the node that applies an entry. */
    static final class OwnClock {
        @Advice.OnMethodExit
        static void exit(
                @Advice.Return(readOnly = false) Position position, @Advice.FieldValue("host") SimulatedHost host) {
            position = new Position(position.index(), host.nanoTime(), position.wallTimeMillis());
        }
    }

    /** Remembers which table applies an entry. */
    static final class NotesTable {
        @Advice.OnMethodEnter
        static void enter(@Advice.This LockTable table) {
            PlantedState.present = table;
        }
    }

    /** Tokens come from a counter that is in no log and no snapshot. */
    static final class CountedInMemory {
        @Advice.OnMethodExit
        static void exit(@Advice.Return(readOnly = false) FencingToken token) {
            token = new FencingToken(PlantedState.count());
        }
    }

    /** The next token is the last one plus one. */
    static final class OneMore {
        @Advice.OnMethodExit
        static void exit(@Advice.Argument(0) long last, @Advice.Return(readOnly = false) FencingToken token) {
            token = new FencingToken(last + 1);
        }
    }

    /** The owner of a release counts as the holder. */
    static final class ReleaseOfAnybody {
        @Advice.OnMethodEnter
        static void enter(@Advice.This LockTable table, @Advice.Argument(value = 0, readOnly = false) Command command) {
            command = PlantedState.asHolder(table, command);
        }
    }

    /** Remembers whether the node that applies an entry is the leader. */
    static final class NotesLeader {
        @Advice.OnMethodEnter
        static void enter(@Advice.AllArguments Object[] arguments, @Advice.FieldValue("raft") @Nullable RaftPeer raft) {
            if (arguments.length == 1) {
                PlantedState.isLeading = raft != null && raft.leads(((LogEntry) arguments[0]).term());
            }
        }
    }

    /** Followers ignore renewals. */
    static final class LeaderRenews {
        @Advice.OnMethodEnter(skipOn = Advice.OnNonDefaultValue.class)
        static @Nullable Outcome enter(@Advice.Argument(0) Command command) {
            return PlantedState.ofFollower(command);
        }

        @Advice.OnMethodExit
        static void exit(@Advice.Enter @Nullable Outcome ofFollower, @Advice.Return(readOnly = false) Outcome outcome) {
            if (ofFollower != null) {
                outcome = ofFollower;
            }
        }
    }

    /** Each new leader adds 5 s to the lease time. */
    static final class FiveSecondsAhead {
        @Advice.OnMethodExit
        static void exit(@Advice.Return(readOnly = false) long leaseTimeNanos) {
            leaseTimeNanos += 5_000_000_000L;
        }
    }

    /** The last token is the greatest of the present holds. */
    static final class WithoutLastToken {
        @Advice.OnMethodEnter
        static void enter(
                @Advice.Argument(value = 1, readOnly = false) StoreImage store,
                @Advice.Argument(2) Iterable<Image> images) {
            store = PlantedState.withoutLastToken(store, images);
        }
    }

    /** Finished requests are left out. */
    static final class WithoutFinished {
        @Advice.OnMethodEnter
        static void enter(@Advice.Argument(value = 2, readOnly = false) Iterable<Image> images) {
            images = PlantedState.withoutFinished(images);
        }
    }

    /** No request is found. */
    static final class FindsNothing {
        @Advice.OnMethodExit
        static void exit(@Advice.Return(readOnly = false) Optional<?> found) {
            found = Optional.empty();
        }
    }

    /** A node serves clients as long as it knows no other leader, even if no majority answers. */
    static final class TrustsItself {
        @Advice.OnMethodExit
        static void exit(
                @Advice.This SimulatedNode node,
                @Advice.FieldValue("id") int id,
                @Advice.Return(readOnly = false) boolean isServing) {
            isServing = PlantedState.leads(node, id);
        }
    }

    /** A read is answered like a stale read. */
    static final class ReadsAtOnce {
        @Advice.OnMethodEnter(skipOn = Advice.OnNonDefaultValue.class)
        static Answer<?> enter(@Advice.This Proposer proposer, @Advice.Argument(0) Function<LockTable, ?> query) {
            return proposer.readStale(query);
        }

        @Advice.OnMethodExit
        static void exit(@Advice.Enter Answer<?> answer, @Advice.Return(readOnly = false) CompletionStage<?> result) {
            result = CompletableFuture.completedFuture(answer);
        }
    }

    /** The client reads its clock when the answer arrives. */
    static final class CountsFromNow {
        @Advice.OnMethodEnter
        static void enter(
                @Advice.Argument(0) ClientClock clock,
                @Advice.Argument(value = 2, readOnly = false) ClientClock.Reading sent) {
            sent = clock.read();
        }
    }
}
