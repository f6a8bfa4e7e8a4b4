package io.holdfast.distribution.hosts;

import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The machine of an operator and the hosts {@code lock-1} to {@code lock-4}, in a network of their own. It can be
 * started again from the disks of an earlier test bed, which stay unchanged.
 */
final class TestBed implements AutoCloseable {
    private static final String ADMIN = "admin";

    /** A loop of the manual ends with {@code break} after a failure, which must fail the test. */
    private static final String STRICT = "break() { exit 1; }\n";

    private static final String LOAD_VARIABLES = ". ./ops.env";

    private final Path folder;
    private final List<Path> earlier;
    private final Path debian;
    private final Map<String, Machine> machines = new LinkedHashMap<>();

    /** The commands that have set the variables of the operator's shell. */
    private String exports;

    private TestBed(Path folder, List<Path> earlier, Path debian, String exports) {
        this.folder = folder;
        this.earlier = earlier;
        this.debian = debian;
        this.exports = exports;
    }

    /** {@return machines with nothing but a system, which are not booted yet} */
    static TestBed empty(Path folder, Path debian) {
        return new TestBed(folder, List.of(), debian, "");
    }

    /** {@return machines with copies of the disks of this closed test bed, which are not booted yet} */
    TestBed copy(Path newFolder) {
        List<Path> folders = new ArrayList<>(List.of(folder));
        folders.addAll(earlier);
        return new TestBed(newFolder, folders, debian, exports);
    }

    /** Boots hosts, and the operator's machine unless it runs. */
    void boot(int... hosts) throws IOException {
        if (machines.isEmpty()) {
            start(ADMIN, "10.0.0.100", Optional.empty()).awaitBoot();
        }
        for (int host : hosts) {
            start("lock-" + host, "10.0.0." + host, Optional.of(admin()));
        }
        for (int host : hosts) {
            host(host).awaitBoot();
        }
    }

    private Machine start(String name, String address, Optional<Machine> networkSwitch) throws IOException {
        List<Path> layers = new ArrayList<>();
        earlier.stream()
                .map(it -> it.resolve(name).resolve("disk"))
                .filter(Files::exists)
                .forEach(layers::add);
        layers.add(debian);
        Machine machine = new Machine(name, address, folder.resolve(name), layers, networkSwitch);
        machines.put(name, machine);
        return machine;
    }

    Machine admin() {
        return requireNonNull(machines.get(ADMIN));
    }

    Machine host(int number) {
        return requireNonNull(machines.get("lock-" + number));
    }

    /** {@return the running hosts, without the operator's machine} */
    Collection<Machine> hosts() {
        return machines.values().stream().skip(1).toList();
    }

    /** Runs commands in the operator's shell, which keeps exported variables. Fails if a command does. */
    String type(String commands) {
        System.out.println("$ " + commands.strip());
        String output = admin().run(STRICT + exports + commands);
        System.out.println(output);
        commands.lines().filter(it -> it.startsWith("export ")).forEach(it -> exports += it + "\n");
        if (commands.contains(LOAD_VARIABLES)) {
            exports = "[ ! -e ops.env ] || " + LOAD_VARIABLES + "\n";
        }
        return output;
    }

    /** Runs commands with the variables of the operator's shell, and returns also if one fails. */
    Machine.Result attempt(String commands) {
        return admin().attempt(exports + commands);
    }

    /** Changes the names and addresses that all machines know, with an expression of {@code sed}. */
    void changeDns(String expression) {
        machines.values().forEach(it -> it.run("sudo sed -i -E '" + expression + "' /etc/hosts"));
    }

    @Override
    public void close() throws IOException {
        for (Machine machine : machines.values()) {
            machine.close();
        }
        machines.clear();
    }
}
