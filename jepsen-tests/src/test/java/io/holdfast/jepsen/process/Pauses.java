package io.holdfast.jepsen.process;

import static net.bytebuddy.matcher.ElementMatchers.named;
import static net.bytebuddy.matcher.ElementMatchers.namedOneOf;
import static net.bytebuddy.matcher.ElementMatchers.none;

import java.lang.instrument.Instrumentation;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.LockSupport;
import net.bytebuddy.ByteBuddy;
import net.bytebuddy.agent.builder.AgentBuilder;
import net.bytebuddy.asm.Advice;
import net.bytebuddy.dynamic.scaffold.TypeValidation;

/**
 * Pauses a node for a random time before and after each step that writes, moves or deletes snapshot or log files, so
 * that a kill at a random moment can hit each step. This is a JVM agent, so the code of the node is unchanged.
 */
public final class Pauses {
    /** What a node prints when a class of {@link #STEPS} has its pauses. */
    public static final String NOTICE = "[Byte Buddy] TRANSFORM ";

    /** By class: the methods around which there is a pause. */
    public static final Map<String, String[]> STEPS = Map.of(
            "io.holdfast.statemachine.snapshot.LiveStore", new String[] {"open", "write", "checkpoint"},
            "io.holdfast.statemachine.snapshot.Checkpoint", new String[] {"seal", "sync", "verify", "force"},
            "io.holdfast.statemachine.snapshot.Checkpoints", new String[] {"draft", "publish", "delete"},
            "io.holdfast.statemachine.snapshot.StateStore", new String[] {"recoverReplacedFolder"},
            "org.apache.ratis.server.storage.SnapshotManager", new String[] {"appendSnapshot", "finalizeSnapshot"},
            "org.apache.ratis.util.FileUtils",
                    new String[] {"move", "moveDirectory", "deleteFile", "delete", "deleteFully", "truncateFile"},
            "org.apache.ratis.server.raftlog.segmented.SegmentedRaftLogWorker$PurgeLog", new String[] {"execute"},
            "org.apache.ratis.server.raftlog.segmented.SegmentedRaftLogWorker$FinalizeLogSegment",
                    new String[] {"execute"});

    private static final String LONGEST = "holdfast.pauses.ns";

    private Pauses() {}

    /**
     * Adds the pauses to a node.
     *
     * @param java how the node is started without pauses
     * @param folder an existing folder, for the agent
     * @param longest no pause is longer; most are shorter
     * @return how it is started with them
     */
    public static JavaCommand in(JavaCommand java, Path folder, Duration longest) {
        return AgentJar.in(
                java.with("-D" + LONGEST + "=" + longest.toNanos()),
                folder.resolve("pauses.jar"),
                Pauses.class,
                List.of());
    }

    /**
     * Starts the agent. The JVM of a node calls this before the main method.
     *
     * @param arguments none
     * @param instrumentation changes classes when they are loaded
     */
    public static void premain(String arguments, Instrumentation instrumentation) {
        AgentBuilder agent = new AgentBuilder.Default(new ByteBuddy().with(TypeValidation.DISABLED))
                .disableClassFormatChanges()
                .ignore(none()) // the default filter would parse each class that the node loads
                .with(AgentBuilder.Listener.StreamWriting.toSystemError().withTransformationsOnly())
                .with(AgentBuilder.Listener.StreamWriting.toSystemError().withErrorsOnly());
        for (Map.Entry<String, String[]> step : STEPS.entrySet()) {
            agent = agent.type(named(step.getKey()))
                    .transform((builder, type, loader, module, domain) ->
                            builder.visit(Advice.to(Pause.class).on(namedOneOf(step.getValue()))));
        }
        agent.installOn(instrumentation);
    }

    /** The bodies of these methods are copied into the methods of {@link #STEPS}, so they may use only the JDK. */
    static final class Pause {
        private Pause() {}

        @Advice.OnMethodEnter
        static void before() {
            LockSupport.parkNanos(ThreadLocalRandom.current().nextLong(Long.getLong(LONGEST, 1)));
        }

        @Advice.OnMethodExit(onThrowable = Throwable.class)
        static void after() {
            LockSupport.parkNanos(ThreadLocalRandom.current().nextLong(Long.getLong(LONGEST, 1)));
        }
    }
}
