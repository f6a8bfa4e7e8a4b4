package io.holdfast.cli;

import io.holdfast.cli.output.Printer;
import io.holdfast.cli.process.JobWatchdog;
import io.holdfast.cli.process.Subreaper;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Runs the most common commands once, while the JVM records what they need for the {@link CommandCache}. */
final class CommandTraining {
    private static final List<String> ON_A_CLUSTER = List.of(
            "acquire a --owner me --ttl 10m",
            "acquire b --wait 1s --ttl 10m",
            "renew a --owner me",
            "get a",
            "why a",
            "list",
            "list a",
            "release a --owner me",
            "history a",
            "jobs",
            "cluster status");

    private CommandTraining() {}

    /**
     * Exits with 0 if all commands have succeeded.
     *
     * @param arguments the endpoints of a cluster without TLS; those of one with TLS; the folder with the files for
     *     that one; the program for {@code run}, which gets the last words of this process. Without arguments, it runs
     *     only what needs no cluster
     */
    public static void main(String[] arguments) {
        Optional<JobWatchdog> watchdog = JobWatchdog.current();
        HostZone.use();
        run("--version", List.of());
        run("--help", List.of());
        if (arguments.length == 0) {
            Subreaper.train();
            System.exit(0);
        }
        List<String> plain = List.of("--endpoints", arguments[0], "--timeout", "2m");
        List<String> secure = List.of(
                "--endpoints=" + arguments[1],
                "--timeout=2m",
                "--tls-ca=" + arguments[2] + "/ca.pem",
                "--tls-certificate=" + arguments[2] + "/node.pem",
                "--tls-key=" + arguments[2] + "/node.key",
                "--access-token-file=" + arguments[2] + "/token");

        run("acquire --help", List.of());
        for (String command : ON_A_CLUSTER) {
            run(command, plain);
            run(command + " -o json", secure);
        }
        for (String endpoint : arguments[0].split(",", -1)) { // some are followers
            run("acquire " + endpoint + " --timeout 2m --endpoints " + endpoint, List.of());
        }
        run("list -o json", plain);
        run("list", secure);
        run("acquire b", plain, 1); // the lock is held
        if (watchdog.isPresent()) {
            run(
                    "run job --schedule @daily --max-time 2h -E 0",
                    Stream.concat(plain.stream(), Stream.of(arguments[3])).toList());
            watchdog.get().exit(0);
        }
        System.exit(0);
    }

    private static void run(String command, List<String> more) {
        run(command, more, 0);
    }

    /** Ends at the first failure, because each further command would wait for its whole timeout. */
    private static void run(String command, List<String> more, int expected) {
        int code = Main.runAlone(
                Stream.concat(Stream.of(command.split(" ")), more.stream()).toArray(String[]::new));
        if (code != expected) {
            Printer.note("'" + command + "' has exited with " + code + " instead of " + expected);
            JobWatchdog.current().ifPresent(it -> it.exit(1));
            System.exit(1);
        }
    }
}
