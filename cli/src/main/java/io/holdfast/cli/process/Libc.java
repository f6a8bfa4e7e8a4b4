package io.holdfast.cli.process;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.util.Arrays;
import java.util.List;

/**
 * Calls the C library of Linux or macOS.
 *
 * <p>Each further signature costs the linker tens of milliseconds. So all functions are called with six 64-bit words,
 * which both systems pass in registers; a function ignores those that it does not need.
 */
@SuppressWarnings("restricted") // the launcher enables native access
final class Libc {
    static final boolean IS_LINUX = "Linux".equals(System.getProperty("os.name"));

    private static final int PR_SET_CHILD_SUBREAPER = 36;
    private static final int WORDS = 6;
    private static final MethodHandle CALL = Linker.nativeLinker()
            .downcallHandle(
                    FunctionDescriptor.of(JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG));

    private Libc() {}

    /** {@return the {@code int} that a function returns}. An argument is an integer or an address. */
    static int call(String function, long... arguments) {
        return (int) invoke(function, arguments);
    }

    /** Makes this process the parent of each descendant that loses its parent. This lasts across {@code exec}. */
    static void becomeSubreaper() throws IOException {
        if (call("prctl", PR_SET_CHILD_SUBREAPER, 1) != 0) {
            throw new IOException("this system refuses PR_SET_CHILD_SUBREAPER, so processes could escape the lock");
        }
    }

    /** {@return the text for a value of {@code errno}} */
    static String describe(int error) {
        return MemorySegment.ofAddress(invoke("strerror", error))
                .reinterpret(Integer.MAX_VALUE)
                .getString(0);
    }

    /** {@return the address of a copy with a NUL at its end} */
    static long string(Arena arena, byte[] text) {
        return arena.allocateFrom(JAVA_BYTE, Arrays.copyOf(text, text.length + 1))
                .address();
    }

    /** {@return the address of an array of strings that ends with NULL} */
    static long strings(Arena arena, List<byte[]> texts) {
        long[] addresses = new long[texts.size() + 1];
        for (int i = 0; i < texts.size(); i++) {
            addresses[i] = string(arena, texts.get(i));
        }
        return arena.allocateFrom(JAVA_LONG, addresses).address();
    }

    /** {@return the {@code int} that a function has stored}. Unlike {@code get}, this links no further code. */
    static int intIn(MemorySegment result) {
        int[] value = new int[1];
        MemorySegment.copy(result, JAVA_INT, 0, value, 0, 1);
        return value[0];
    }

    private static long invoke(String function, long... arguments) {
        MemorySegment address = Linker.nativeLinker().defaultLookup().findOrThrow(function);
        long[] words = Arrays.copyOf(arguments, WORDS);
        try {
            return (long) CALL.invokeExact(address, words[0], words[1], words[2], words[3], words[4], words[5]);
        } catch (Throwable e) {
            throw new IllegalStateException("cannot call " + function, e);
        }
    }
}
