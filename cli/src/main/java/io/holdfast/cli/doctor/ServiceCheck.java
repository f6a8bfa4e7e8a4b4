package io.holdfast.cli.doctor;

import io.holdfast.server.config.ConfigKey;
import io.holdfast.server.config.ConfigKeys;
import io.holdfast.server.config.ServerConfig;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Checks a configuration against what the systemd unit of the node forbids, including changes of the operator. */
public final class ServiceCheck {
    private static final String PROPERTIES = "ExecStart,User,ProtectSystem,ProtectHome,PrivateTmp,StateDirectory,"
            + "LogsDirectory,CacheDirectory,RuntimeDirectory,ReadWritePaths,BindPaths,BindReadOnlyPaths,AmbientCapabilities";

    private static final int FIRST_FREE_PORT = 1_024;

    private final Map<String, String> unit = new HashMap<>();
    private final List<String> problems = new ArrayList<>();
    private final List<String> next = new ArrayList<>();

    private ServiceCheck(String shown) {
        shown.lines()
                .map(line -> line.split("=", 2))
                .filter(it -> it.length == 2)
                .forEach(it -> unit.put(it[0], it[1]));
    }

    /** {@return the result; empty if systemd does not run, or its service {@code holdfast} uses another file} */
    public static Optional<Finding> check(ServerConfig config) throws InterruptedException {
        try {
            Process show = new ProcessBuilder("systemctl", "show", "holdfast.service", "--property", PROPERTIES)
                    .redirectError(ProcessBuilder.Redirect.DISCARD)
                    .start();
            String shown = new String(show.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            return show.waitFor() == 0 ? check(config, shown) : Optional.empty();
        } catch (IOException e) {
            return Optional.empty(); // this machine has no systemd
        }
    }

    /** Does the same with the output of {@code systemctl show}. */
    static Optional<Finding> check(ServerConfig config, String shown) {
        ServiceCheck check = new ServiceCheck(shown);
        if (check.words("ExecStart")
                .noneMatch(word -> word.equals(config.file().toString()) || word.equals("--config=" + config.file()))) {
            return Optional.empty();
        }
        for (ConfigKey<?> key : ConfigKeys.all(config.protocolPorts())) {
            Object value = config.values().get(key.name());
            if ((value instanceof Optional<?> optional ? optional.orElse(null) : value) instanceof Path path) {
                check.checkPath(key, path);
            }
        }
        config.listening().forEach((key, address) -> check.checkPort(key, address.port()));
        return Optional.of(Finding.of("service", check.problems, check.next, "its unit allows all folders and ports"));
    }

    private void checkPath(ConfigKey<?> key, Path path) {
        boolean isWritten = isFolder(key) || key.equals(ConfigKeys.AUDIT_FILE);
        if (isHidden(path)
                && !isIn(path, mounts("BindPaths"))
                && (isWritten || !isIn(path, mounts("BindReadOnlyPaths")))) {
            problems.add(key + " is " + path
                    + ", which the service cannot see: its unit hides home folders and temporary folders");
            next.add("move " + path + " to " + usualFolder(key));
        } else if (isWritten && "strict".equals(unit.get("ProtectSystem")) && !isIn(path, writable())) {
            Path folder = isFolder(key) ? path : path.resolveSibling("");
            problems.add(key + " is " + path + ", but the service can write only to "
                    + String.join(", ", writable().toList()));
            next.add("use " + usualFolder(key) + ", or "
                    + (Files.exists(folder) ? "" : "run 'install -d -m 700 -o holdfast " + folder + "' and ")
                    + "add ReadWritePaths=" + folder + " with: systemctl edit holdfast");
        }
    }

    private static boolean isFolder(ConfigKey<?> key) {
        return key.equals(ConfigKeys.DATA) || key.equals(ConfigKeys.BACKUP_FOLDER);
    }

    private static String usualFolder(ConfigKey<?> key) {
        return isFolder(key)
                ? "/var/lib/holdfast"
                : key.equals(ConfigKeys.AUDIT_FILE) ? "/var/log/holdfast" : "/etc/holdfast";
    }

    private boolean isHidden(Path path) {
        return (List.of("yes", "tmpfs").contains(unit.getOrDefault("ProtectHome", ""))
                        && isIn(path, Stream.of("/home", "/root", "/run/user")))
                || ("yes".equals(unit.get("PrivateTmp")) && isIn(path, Stream.of("/tmp", "/var/tmp")));
    }

    private void checkPort(String key, int port) {
        if (port < FIRST_FREE_PORT
                && !List.of("", "root").contains(unit.getOrDefault("User", ""))
                && words("AmbientCapabilities").noneMatch("cap_net_bind_service"::equalsIgnoreCase)) {
            problems.add(key + " has the port " + port + ", but the service may not listen on ports below "
                    + FIRST_FREE_PORT);
            next.add("choose a higher port for " + key);
        }
    }

    private Stream<String> writable() {
        return Stream.of(
                        words("StateDirectory").map(it -> "/var/lib/" + it),
                        words("LogsDirectory").map(it -> "/var/log/" + it),
                        words("CacheDirectory").map(it -> "/var/cache/" + it),
                        words("RuntimeDirectory").map(it -> "/run/" + it),
                        words("ReadWritePaths").map(it -> it.replaceFirst("^[-+]+", "")),
                        mounts("BindPaths"))
                .flatMap(it -> it);
    }

    /** {@return where the service sees each mount} systemd shows them as {@code SOURCE:TARGET:OPTIONS}. */
    private Stream<String> mounts(String property) {
        return words(property).map(it -> it.split(":", -1)).map(parts -> parts[Math.min(1, parts.length - 1)]);
    }

    private Stream<String> words(String property) {
        return Arrays.stream(unit.getOrDefault(property, "").split(" +", -1)).filter(it -> !it.isEmpty());
    }

    private static boolean isIn(Path path, Stream<String> folders) {
        return folders.anyMatch(path::startsWith);
    }
}
