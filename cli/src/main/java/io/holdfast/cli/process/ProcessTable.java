package io.holdfast.cli.process;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Asks the kernel about processes. Any of them can end meanwhile, which is no error. */
final class ProcessTable {
    private static final boolean LISTS_CHILDREN = new File("/proc/thread-self/children").exists();

    // The positions in the fields of /proc/PID/stat, counted from the first one after the name.
    private static final int GROUP = 2;
    private static final int FOREGROUND_GROUP = 5;
    private static final int THREADS = 17;

    private ProcessTable() {}

    /** {@return the children of a process, with zombies; on Linux also those that {@code hidepid} hides} */
    static List<Long> children(long pid) {
        if (!LISTS_CHILDREN) {
            return ProcessHandle.of(pid).stream()
                    .flatMap(ProcessHandle::children)
                    .map(ProcessHandle::pid)
                    .toList();
        }
        List<Long> children = new ArrayList<>();
        String[] threads = new File("/proc/" + pid + "/task").list();
        for (String thread : threads == null ? new String[0] : threads) {
            for (String child : read(pid, "task/" + thread + "/children").split(" ", -1)) {
                if (!child.isEmpty()) {
                    children.add(Long.valueOf(child));
                }
            }
        }
        return children;
    }

    /** {@return the id of the session of a process; -1 if it does not exist} */
    static long session(long pid) {
        return Libc.call("getsid", pid);
    }

    /** {@return whether a process has ended, and only its exit status is left} */
    static boolean isZombie(long pid) {
        String[] fields = stat(pid);
        // A process whose first thread has ended looks like a zombie, but has further threads.
        return fields.length > THREADS && fields[0].equals("Z") && fields[THREADS].equals("1");
    }

    /** {@return whether a process exists, and this user cannot send it signals} */
    static boolean isForeign(long pid) {
        return Libc.call("kill", pid, 0) != 0 && session(pid) >= 0;
    }

    /** {@return whether a process gets the signals of its terminal; only Linux can tell} */
    static boolean isInForeground(long pid) {
        String[] fields = stat(pid);
        return fields.length > FOREGROUND_GROUP && fields[GROUP].equals(fields[FOREGROUND_GROUP]);
    }

    /** {@return the pid of a process, with its name if that is known} */
    static String describe(long pid) {
        String name = read(pid, "comm").strip().replaceAll("[^ -~]", "?");
        return name.isEmpty() ? Long.toString(pid) : pid + " (" + name + ")";
    }

    private static String[] stat(long pid) {
        String stat = read(pid, "stat");
        return stat.substring(stat.lastIndexOf(')') + 1).strip().split(" ", -1);
    }

    private static String read(long pid, String file) {
        try {
            return Files.readString(Path.of("/proc/" + pid + "/" + file), ISO_8859_1);
        } catch (IOException e) {
            return ""; // it has ended or is hidden, or this is not Linux
        }
    }
}
