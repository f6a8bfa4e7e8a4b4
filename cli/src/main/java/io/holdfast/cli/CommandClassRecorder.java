package io.holdfast.cli;

import io.holdfast.cli.options.ClientOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;

/**
 * Runs the most common commands once, so that the JVM can record which classes they use. The launcher creates a class
 * archive from that, which makes later commands start faster.
 */
final class CommandClassRecorder {
    private static final String DATA = "--data";

    private CommandClassRecorder() {}

    /**
     * Runs the commands on a cluster that runs, with a lock and a job of its own that are gone at the end.
     *
     * @param up the arguments of the {@code up} command that has started the cluster
     */
    public static void main(String[] up) throws IOException {
        List<String> connection = connection(folder(Arrays.asList(up)));
        String name = "holdfast/class-recorder/" + UUID.randomUUID();
        for (String format : List.of("text", "json")) {
            String owner = UUID.randomUUID().toString();
            for (List<String> command : List.of(
                    List.of("acquire", name, "--owner", owner),
                    List.of("renew", name, "--owner", owner),
                    List.of("get", name),
                    List.of("list", name),
                    List.of("release", name, "--owner", owner),
                    List.of("cluster", "status"))) {
                List<String> words = new ArrayList<>(command);
                words.addAll(List.of("-o", format));
                words.addAll(connection);
                // The user waits, and each further command could need its whole timeout.
                if (Main.run(words.toArray(String[]::new)) != 0) {
                    System.exit(1);
                }
            }
        }
        List<String> run = new ArrayList<>(List.of("run", name));
        run.addAll(connection);
        run.add("true");
        var unused = Main.run(run.toArray(String[]::new)); // fails on a machine without that program
        List<String> forget = new ArrayList<>(List.of("jobs", name, "--forget"));
        forget.addAll(connection);
        var unusedToo = Main.run(forget.toArray(String[]::new));
        System.exit(0);
    }

    /** {@return the options that reach the cluster in a folder; after {@code up --secure}, as its administrator} */
    private static List<String> connection(Path folder) throws IOException {
        String endpoints =
                "--endpoints=" + Files.readString(folder.resolve("endpoints")).strip();
        Path tls = folder.resolve("tls");
        return Files.notExists(folder.resolve("admin.env"))
                ? List.of(endpoints)
                : List.of(
                        endpoints,
                        "--tls-ca=" + tls.resolve("ca.pem"),
                        "--tls-certificate=" + tls.resolve("admin.pem"),
                        "--tls-key=" + tls.resolve("admin.key"),
                        "--access-token-file=" + tls.resolve("admin.token"));
    }

    private static Path folder(List<String> up) {
        int option = up.indexOf(DATA);
        if (option >= 0 && option + 1 < up.size()) {
            return Path.of(up.get(option + 1));
        }
        return up.stream()
                .filter(word -> word.startsWith(DATA + "="))
                .map(word -> Path.of(word.substring(DATA.length() + 1)))
                .findFirst()
                .orElseGet(() -> ClientOptions.localEndpoints().resolveSibling(""));
    }
}
