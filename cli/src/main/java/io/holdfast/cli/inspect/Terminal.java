package io.holdfast.cli.inspect;

import io.holdfast.cli.output.Printer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Shows a text that changes on the whole terminal, until the user presses q.
 *
 * <p>Uses the alternate screen, so that the earlier output is there again at the end. The end of the process, such as
 * after Ctrl-C, also restores the terminal.
 */
final class Terminal implements AutoCloseable {
    /** The size of an output that is not a terminal. */
    static final Size UNLIMITED = new Size(80, 10_000);

    private static final Size USUAL = new Size(80, 24);
    private static final String START = "\033[?1049h\033[?25l\033[?7l"; // alternate screen, no cursor, no line wrap
    private static final String END = "\033[?7h\033[?25h\033[?1049l";

    private final String settings;
    private final Thread restorer = new Thread(this::restore, "holdfast-terminal");
    private final AtomicBoolean isRestored = new AtomicBoolean();

    /**
     * The size of a terminal.
     *
     * @param columns characters in a line
     * @param lines number of lines
     */
    record Size(int columns, int lines) {}

    private Terminal(String settings) {
        this.settings = settings;
    }

    /**
     * Takes over the terminal.
     *
     * @param viewer the thread that is interrupted when the user presses q
     */
    static Terminal open(Thread viewer) {
        Terminal terminal = new Terminal(stty("-g"));
        Runtime.getRuntime().addShutdownHook(terminal.restorer);
        // Each key arrives at once and is not shown. Ctrl-Z has no effect, because it would leave the terminal like
        // this.
        stty("-icanon", "-echo", "susp", "undef");
        Printer.out().print(START);
        Thread.ofPlatform().daemon().name("holdfast-keys").start(() -> waitForQuit(viewer));
        return terminal;
    }

    private static void waitForQuit(Thread viewer) {
        try {
            for (int key = System.in.read(); key >= 0; key = System.in.read()) {
                if (key == 'q' || key == 'Q') {
                    break;
                }
            }
        } catch (IOException e) {
            // The terminal is gone.
        }
        viewer.interrupt();
    }

    /** {@return the present size} */
    Size size() {
        String[] size = stty("size").split(" ", -1); // such as "24 80"
        boolean isKnown = size.length == 2 && !size[0].equals("0");
        return isKnown ? new Size(Integer.parseInt(size[1]), Integer.parseInt(size[0])) : USUAL;
    }

    /** Replaces the shown text. Lines that do not fit are cut. */
    void show(String text) {
        int height = size().lines();
        StringBuilder screen = new StringBuilder("\033[H");
        text.lines()
                .limit(height)
                .forEach(line -> screen.append("\033[K").append(line).append("\r\n"));
        // Without the last line end, a full screen does not scroll.
        screen.setLength(screen.length() - 2);
        Printer.out().print(screen + (text.lines().count() < height ? "\r\n\033[J" : ""));
        Printer.out().flush();
    }

    @Override
    public void close() {
        restore();
        Runtime.getRuntime().removeShutdownHook(restorer);
    }

    private void restore() {
        if (!isRestored.getAndSet(true)) {
            Printer.out().print(END);
            Printer.out().flush();
            stty(settings);
        }
    }

    /** Runs {@code stty} on the terminal of this process. */
    private static String stty(String... arguments) {
        List<String> command = new ArrayList<>(List.of("stty"));
        command.addAll(List.of(arguments));
        try {
            Process process = new ProcessBuilder(command)
                    .redirectInput(ProcessBuilder.Redirect.INHERIT)
                    .redirectError(ProcessBuilder.Redirect.DISCARD)
                    .start();
            return new String(process.getInputStream().readAllBytes(), StandardCharsets.US_ASCII).strip();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot change the settings of the terminal", e);
        }
    }
}
