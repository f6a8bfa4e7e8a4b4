package io.holdfast.cli.process;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.File;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Starts a command with its {@link Inheritance}, which {@link ProcessBuilder} cannot pass on. */
final class Spawn {
    private static final int SETPGROUP = 0x02;
    private static final int SETSIGDEF = 0x04;
    private static final int SETSIGMASK = 0x08;
    private static final int LINUX_SETSID = 0x80;
    private static final int STDERR = 2;
    private static final int ENOENT = 2;
    private static final int ENOEXEC = 8;

    /** More than any C library needs for its opaque types. */
    private static final int STRUCT_WORDS = 128;

    /** Other threads can open this many descriptors during a start. */
    private static final int SPARE_DESCRIPTORS = 64;

    /** The JVM needs ILL, BUS, FPE and SEGV of Linux, and could not wait for the command if it ignored CHLD. */
    private static final Set<Integer> NEVER_IGNORED = Set.of(4, 7, 8, 11, 17);

    private Spawn() {}

    /** The system has refused to start the command. */
    static final class Failure extends IOException {
        private static final long serialVersionUID = 1;

        private final int error;

        private Failure(String program, int error) {
            super("cannot start " + program + ": " + Libc.describe(error));
            this.error = error;
        }

        /** {@return the exit code of a shell in this case} */
        int exitCode() {
            return error == ENOENT ? 127 : 126;
        }
    }

    /**
     * Starts a command as a child of this JVM.
     *
     * @param variables are added to the environment; an empty value removes a variable
     * @param errors if present, receives the stderr of the command
     * @param hasOwnGroup whether it leads a new process group, and on Linux a new session
     * @return its pid
     */
    static int start(
            Supervisor.Work work,
            Map<String, String> variables,
            Inheritance inherited,
            Optional<ErrorTail> errors,
            boolean hasOwnGroup)
            throws Failure {
        List<String> command = work.words();
        try (Arena arena = Arena.ofConfined()) {
            long actions = struct(arena, 0);
            long attributes = struct(arena, 0);
            Libc.call("posix_spawn_file_actions_init", actions);
            Libc.call("posix_spawnattr_init", attributes);
            errors.ifPresent(it -> Libc.call("posix_spawn_file_actions_adddup2", actions, it.writeEnd(), STDERR));
            closeOwnDescriptors(actions, inherited.descriptors());
            long ignored = ignore(inherited.ignoredSignals());
            Libc.call("posix_spawnattr_setsigdefault", attributes, struct(arena, ~ignored));
            Libc.call("posix_spawnattr_setsigmask", attributes, struct(arena, inherited.blockedSignals()));
            int flags = Libc.IS_LINUX ? SETSIGMASK | SETSIGDEF : SETSIGMASK;
            int group = Libc.IS_LINUX ? LINUX_SETSID : SETPGROUP;
            Libc.call("posix_spawnattr_setflags", attributes, hasOwnGroup ? flags | group : flags);
            if (inherited.folder().isPresent()) {
                Libc.call("fchdir", inherited.folder().getAsInt());
            }

            MemorySegment pid = arena.allocate(JAVA_INT);
            long environment = Libc.strings(arena, inherited.environmentWith(variables));
            List<byte[]> words = new ArrayList<>(inherited.original(work));
            int error = spawn(arena, pid, actions, attributes, words, environment);
            if (error == ENOEXEC) { // a script without #!, which execvp gives to the shell
                String script =
                        Executables.find(command.getFirst()).map(Path::toString).orElse(command.getFirst());
                words.set(0, script.getBytes(UTF_8));
                words.addFirst("/bin/sh".getBytes(UTF_8));
                error = spawn(arena, pid, actions, attributes, words, environment);
            }
            Libc.call("posix_spawn_file_actions_destroy", actions);
            Libc.call("posix_spawnattr_destroy", attributes);
            if (error != 0) {
                throw new Failure(command.getFirst(), error);
            }
            return Libc.intIn(pid);
        }
    }

    private static int spawn(
            Arena arena, MemorySegment pid, long actions, long attributes, List<byte[]> words, long environment) {
        long program = Libc.string(arena, words.getFirst());
        return Libc.call(
                "posix_spawnp", pid.address(), program, actions, attributes, Libc.strings(arena, words), environment);
    }

    /** {@return the address of a struct or a set of signals that begins with this word} */
    private static long struct(Arena arena, long first) {
        return arena.allocateFrom(JAVA_LONG, Arrays.copyOf(new long[] {first}, STRUCT_WORDS))
                .address();
    }

    /** {@return those of the signals that this JVM now ignores}. A child can only inherit that from its parent. */
    private static long ignore(long signals) {
        long ignored = 0;
        for (int signal = 1; signal <= Long.SIZE; signal++) {
            long bit = 1L << (signal - 1);
            if ((signals & bit) != 0 && !NEVER_IGNORED.contains(signal)) {
                Signals.ignore(signal);
                ignored |= bit;
            }
        }
        return ignored;
    }

    /** Closes, in the child, each descriptor that this JVM has opened or can open meanwhile. */
    private static void closeOwnDescriptors(long actions, Set<Integer> inherited) {
        String[] open = new File(Libc.IS_LINUX ? "/proc/self/fd" : "/dev/fd").list();
        int highest = 0;
        for (String name : open == null ? new String[0] : open) {
            int descriptor = Integer.parseInt(name);
            highest = inherited.contains(descriptor) ? highest : Math.max(highest, descriptor);
        }
        for (int descriptor = highest + SPARE_DESCRIPTORS; descriptor >= 0; descriptor--) {
            if (!inherited.contains(descriptor)) {
                // macOS refuses to close a descriptor that is not open.
                Libc.call("posix_spawn_file_actions_adddup2", actions, 0, descriptor);
                Libc.call("posix_spawn_file_actions_addclose", actions, descriptor);
            }
        }
    }
}
