package io.holdfast.jepsen.broken;

import static net.bytebuddy.matcher.ElementMatchers.isConstructor;
import static net.bytebuddy.matcher.ElementMatchers.isTypeInitializer;
import static net.bytebuddy.matcher.ElementMatchers.named;

import io.holdfast.client.spi.ClientClock;
import io.holdfast.core.LockTable;
import io.holdfast.core.command.Command;
import io.holdfast.core.model.FencingToken;
import io.holdfast.jepsen.process.JavaCommand;
import io.holdfast.statemachine.ratis.flow.AppendSequence;
import java.io.IOException;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import net.bytebuddy.ByteBuddy;
import net.bytebuddy.asm.Advice;
import net.bytebuddy.asm.AsmVisitorWrapper;
import net.bytebuddy.description.method.MethodDescription;
import net.bytebuddy.description.type.TypeDescription;
import net.bytebuddy.dynamic.ClassFileLocator;
import net.bytebuddy.dynamic.DynamicType;
import net.bytebuddy.dynamic.scaffold.TypeValidation;
import net.bytebuddy.implementation.bytecode.assign.Assigner.Typing;
import net.bytebuddy.matcher.ElementMatcher;
import net.bytebuddy.pool.TypePool;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.protocol.RaftServerProtocol;

/**
 * Creates a jar with changed classes of the product, which replace the original ones. The bodies of the methods in the
 * nested classes are copied into methods of the product.
 */
@SuppressWarnings("UnusedVariable") // the changed method uses what is assigned here
final class BrokenProduct {
    private static final ClassFileLocator FILES =
            ClassFileLocator.ForClassLoader.of(BrokenProduct.class.getClassLoader());

    private static final String WIRE = "io.holdfast.statemachine.ratis.wire.";
    private static final String FLOW = "io.holdfast.statemachine.ratis.flow.";

    /** Reads class files without loading them. */
    private static final TypePool TYPES = TypePool.Default.of(FILES);

    private BrokenProduct() {}

    private record Change(String type, ElementMatcher<? super MethodDescription> method, Class<?> advice) {
        AsmVisitorWrapper visitor() {
            // Otherwise a renamed method would silently leave the product correct.
            if (!method.matches(new MethodDescription.Latent.TypeInitializer(described(type)))
                    && described(type).getDeclaredMethods().filter(method).isEmpty()) {
                throw new IllegalStateException(type + " has no method that matches " + method);
            }
            return Advice.to(described(advice.getName()), FILES).on(method);
        }
    }

    /** {@return how nodes and clients with a broken behavior are started} */
    static JavaCommand in(JavaCommand java, Path jar, Variant variant) throws IOException {
        Map<String, DynamicType.Builder<?>> changed = new LinkedHashMap<>();
        changed.put(BrokenBehavior.class.getName(), unchanged(BrokenBehavior.class.getName()));
        for (Change change : changes(variant)) {
            changed.compute(
                    change.type(),
                    (type, before) -> (before == null ? unchanged(type) : before).visit(change.visitor()));
        }
        List<DynamicType.Unloaded<?>> classes = new ArrayList<>();
        changed.values().forEach(one -> classes.add(one.make()));
        classes.getFirst().include(classes.subList(1, classes.size())).toJar(jar.toFile());
        return java.withFirst(jar);
    }

    private static DynamicType.Builder<?> unchanged(String type) {
        return new ByteBuddy().with(TypeValidation.DISABLED).redefine(described(type), FILES);
    }

    private static TypeDescription described(String type) {
        return TYPES.describe(type).resolve();
    }

    private static List<Change> changes(Variant variant) {
        return switch (variant) {
            case EXPIRY_BY_WALL_CLOCK ->
                List.of(new Change("io.holdfast.server.proposer.LeaseClock", isConstructor(), ByWallClock.class));
            case TOKENS_NOT_REPLICATED ->
                List.of(new Change("io.holdfast.core.model.FencingToken", named("next"), OwnCount.class));
            case READS_WITHOUT_INDEX ->
                List.of(new Change("io.holdfast.v1.GetLockRequest", named("getStale"), Always.class));
            case ANSWER_BEFORE_COMMIT ->
                List.of(new Change(
                        "org.apache.ratis.server.impl.LeaderStateImpl$MinMajorityMax",
                        named("getMajority"),
                        OneIsEnough.class));
            case RELEASE_BY_ANYBODY ->
                List.of(new Change("io.holdfast.core.LockTable", named("apply"), AnyOwner.class));
            case LEASE_FROM_ANSWER ->
                List.of(new Change(
                        "io.holdfast.client.internal.lease.LocalLease", isConstructor(), CountedFromNow.class));
            case RENEWALS_NOT_REPLICATED ->
                List.of(
                        new Change("io.holdfast.core.LeaseTable", named("renew"), OnlyIfLeading.class),
                        new Change("io.holdfast.server.proposer.Proposer", named("onLeaderReady"), Leads.class),
                        new Change("io.holdfast.server.proposer.Proposer", named("onNotLeader"), Follows.class));
            case SNAPSHOT_WITHOUT_TOKENS ->
                List.of(
                        new Change("io.holdfast.core.model.FencingToken", named("next"), NextNumber.class),
                        new Change("io.holdfast.core.StateRestorer", named("restore"), Forgetful.class));
            case LONGER_REPEATED_REQUEST ->
                List.of(
                        new Change(FLOW + "AppendSequence", named("withdraw"), ForgetsUnanswered.class),
                        new Change(WIRE + "ReplicationGate", named("append"), AppendsAtOnce.class),
                        new Change(
                                "io.holdfast.statemachine.ratis.config.RaftSettings",
                                named("of"),
                                ComposesRequests.class));
            case SNAPSHOT_SENT_FOR_EVER ->
                List.of(
                        new Change(FLOW + "AppendSequence", named("pieceAnswered"), IndexFromReply.class),
                        // The nodes of the harness take a snapshot every few seconds, and each would end the loop.
                        new Change("io.holdfast.statemachine.ratis.config.SnapshotPolicy", named("isDue"), Never.class),
                        new Change(WIRE + "ReplicationGate", named("install"), InstallsLastPieceAtOnce.class));
            case IDLE_CONNECTIONS_STAY ->
                List.of(
                        new Change(WIRE + "NewConnections", named("greet"), RefusesWhenFull.class),
                        new Change(WIRE + "NewConnections", isTypeInitializer(), WaitsForFirstRequest.class));
            case DEAD_CONNECTION_KEPT ->
                List.of(new Change(
                        "io.holdfast.client.internal.connect.Channels",
                        named("noAnswer").or(named("reconnect")),
                        Skipped.class));
            case MEMBERS_FROM_LATE_PIECE ->
                List.of(new Change(WIRE + "ReplicationGate", named("refuseOldTerm"), InstallsAtOnce.class));
            case ONE_NODE_COUNTS_TWICE, OTHER_CLUSTER_COUNTS ->
                List.of(new Change(WIRE + "PeerCheck", named("checkRequest").or(named("checkReply")), Skipped.class));
        };
    }

    static final class ByWallClock {
        @Advice.OnMethodEnter
        static void enter(@Advice.Argument(value = 0, readOnly = false) LongSupplier nanoTime) {
            nanoTime = BrokenBehavior.WALL_CLOCK;
        }
    }

    static final class OwnCount {
        @Advice.OnMethodExit
        static void exit(@Advice.Return(readOnly = false) FencingToken token) {
            token = BrokenBehavior.ownToken();
        }
    }

    static final class NextNumber {
        @Advice.OnMethodExit
        static void exit(@Advice.Argument(0) long last, @Advice.Return(readOnly = false) FencingToken token) {
            token = new FencingToken(last + 1);
        }
    }

    static final class Forgetful {
        @Advice.OnMethodExit
        static void exit(@Advice.Argument(value = 0, typing = Typing.DYNAMIC) Object state) {
            BrokenBehavior.forgetLastToken(state);
        }
    }

    /** Only the last piece: Ratis refuses a piece that comes again, so a transfer would never reach its end. */
    static final class InstallsLastPieceAtOnce {
        @Advice.OnMethodEnter(skipOn = Advice.OnNonDefaultValue.class)
        static InstallSnapshotReplyProto enter(
                @Advice.FieldValue("ratis") RaftServerProtocol ratis,
                @Advice.Argument(0) InstallSnapshotRequestProto request)
                throws IOException {
            return request.getSnapshotChunk().getDone() ? ratis.installSnapshot(request) : null;
        }

        @Advice.OnMethodExit
        static void exit(
                @Advice.Enter InstallSnapshotReplyProto given,
                @Advice.Return(readOnly = false) InstallSnapshotReplyProto reply) {
            if (given != null) {
                reply = given;
            }
        }
    }

    static final class Never {
        @Advice.OnMethodExit
        static void exit(@Advice.Return(readOnly = false) boolean answer) {
            answer = false;
        }
    }

    static final class Always {
        @Advice.OnMethodExit
        static void exit(@Advice.Return(readOnly = false) boolean answer) {
            answer = true;
        }
    }

    static final class OneIsEnough {
        @Advice.OnMethodExit
        static void exit(@Advice.Argument(0) long[] sorted, @Advice.Return(readOnly = false) long majority) {
            majority = sorted[sorted.length - 1];
        }
    }

    static final class AnyOwner {
        @Advice.OnMethodEnter
        static void enter(
                @Advice.This LockTable table, @Advice.Argument(value = 1, readOnly = false) List<Command> commands) {
            commands = BrokenBehavior.releasesByHolders(table, commands);
        }
    }

    static final class CountedFromNow {
        @Advice.OnMethodEnter
        static void enter(
                @Advice.Argument(0) ClientClock clock,
                @Advice.Argument(value = 2, readOnly = false) ClientClock.Reading sent) {
            sent = clock.read();
        }
    }

    static final class OnlyIfLeading {
        @Advice.OnMethodEnter(skipOn = Advice.OnDefaultValue.class)
        static boolean enter() {
            return BrokenBehavior.leads;
        }
    }

    static final class Leads {
        @Advice.OnMethodEnter
        static void enter() {
            BrokenBehavior.leads = true;
        }
    }

    static final class Follows {
        @Advice.OnMethodEnter
        static void enter() {
            BrokenBehavior.leads = false;
        }
    }

    /** The method does nothing and returns false. */
    static final class Skipped {
        @Advice.OnMethodEnter(skipOn = Advice.OnNonDefaultValue.class)
        static boolean enter() {
            return true;
        }
    }

    static final class ForgetsUnanswered {
        @Advice.OnMethodEnter
        static void enter(@Advice.Argument(value = 1, readOnly = false) boolean isRepeated) {
            isRepeated = false;
        }
    }

    /** Passes entries to Ratis while it still works on earlier ones. */
    static final class AppendsAtOnce {
        @Advice.OnMethodEnter(skipOn = Advice.OnNonDefaultValue.class)
        static AppendEntriesReplyProto enter(
                @Advice.FieldValue("ratis") RaftServerProtocol ratis,
                @Advice.Argument(0) AppendEntriesRequestProto request)
                throws IOException {
            return ratis.appendEntries(request);
        }

        @Advice.OnMethodExit
        static void exit(
                @Advice.Enter AppendEntriesReplyProto given,
                @Advice.Return(readOnly = false) AppendEntriesReplyProto reply) {
            reply = given;
        }
    }

    /** Passes a piece of a snapshot to Ratis again if it comes again. */
    static final class InstallsAtOnce {
        @Advice.OnMethodEnter(skipOn = Advice.OnNonDefaultValue.class)
        static InstallSnapshotReplyProto enter(
                @Advice.FieldValue("ratis") RaftServerProtocol ratis,
                @Advice.Argument(0) InstallSnapshotRequestProto request)
                throws IOException {
            return ratis.installSnapshot(request);
        }

        @Advice.OnMethodExit
        static void exit(
                @Advice.Enter InstallSnapshotReplyProto given,
                @Advice.Return(readOnly = false) InstallSnapshotReplyProto reply) {
            reply = given;
        }
    }

    /** A reply that the snapshot is not needed contains no index. */
    static final class IndexFromReply {
        @Advice.OnMethodEnter
        static void enter(
                @Advice.Argument(0) AppendSequence.PieceReply reply,
                @Advice.Argument(value = 2, readOnly = false) long snapshotIndex) {
            if (reply == AppendSequence.PieceReply.NOT_NEEDED) {
                snapshotIndex = 0;
            }
        }
    }

    /** Ratis then confirms a longer request together with a shorter one that has the same first entry. */
    static final class ComposesRequests {
        @Advice.OnMethodExit
        static void exit(@Advice.Return RaftProperties properties) {
            RaftServerConfigKeys.Log.setAppendEntriesComposeEnabled(properties, true);
        }
    }

    static final class RefusesWhenFull {
        @Advice.OnMethodEnter(skipOn = Advice.OnNonDefaultValue.class)
        static boolean enter(
                @Advice.FieldValue("waiting") Map<?, ?> waiting,
                @Advice.FieldValue("limit") int limit,
                @Advice.Argument(0) SocketChannel channel)
                throws IOException {
            if (waiting.size() >= limit) {
                channel.close();
            }
            return !channel.isOpen();
        }
    }

    static final class WaitsForFirstRequest {
        @Advice.OnMethodExit
        static void exit(@Advice.FieldValue(value = "FIRST_REQUEST", readOnly = false) Duration patience) {
            patience = Duration.ofHours(1);
        }
    }
}
