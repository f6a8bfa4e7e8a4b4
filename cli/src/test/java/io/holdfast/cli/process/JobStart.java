package io.holdfast.cli.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;

/**
 * A way to start a job under {@code holdfast run}. Each has a private mount namespace, in which the user nobody may use
 * sudo and su without a password.
 */
enum JobStart {
    ROOT_SCRIPT("$job"),
    ROOT_SU("su nobody -s /bin/sh -c $job"),
    ROOT_SU_LOGIN("su - nobody -s /bin/sh -c $job"),
    ROOT_SU_IN_SCRIPT("sh -c \"sleep 1; su nobody -s /bin/sh -c $job; true\""),
    ROOT_SU_AT_TERMINAL("su nobody -s /bin/sh -c $job"),
    ROOT_RUNUSER("runuser nobody -s /bin/sh -c $job"),
    ROOT_SUDO("sudo -u nobody $job"),
    ROOT_SUDO_AT_TERMINAL("sudo -u nobody $job"),
    ROOT_LOGIN_SHELL("bash -l -c \"$job; true\""),
    ROOT_TIMEOUT("sh -c \"timeout 1h $job; true\""),
    ROOT_PIPELINE("sh -c \"$job | cat\""),
    ROOT_OWN_SESSION("sh -c \"setsid -w $job; true\""),
    PLAIN_SCRIPT("$job"),
    PLAIN_LOGIN_SHELL("bash -l -c \"$job; true\""),
    PLAIN_TIMEOUT("sh -c \"timeout 1h $job; true\""),
    PLAIN_PIPELINE("sh -c \"$job | cat\""),
    PLAIN_SU("su root -s /bin/sh -c $job"),
    PLAIN_SUDO("sudo $job"),
    PLAIN_SUDO_IN_SCRIPT("sh -c \"sudo $job; true\"");

    private static final String PAM = """
            auth required pam_permit.so
            account required pam_permit.so
            session required pam_permit.so
            """;

    private final String command;

    JobStart(String command) {
        this.command = command;
    }

    /** {@return whether the operating system lets {@code run} signal all processes of the job} */
    boolean canBeStopped() {
        return !name().startsWith("PLAIN_SU");
    }

    /**
     * Starts the script {@code job} in a folder. Its lock has the name of that folder, which gets the files {@code log}
     * and {@code run.pid}.
     *
     * @param wrapper words before the usual ones, such as {@code timeout 3}
     */
    Process startUnder(String wrapper, Path launcher, String endpoints, Path folder, String options)
            throws IOException {
        String words = wrapper + " " + command;
        Path sudoers = Files.writeString(folder.resolve("sudoers"), "Defaults use_pty\nALL ALL=(ALL) NOPASSWD: ALL\n");
        Files.setPosixFilePermissions(sudoers, PosixFilePermissions.fromString("r--r-----"));
        Files.writeString(folder.resolve("pam"), PAM);
        String user = name().startsWith("PLAIN") ? "setpriv --reuid nobody --regid $(id -g nobody) --clear-groups" : "";
        Files.writeString(
                folder.resolve("start"),
                "mount --bind sudoers /etc/sudoers && mount --bind pam /etc/pam.d/su || exit\n"
                        + "echo $$ >run.pid; job=$PWD/job\n"
                        + "exec " + user + " " + launcher + " run " + folder.getFileName() + " " + options + " "
                        + words + "\n");
        ProcessBuilder builder = name().endsWith("TERMINAL")
                ? new ProcessBuilder(
                        "unshare", "--mount", "script", "-qfec", "trap : HUP; sh start; exit $?", "/dev/null")
                : new ProcessBuilder("unshare", "--mount", "setsid", "sh", "start");
        builder.environment().keySet().retainAll(List.of("PATH"));
        builder.environment().put("HOLDFAST_ENDPOINTS", endpoints);
        builder.environment().put("HOLDFAST_JAVA_HOME", System.getProperty("java.home"));
        return builder.directory(folder.toFile())
                .redirectErrorStream(true)
                .redirectOutput(folder.resolve("log").toFile())
                .start();
    }
}
