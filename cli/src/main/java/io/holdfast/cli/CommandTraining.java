package io.holdfast.cli;

import io.holdfast.cli.output.Printer;
import io.holdfast.cli.process.JobWatchdog;
import io.holdfast.cli.process.Subreaper;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Runs the most common commands once, while the JVM records what they need for one of the {@link Caches}. */
final class CommandTraining {
    private static final List<String> ON_A_CLUSTER = List.of(
            "acquire NAME --owner me --ttl 10m",
            "acquire NAME-held --wait 1s --ttl 10m",
            "renew NAME --owner me",
            "get NAME",
            "why NAME",
            "list",
            "list NAME",
            "release NAME --owner me",
            "history NAME",
            "jobs",
            "cluster status");

    private CommandTraining() {}

    /**
     * Exits with 0 if all commands have succeeded.
     *
     * @param arguments in this order: the name of the cache, the endpoints of a cluster without TLS, the endpoints of a
     *     cluster with TLS, the folder with the certificates and the token for that cluster, and the program that
     *     {@code run} starts. The program must be last, because {@code run} takes its command from the end of this
     *     process's command line
     */
    public static void main(String[] arguments) {
        Optional<JobWatchdog> watchdog = JobWatchdog.current();
        HostZone.use();
        String cache = arguments[0];
        if (cache.equals("small")) {
            run("--version", List.of());
            run("--help", List.of());
            Subreaper.train();
            System.exit(0);
        }
        List<String> plain = List.of("--endpoints", arguments[1], "--timeout", "2m");
        for (String command : ON_A_CLUSTER) {
            run(command.replace("NAME", cache), plain);
        }
        for (String endpoint : arguments[1].split(",", -1)) { // some are followers
            run("acquire " + cache + endpoint + " --timeout 2m -o json --endpoints " + endpoint, List.of());
        }
        run("acquire " + cache + "-held", plain, 1);
        if (cache.equals("full")) {
            List<String> secure = List.of(
                    "--endpoints=" + arguments[2],
                    "--timeout=2m",
                    "--tls-ca=" + arguments[3] + "/ca.pem",
                    "--tls-certificate=" + arguments[3] + "/node.pem",
                    "--tls-key=" + arguments[3] + "/node.key",
                    "--access-token-file=" + arguments[3] + "/token");
            for (String command : ON_A_CLUSTER) {
                run(command + " -o json", secure);
            }
            run("acquire --help", List.of());
        }
        if (watchdog.isPresent()) {
            run(
                    "run job --schedule @daily --max-time 2h -E 0",
                    Stream.concat(plain.stream(), Stream.of(arguments[4])).toList());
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
