package io.holdfast.cli.process;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles signals that this process receives.
 *
 * <p>This uses {@code sun.misc.Signal}, because Java has no other way. It uses reflection, because javac reports each
 * direct use with a warning that cannot be suppressed. SIGQUIT is not available: the JVM prints its threads then. So
 * the {@link JobWatchdog} reports SIGQUIT.
 */
public final class Signals {
    /** The signals that a supervisor passes to the command. */
    public static final List<String> PASSED_ON = List.of("TERM", "INT", "HUP", "USR1", "USR2", "ALRM", "WINCH");

    private static final long SIG_DFL = 0;
    private static final long SIG_IGN = 1;

    private static final Logger LOG = LoggerFactory.getLogger(Signals.class);

    private Signals() {}

    /**
     * Handles signals, instead of their usual effect. A signal that the process ignores, as under {@code nohup}, is
     * still ignored.
     *
     * @param names such as TERM
     * @param handler gets the name, on a thread of the JVM
     */
    public static void handle(List<String> names, Consumer<String> handler) {
        try {
            Class<?> signal = Class.forName("sun.misc.Signal");
            Class<?> handlerType = Class.forName("sun.misc.SignalHandler");
            Method getName = signal.getMethod("getName");
            Object proxy = Proxy.newProxyInstance(
                    Signals.class.getClassLoader(), new Class<?>[] {handlerType}, (self, method, arguments) -> {
                        if (method.getName().equals("handle")) {
                            handler.accept((String) getName.invoke(arguments[0]));
                        }
                        return null;
                    });
            Method handle = signal.getMethod("handle", signal, handlerType);
            for (String name : names) {
                try {
                    handle.invoke(null, signal.getConstructor(String.class).newInstance(name), proxy);
                } catch (InvocationTargetException e) {
                    LOG.warn(
                            "Cannot handle SIG{}: {}",
                            name,
                            e.getTargetException().getMessage());
                }
            }
        } catch (ReflectiveOperationException e) {
            LOG.warn("Cannot handle signals on this JVM: {}", e.toString());
        }
    }

    /** {@return whether a signal normally stops the process that receives it} */
    public static boolean stopsProcess(String name) {
        return name.equals("TERM") || name.equals("INT") || name.equals("HUP") || name.equals("QUIT");
    }

    /** {@return the exit code of a process that a signal has stopped: 128 + the number of the signal} */
    public static int exitCode(String name) {
        return 128 + number(name);
    }

    static int number(String name) {
        boolean isLinux = "Linux".equals(System.getProperty("os.name")); // or macOS
        return switch (name) {
            case "HUP" -> 1;
            case "INT" -> 2;
            case "QUIT" -> 3;
            case "KILL" -> 9;
            case "ALRM" -> 14;
            case "TERM" -> 15;
            case "WINCH" -> 28;
            case "USR1" -> isLinux ? 10 : 30;
            case "USR2" -> isLinux ? 12 : 31;
            case "CHLD" -> isLinux ? 17 : 20;
            case "CONT" -> isLinux ? 18 : 19;
            default -> throw new IllegalArgumentException("unknown signal " + name);
        };
    }

    /**
     * Keeps the JVM from printing its threads at SIGQUIT, and makes the kernel keep the exit status of a child even if
     * the caller has ignored SIGCHLD.
     */
    static void prepareForChildren() {
        ignore(number("QUIT"));
        Libc.call("signal", number("CHLD"), SIG_DFL);
    }

    static void ignore(int signal) {
        Libc.call("signal", signal, SIG_IGN);
    }
}
