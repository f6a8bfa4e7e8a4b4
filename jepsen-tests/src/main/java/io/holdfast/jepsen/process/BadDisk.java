package io.holdfast.jepsen.process;

import static net.bytebuddy.matcher.ElementMatchers.named;
import static net.bytebuddy.matcher.ElementMatchers.none;
import static net.bytebuddy.matcher.ElementMatchers.takesArguments;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.instrument.ClassDefinition;
import java.lang.instrument.Instrumentation;
import java.lang.instrument.UnmodifiableClassException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import net.bytebuddy.ByteBuddy;
import net.bytebuddy.agent.builder.AgentBuilder;
import net.bytebuddy.asm.Advice;
import net.bytebuddy.dynamic.ClassFileLocator;
import net.bytebuddy.dynamic.scaffold.TypeValidation;
import net.bytebuddy.implementation.Implementation;

/**
 * An agent in the JVM of a node that makes syncs slow, or lets them fail or wait, as long as a file in the folder of
 * the node says so.
 */
public final class BadDisk {
    private static final String ORDER = "bad-disk";
    private static final String MET = "bad-disk-met";
    private static final String STALLED = "disk-is-stalled";
    private static final String FAIL = "fail";

    private BadDisk() {}

    /** {@return how nodes with such disks are started} */
    public static JavaCommand in(JavaCommand java, Path folder) {
        return AgentJar.in(java, folder.toAbsolutePath().resolve("bad-disk.jar"), BadDisk.class, List.of());
    }

    /** Makes each sync take longer. */
    public static void slow(Path nodeFolder, long millis) {
        order(nodeFolder, Long.toString(millis));
    }

    /** Lets each sync of any file wait until {@link #repair}. */
    public static void stall(Path nodeFolder) {
        write(nodeFolder, STALLED, "");
    }

    /** Makes each sync fail. */
    public static void fail(Path nodeFolder) {
        order(nodeFolder, FAIL);
    }

    private static void order(Path nodeFolder, String order) {
        write(nodeFolder, ORDER, order);
    }

    private static void write(Path nodeFolder, String file, String content) {
        try {
            Files.writeString(nodeFolder.resolve(file), content);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Repairs the disk, and returns whether the fault has affected a sync. */
    public static boolean repair(Path nodeFolder) {
        try {
            Files.deleteIfExists(nodeFolder.resolve(ORDER));
            Files.deleteIfExists(nodeFolder.resolve(STALLED));
            return Files.deleteIfExists(nodeFolder.resolve(MET));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Called by the JVM before the main method of the node. */
    public static void premain(String arguments, Instrumentation instrumentation) {
        new AgentBuilder.Default(new ByteBuddy().with(TypeValidation.DISABLED))
                .disableClassFormatChanges()
                .ignore(none()) // the default filter would parse each class that the node loads
                .with(AgentBuilder.Listener.StreamWriting.toSystemError().withErrorsOnly())
                .type(named("org.apache.ratis.server.raftlog.segmented.BufferedWriteChannel"))
                .transform((builder, type, loader, module, domain) ->
                        builder.visit(Advice.to(Sync.class).on(named("flush"))))
                .installOn(instrumentation);
        changeSyncOfFiles(instrumentation);
    }

    /** Redefines one class of the JDK. This is faster than another transformer, which would see each class. */
    private static void changeSyncOfFiles(Instrumentation instrumentation) {
        try {
            Class<?> channel = Class.forName("sun.nio.ch.FileChannelImpl");
            byte[] changed = new ByteBuddy()
                    .with(TypeValidation.DISABLED)
                    .with(Implementation.Context.Disabled.Factory.INSTANCE)
                    .redefine(channel, ClassFileLocator.ForClassLoader.ofBootLoader())
                    .visit(Advice.to(Stall.class).on(named("force").and(takesArguments(1))))
                    .make()
                    .getBytes();
            instrumentation.redefineClasses(new ClassDefinition(channel, changed));
        } catch (ClassNotFoundException | UnmodifiableClassException e) {
            throw new IllegalStateException("this JDK syncs files in an unknown way", e);
        }
    }

    /** Called by a node, which runs in its folder, before each sync of its log. */
    public static void meet() throws IOException {
        Path order = Path.of(ORDER);
        if (!Files.exists(order)) {
            return;
        }
        String how = Files.readString(order);
        Files.writeString(Path.of(MET), how);
        if (how.equals(FAIL)) {
            throw new IOException("Input/output error");
        }
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(how.isEmpty() ? 0 : Long.parseLong(how)));
    }

    /** Copied into the method of the JDK that syncs a file, so it can use only the JDK. */
    static final class Stall {
        private Stall() {}

        @Advice.OnMethodEnter
        static void before() throws IOException {
            File stalled = new File("disk-is-stalled");
            boolean wasInterrupted = false;
            while (stalled.exists()) {
                boolean unused = new File("bad-disk-met").createNewFile();
                LockSupport.parkNanos(5_000_000);
                wasInterrupted |= Thread.interrupted();
            }
            if (wasInterrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /** Copied into the method of the node that syncs the log. */
    static final class Sync {
        private Sync() {}

        @Advice.OnMethodEnter
        static void before() throws IOException {
            meet();
        }
    }
}
