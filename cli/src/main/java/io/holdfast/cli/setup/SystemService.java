package io.holdfast.cli.setup;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.cli.doctor.Finding;
import io.holdfast.cli.doctor.ServiceCheck;
import io.holdfast.cli.output.CommandFailure;
import io.holdfast.server.config.ServerConfig;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFilePermissions;
import java.nio.file.attribute.UserPrincipalLookupService;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;

/** The user, the folders and the systemd unit of a node. The Debian package brings them; an archive does not. */
public final class SystemService {
    static final String USER = "holdfast";
    static final Path CONFIGURATION_FOLDER = Path.of("/etc/holdfast");

    private static final Path STATE_FOLDER = Path.of("/var/lib/holdfast");
    private static final String UNIT = "holdfast.service";

    /** Only a unit of {@code setup} has a line that begins like this. */
    private static final String JAVA_LINE = "Environment=\"HOLDFAST_JAVA_HOME=";

    /** The unit hides these from the node. */
    private static final List<String> HIDDEN_FOLDERS = List.of("/home", "/root", "/tmp", "/var/tmp");

    private final UserPrincipalLookupService users =
            STATE_FOLDER.getFileSystem().getUserPrincipalLookupService();

    private record Outcome(boolean isSuccess, String output) {}

    /** {@return the configuration of the service's node} */
    public static Path configuration() {
        return CONFIGURATION_FOLDER.resolve(HostFile.CONFIGURATION);
    }

    /** {@return the service of this host, if systemd has its unit} */
    public static Optional<SystemService> installed() throws InterruptedException {
        return hasSystemd() && hasUnit() ? Optional.of(new SystemService()) : Optional.empty();
    }

    /** {@return why the service has not stopped; empty if it has} */
    public Optional<String> stop() throws InterruptedException {
        return Optional.of(attempt("systemctl", "stop", UNIT))
                .filter(it -> !it.isSuccess)
                .map(Outcome::output);
    }

    static boolean hasSystemd() {
        return Files.isDirectory(Path.of("/run/systemd/system"));
    }

    private static Outcome attempt(String... command) throws InterruptedException {
        try {
            Process process =
                    new ProcessBuilder(command).redirectErrorStream(true).start();
            process.getOutputStream().close();
            String output = new String(process.getInputStream().readAllBytes(), UTF_8).strip();
            return new Outcome(process.waitFor() == 0, output);
        } catch (IOException e) {
            return new Outcome(false, String.valueOf(e.getMessage()));
        }
    }

    private static void run(String... command) throws IOException, InterruptedException {
        Outcome outcome = attempt(command);
        if (!outcome.isSuccess) {
            throw new IOException("'" + String.join(" ", command) + "' failed: " + outcome.output);
        }
    }

    private static boolean hasUnit() throws InterruptedException {
        return attempt("systemctl", "cat", UNIT).isSuccess;
    }

    private static Path launcher() throws IOException {
        return launcher(
                Path.of(System.getProperty("holdfast.launcher", "holdfast")),
                System.getenv().getOrDefault("PATH", ""));
    }

    /** {@return the name under which users start a program} Its links stay, because an upgrade can move them. */
    static Path launcher(Path program, String searchPath) throws IOException {
        for (String folder : searchPath.split(":", -1)) {
            Path named = Path.of(folder, "holdfast");
            if (folder.startsWith("/") && !isHidden(named) && Files.exists(named) && Files.isSameFile(named, program)) {
                return named;
            }
        }
        return isHidden(program.toAbsolutePath()) ? program.toRealPath() : program.toAbsolutePath();
    }

    private static boolean isHidden(Path file) {
        return HIDDEN_FOLDERS.stream().anyMatch(file::startsWith);
    }

    private static boolean canServiceRun(Path realLauncher) {
        return Files.notExists(realLauncher.resolveSibling("pom.xml")) && !isHidden(realLauncher);
    }

    /** Refuses a user or a program with which the service cannot be installed. */
    void requirePossible() throws IOException, InterruptedException {
        if (!attempt("id", "-u").output.equals("0")) {
            throw CommandFailure.usage(
                    "dir", "only root can install the service: use sudo, or name a folder of your own with --dir");
        }
        if (!hasSystemd() || hasUnit()) {
            return;
        }
        Path launcher = launcher().toRealPath();
        if (!canServiceRun(launcher)) {
            throw CommandFailure.usage(
                    "dir",
                    "a service cannot run " + launcher
                            + ", which is in a checkout, a home folder or a temporary folder."
                            + " Install the package, or unpack the archive in /opt/holdfast");
        }
    }

    void createUserAndFolders() throws IOException, InterruptedException {
        if (!attempt("id", USER).isSuccess) {
            run(
                    "useradd",
                    "--system",
                    "--user-group",
                    "--home-dir",
                    STATE_FOLDER.toString(),
                    "--shell",
                    "/usr/sbin/nologin",
                    USER);
        }
        Files.createDirectories(CONFIGURATION_FOLDER);
        giveToGroup(CONFIGURATION_FOLDER, "rwxr-x---");
        Files.createDirectories(STATE_FOLDER);
        // It belongs to root if it is new, or the place of a new disk.
        if (Files.getOwner(STATE_FOLDER).getName().equals("root")) {
            Files.setOwner(STATE_FOLDER, users.lookupPrincipalByName(USER));
            giveToGroup(STATE_FOLDER, "rwx------");
        }
    }

    void letNodeRead(Path file) throws IOException {
        giveToGroup(file, "rw-r-----");
    }

    private void giveToGroup(Path file, String mode) throws IOException {
        PosixFileAttributeView view = Files.getFileAttributeView(file, PosixFileAttributeView.class);
        view.setGroup(users.lookupPrincipalByGroupName(USER));
        view.setPermissions(PosixFilePermissions.fromString(mode));
    }

    /**
     * Writes the unit if there is none, and updates one that an earlier setup has written. It names this program and
     * this Java, which need not be in the PATH of services.
     */
    void installUnit() throws IOException, InterruptedException {
        Path unit = Path.of("/etc/systemd/system", UNIT);
        Path launcher = launcher();
        String before;
        if (!hasUnit()) {
            try (InputStream in = Objects.requireNonNull(SystemService.class.getResourceAsStream(UNIT))) {
                before = new String(in.readAllBytes(), UTF_8);
            }
        } else if (Files.isRegularFile(unit, LinkOption.NOFOLLOW_LINKS) && canServiceRun(launcher.toRealPath())) {
            before = Files.readString(unit);
            if (!before.contains(JAVA_LINE)) {
                return;
            }
        } else {
            return;
        }
        String text = withProgram(before, launcher, System.getProperty("java.home"));
        if (!text.equals(before)) {
            Files.writeString(unit, text);
            Files.setPosixFilePermissions(unit, PosixFilePermissions.fromString("rw-r--r--"));
            run("systemctl", "daemon-reload");
        }
    }

    /** {@return a unit that starts a program with a Java} Its other lines stay. */
    static String withProgram(String unit, Path launcher, String javaHome) {
        return unit.replaceFirst(
                "(?m)^(?:ExecStart=holdfast|" + JAVA_LINE + ".*\nExecStart=\".*?\")(?= server )",
                Matcher.quoteReplacement("Environment=" + word("HOLDFAST_JAVA_HOME=" + javaHome) + "\nExecStart="
                        + word(launcher.toString())));
    }

    private static String word(String text) {
        return '"' + text.replace("\\", "\\\\").replace("\"", "\\\"").replace("%", "%%") + '"';
    }

    /** {@return why the node has not started; empty if it listens} */
    public Optional<String> start(ServerConfig config) throws InterruptedException {
        Optional<Finding> forbidden = ServiceCheck.check(config).filter(it -> it.state() == Finding.State.PROBLEM);
        if (forbidden.isPresent()) {
            return forbidden.map(it -> String.join("\n", it.messages()) + "\n" + String.join("\n", it.next()));
        }
        Outcome start = attempt("systemctl", "enable", "--now", UNIT);
        return start.isSuccess
                ? Optional.empty()
                : Optional.of(start.output + "\n"
                        + attempt("journalctl", "--unit", UNIT, "--lines", "15", "--output", "cat", "--no-pager")
                                .output);
    }
}
