package io.holdfast.acceptance.programs;

import io.holdfast.support.server.Reaper;
import io.holdfast.support.server.SystemCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.slf4j.LoggerFactory;

/** A process whose output goes to a file. */
final class LoggedProgram implements AutoCloseable {
    private final Path log;
    private final Process process;

    LoggedProgram(List<String> command, Path folder) throws IOException {
        log = Files.createDirectories(folder).resolve("output.log");
        process = new ProcessBuilder(command)
                .directory(folder.toFile())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        Reaper.add(process);
    }

    List<String> output() throws IOException {
        return Files.readAllLines(log);
    }

    /** {@return the lines of the output that contain a text} */
    List<String> linesWith(String text) throws IOException {
        return output().stream().filter(line -> line.contains(text)).toList();
    }

    boolean isAlive() {
        return process.isAlive();
    }

    /** {@return whether the process has an open TCP connection to an address} */
    boolean isConnectedTo(String address) {
        String port = address.substring(address.lastIndexOf(':'));
        return SystemCommand.run("ss", "-Htnp", "state", "established", "dport", "=", port)
                .contains("pid=" + process.pid() + ",");
    }

    /** Fails with the output if the process has ended. */
    void requireAlive() throws IOException {
        if (!process.isAlive()) {
            throw new IllegalStateException("the program has ended:\n" + Files.readString(log));
        }
    }

    /** Sends SIGKILL. */
    void kill() {
        process.destroyForcibly().onExit().join();
        Reaper.remove(process);
    }

    /** Kills the process, and copies its output to the report of the test. */
    @Override
    public void close() throws IOException {
        kill();
        LoggerFactory.getLogger(LoggedProgram.class).info("{}:\n{}", log, Files.readString(log));
    }
}
