package io.holdfast.bench.profile;

import io.holdfast.support.server.SystemCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import jdk.jfr.consumer.RecordedEvent;
import jdk.jfr.consumer.RecordedFrame;
import jdk.jfr.consumer.RecordedStackTrace;
import jdk.jfr.consumer.RecordingFile;
import org.jspecify.annotations.Nullable;

/**
 * The JDK Flight Recorder of each node: which code uses the processor and allocates memory, disk syncs, and pauses for
 * garbage collection.
 */
final class Recordings {
    /** Samples the processor time on Linux, also that of system calls. */
    private static final String CPU_SAMPLE = "jdk.CPUTimeSample";

    private final Path folder;
    private final List<Long> pids = new ArrayList<>();

    /**
     * Prepares recordings.
     *
     * @param folder gets a file for each node
     */
    Recordings(Path folder) {
        this.folder = folder;
    }

    /** Starts to record in each node. */
    void start(List<ProcessHandle> nodes) {
        List<String> events = new ArrayList<>(List.of(
                "+jdk.ObjectAllocationSample#enabled=true",
                "+jdk.ObjectAllocationSample#throttle=500/s",
                "+jdk.GarbageCollection#enabled=true",
                "+jdk.FileWrite#enabled=true",
                "+jdk.FileWrite#stackTrace=false",
                "+jdk.FileWrite#threshold=0ms",
                "+jdk.FileForce#enabled=true",
                "+jdk.FileForce#stackTrace=false",
                "+jdk.FileForce#threshold=0ms"));
        events.add("+" + CPU_SAMPLE + "#enabled=true");
        events.add("+" + CPU_SAMPLE + "#throttle=5ms");
        for (ProcessHandle node : nodes) {
            List<String> words = new ArrayList<>(List.of("JFR.start", "name=bench", "settings=none"));
            words.addAll(events);
            String unused = SystemCommand.jcmd(node.pid(), words.toArray(String[]::new));
            pids.add(node.pid());
        }
    }

    /** Ends the recordings, and writes them to files. */
    void stop() throws IOException {
        Files.createDirectories(folder);
        for (long pid : pids) {
            String unused = SystemCommand.jcmd(pid, "JFR.stop", "name=bench", "filename=" + file(pid));
        }
    }

    private Path file(long pid) {
        return folder.resolve(pid + ".jfr").toAbsolutePath();
    }

    /** What the recorders saw in a period, added up over all nodes. */
    static final class Sums {
        final Costs cpuSamples = new Costs();
        final Costs allocatedBytes = new Costs();
        long fileBytes;
        long diskSyncs;
        Duration longestPause = Duration.ZERO;
        Duration pauses = Duration.ZERO;
    }

    /** Adds up the events between two times. */
    Sums between(Instant begin, Instant end) throws IOException {
        Sums sums = new Sums();
        for (long pid : pids) {
            try (RecordingFile recording = new RecordingFile(file(pid))) {
                while (recording.hasMoreEvents()) {
                    RecordedEvent event = recording.readEvent();
                    if (!event.getStartTime().isBefore(begin)
                            && event.getStartTime().isBefore(end)) {
                        add(event, sums);
                    }
                }
            }
        }
        return sums;
    }

    private static void add(RecordedEvent event, Sums sums) {
        switch (event.getEventType().getName()) {
            case CPU_SAMPLE -> sums.cpuSamples.add(methods(event.getStackTrace()), 1);
            case "jdk.ObjectAllocationSample" ->
                sums.allocatedBytes.add(methods(event.getStackTrace()), (double) event.getLong("weight"));
            case "jdk.FileWrite" -> sums.fileBytes += event.getLong("bytesWritten");
            case "jdk.FileForce" -> sums.diskSyncs++;
            case "jdk.GarbageCollection" -> {
                Duration longest = event.getDuration("longestPause");
                sums.longestPause = longest.compareTo(sums.longestPause) > 0 ? longest : sums.longestPause;
                sums.pauses = sums.pauses.plus(event.getDuration("sumOfPauses"));
            }
            default -> {}
        }
    }

    /** {@return the methods of a stack, with the innermost first} */
    private static List<String> methods(@Nullable RecordedStackTrace stack) {
        return stack == null
                ? List.of()
                : stack.getFrames().stream()
                        .map(RecordedFrame::getMethod)
                        .map(method -> method.getType().getName() + "." + method.getName())
                        .toList();
    }
}
