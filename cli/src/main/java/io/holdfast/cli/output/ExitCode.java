package io.holdfast.cli.output;

/** The exit codes. Scripts rely on these numbers. */
public enum ExitCode {
    /** The command succeeded. */
    YES(0),
    /** The answer is no: the lock was not obtained in time, or is not held. */
    NO(1),
    /** The command line or its input is wrong. */
    USAGE(2),
    /** There was no leader or majority within the timeout. */
    UNAVAILABLE(3),
    /** The lease was lost while a command ran. */
    LOST(4),
    /** The client is not allowed to do this. */
    DENIED(5),
    /** The software has a bug; the message asks for a report. */
    INTERNAL(70),

    /**
     * A start of a job was skipped. Other programs rarely exit with this code, so a service manager can be configured
     * to treat it as a success without hiding failures of the job.
     */
    SKIPPED(79),

    /**
     * A command, or work that it had left, was stopped at a time limit. The program {@code timeout} has the same code
     * for that.
     */
    OVER_TIME(124);

    private final int code;

    ExitCode(int code) {
        this.code = code;
    }

    /** {@return the exit code of the process} */
    public int code() {
        return code;
    }
}
