package io.holdfast.architecture;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.belongTo;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideOutsideOfPackages;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.name;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.codeUnits;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaCodeUnit;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.lang.ArchCondition;
import com.tngtech.archunit.lang.ArchRule;
import com.tngtech.archunit.lang.ConditionEvents;
import com.tngtech.archunit.lang.SimpleConditionEvent;
import com.tngtech.archunit.library.dependencies.SliceAssignment;
import com.tngtech.archunit.library.dependencies.SliceIdentifier;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Checks the dependencies between the packages of all modules.
 *
 * <p>The harness, the benchmarks, the stage of the examples and the support for tests use every layer on purpose, so
 * only the rules for names, sizes and cycles apply to them.
 */
class ArchitectureTest {
    private static final String CORE = "io.holdfast.core..";
    private static final String CODEC = "io.holdfast.statemachine.codec..";
    private static final String SNAPSHOT = "io.holdfast.statemachine.snapshot..";
    private static final String RATIS = "io.holdfast.statemachine.ratis..";
    private static final String NODE = "io.holdfast.server.node..";
    private static final String TLS = "io.holdfast.server.tls..";
    private static final String SERVER = "io.holdfast.server..";
    private static final String CLIENT = "io.holdfast.client..";
    private static final String CLIENT_INTERNAL = "io.holdfast.client.internal..";
    private static final String CLIENT_SHARED = "io.holdfast.client.internal.shared..";
    private static final String GUARD = "io.holdfast.guard..";
    private static final String PROTOCOL = "io.holdfast.protocol..";
    private static final String CLI = "io.holdfast.cli..";
    private static final String HARNESS = "io.holdfast.jepsen..";
    private static final String PUBLIC_PROTO = "io.holdfast.v1..";
    private static final String FORWARD_PROTO = "io.holdfast.internal.v1..";
    private static final String LOG_PROTO = "io.holdfast.log.v1..";
    private static final String SNAPSHOT_PROTO = "io.holdfast.snapshot.v1..";

    /** The packages of a node that handle requests of the public API, in the order of a request. */
    private static final String[] REQUEST_PATH = Stream.of(
                    "net", "grpc", "http", "ports", "access", "api", "membership", "routing", "error")
            .map(name -> "io.holdfast.server." + name + "..")
            .toArray(String[]::new);

    private static final Path ROOT = Path.of("../..");

    /** The main classes of all modules. This module is built last. */
    private static final JavaClasses ALL = new ClassFileImporter().importPaths(classFolders());

    private static final String[] FOR_TESTS = {
        HARNESS, "io.holdfast.bench..", "io.holdfast.examples.stage..", "io.holdfast.testing..", "io.holdfast.support.."
    };

    private static final JavaClasses PRODUCT = ALL.that(resideOutsideOfPackages(FOR_TESTS));

    private static final DescribedPredicate<JavaClass> IN_PORTS = inModule("protocols/(?!api/)[a-z-]+");
    private static final DescribedPredicate<JavaClass> IN_A_PORT = IN_PORTS.and(not(inModule("protocols/port-api")));

    private static List<Path> classFolders() {
        try {
            List<Path> folders = Pattern.compile("<module>(.*)</module>")
                    .matcher(Files.readString(ROOT.resolve("pom.xml")))
                    .results()
                    .map(it -> ROOT.resolve(it.group(1)))
                    .filter(module ->
                            Files.isDirectory(module.resolve("src/main/java")) && !module.endsWith("distribution"))
                    .map(module -> module.resolve("target/classes"))
                    .toList();
            assertThat(folders).isNotEmpty().allSatisfy(it -> assertThat(it).isNotEmptyDirectory());
            return folders;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static DescribedPredicate<JavaClass> inModule(String folder) {
        Pattern location = Pattern.compile("/" + folder + "/target/classes/");
        return DescribedPredicate.describe(
                "are in " + folder,
                type -> type.getBaseComponentType()
                        .getSource()
                        .filter(it -> location.matcher(it.getUri().toString()).find())
                        .isPresent());
    }

    /** Checks that a module uses only its own classes, the JDK, JSpecify and these packages. */
    private static void usesOnlyPackages(String folder, String... packages) {
        check(noClasses()
                .that(inModule(folder))
                .should()
                .dependOnClassesThat(not(inModule(folder))
                        .and(resideOutsideOfPackages("java..", "javax..", "org.jspecify.."))
                        .and(resideOutsideOfPackages(packages))));
    }

    @Test
    void the_lowest_modules_use_only_their_few_libraries() {
        usesOnlyPackages("lock-core");
        usesOnlyPackages("protocols/api", "com.google..", "io.grpc..");
        usesOnlyPackages(
                "ratis-statemachine",
                CORE,
                "org.apache.ratis..",
                "org.rocksdb..",
                "com.google.protobuf..",
                "org.slf4j..");
    }

    @Test
    void a_port_uses_only_the_interface_for_ports_and_the_core() {
        check(noClasses()
                .that(IN_PORTS)
                .should()
                .dependOnClassesThat(
                        resideInAPackage("io.holdfast..").and(not(IN_PORTS)).and(not(resideInAPackage(CORE)))));
        slices().matching("io.holdfast.(*)..")
                .should()
                .notDependOnEachOther()
                .ignoreDependency(DescribedPredicate.alwaysTrue(), not(IN_A_PORT))
                .check(ALL.that(IN_A_PORT));
    }

    @Test
    void the_node_uses_neither_the_client_nor_the_command() {
        check(noClasses().that(inModule("lock-server")).should().dependOnClassesThat(inModule("(lock-client|cli)")));
    }

    @Test
    void the_product_uses_no_code_for_tests() {
        check(noClasses().should().dependOnClassesThat().resideInAnyPackage(FOR_TESTS));
    }

    @Test
    void the_node_names_a_port_in_one_class_only() {
        check(noClasses()
                .that(not(IN_A_PORT).and(not(belongTo(name("io.holdfast.server.config.ProtocolPorts")))))
                .should()
                .dependOnClassesThat(IN_A_PORT)
                .because("a port is one module and one line in the node"));
    }

    @Test
    void the_parts_of_the_server_have_no_cyclic_dependencies() {
        check(slices().matching("io.holdfast.server.(*)..").should().beFreeOfCycles());
    }

    @Test
    void only_the_bootstrap_uses_the_transports() {
        check(noClasses()
                .that()
                .resideOutsideOfPackages(NODE, "io.holdfast.server.grpc..", "io.holdfast.server.http..")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage("io.holdfast.server.grpc..", "io.holdfast.server.http..")
                .because("what all ports share is in access, api, routing and net"));
    }

    @Test
    void no_port_depends_on_another_one() {
        check(slices().matching("io.holdfast.server.(*)..")
                .that(DescribedPredicate.describe(
                        "are ports", slice -> List.of("grpc", "http", "ports").contains(slice.getNamePart(1))))
                .should()
                .notDependOnEachOther()
                .because("the node gives each of them the same way to the leader"));
    }

    /** The compiler replaces constants by their values, so this test reads the sources. */
    @Test
    void only_code_for_stored_data_knows_the_old_feature_levels() throws IOException {
        Pattern forStoredData = Pattern.compile(".*/holdfast/(core/.*|\\w+/(keyspace|tree|codec)/.*"
                + "|.*/(AccessKeyspace|EventBuffer|LockStateMachine)\\.java)");
        List<Path> users = new ArrayList<>();
        for (Path classes : classFolders()) {
            try (Stream<Path> sources = Files.walk(classes.resolve("../../src/main/java"))) {
                for (Path source : sources.filter(Files::isRegularFile).toList()) {
                    if (Files.readString(source).contains("ReplayLevels.")) {
                        users.add(source);
                    }
                }
            }
        }

        assertThat(users)
                .as("a cluster that serves clients has one behaviour")
                .isNotEmpty()
                .allSatisfy(it -> assertThat(it.toString()).matches(forStoredData));
    }

    /** A rule that names a package which does not exist cannot fail. */
    @Test
    void each_package_that_this_file_names_has_classes() throws IOException {
        String source = Files.readString(Path.of("src/test/java/io/holdfast/architecture/ArchitectureTest.java"));
        Stream<String> named = Pattern.compile("\"(io\\.holdfast[a-z0-9.]*\\.\\.)\"")
                .matcher(source)
                .results()
                .map(it -> it.group(1));

        assertThat(Stream.concat(named, Stream.of(REQUEST_PATH)))
                .hasSizeGreaterThan(REQUEST_PATH.length)
                .allSatisfy(name ->
                        assertThat(ALL.that(resideInAPackage(name))).as(name).isNotEmpty());
    }

    @Test
    void only_the_codecs_and_the_front_ports_use_protobuf() {
        check(noClasses()
                .that(not(IN_A_PORT))
                .and()
                .resideOutsideOfPackages(REQUEST_PATH)
                .and()
                .resideOutsideOfPackages(
                        CODEC, CLIENT, PROTOCOL, PUBLIC_PROTO, FORWARD_PROTO, LOG_PROTO, SNAPSHOT_PROTO)
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(
                        "com.google.protobuf..", "com.google.rpc..", PUBLIC_PROTO, LOG_PROTO, SNAPSHOT_PROTO)
                .because("the proposer and the lock table do not know the public protocol"));
    }

    @Test
    void only_the_codec_knows_the_formats_of_log_and_snapshots() {
        check(noClasses()
                .that()
                .resideOutsideOfPackages(CODEC, LOG_PROTO, SNAPSHOT_PROTO)
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(LOG_PROTO, SNAPSHOT_PROTO)
                .because("a format is easier to keep readable if one package converts it"));
    }

    @Test
    void the_codec_does_not_depend_on_a_public_protocol() {
        check(noClasses()
                .that()
                .resideInAPackage(CODEC)
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(PUBLIC_PROTO, "io.grpc..")
                .because("the log must stay readable when the public protocol moves on"));
    }

    @Test
    void only_the_state_machine_and_the_bootstrap_use_ratis() {
        check(noClasses()
                .that()
                .resideOutsideOfPackages(RATIS, NODE)
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage("org.apache.ratis..")
                .because("replacing or upgrading Ratis must touch its own packages only"));
    }

    @Test
    void only_snapshots_use_rocksdb() {
        check(noClasses()
                .that()
                .resideOutsideOfPackages(SNAPSHOT)
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage("org.rocksdb..")
                .because("native memory is opened and closed in one place"));
    }

    @Test
    void only_the_grpc_port_the_bootstrap_and_the_client_use_grpc() {
        check(noClasses()
                .that(not(IN_A_PORT))
                .and()
                .resideOutsideOfPackages(REQUEST_PATH)
                .and()
                .resideOutsideOfPackages(TLS, NODE, CLIENT, PROTOCOL, PUBLIC_PROTO)
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage("io.grpc..")
                .because("a port translates; what stands behind it does not know which port was used"));
    }

    @Test
    void layers_depend_on_each_other_in_one_direction_only() {
        check(noClasses()
                .that(not(IN_PORTS))
                .and()
                .resideOutsideOfPackages(CORE, "io.holdfast.statemachine..", SERVER)
                .should()
                .dependOnClassesThat()
                .resideInAPackage(CORE)
                .because("clients and commands speak the protocol, not the core"));
        check(noClasses()
                .that()
                .resideInAPackage("io.holdfast.statemachine..")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(SERVER, CLIENT, CLI, HARNESS)
                .because("what is replicated does not know who asks"));
        check(noClasses()
                .that()
                .resideInAPackage("io.holdfast.server.proposer..")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(REQUEST_PATH)
                .because("the proposer serves every port alike"));
        check(noClasses()
                .that()
                .resideInAPackage(CLIENT)
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(CORE, "io.holdfast.statemachine..", SERVER, CLI, HARNESS)
                .because("an application links the client and the protocol, not a server"));
    }

    @Test
    void only_the_client_uses_its_internal_packages() {
        check(noClasses()
                .that()
                .resideOutsideOfPackages(CLIENT)
                .should()
                .dependOnClassesThat(resideInAPackage(CLIENT_INTERNAL).and(not(resideInAPackage(CLIENT_SHARED))))
                .because("internal packages can change with each version"));
        check(noClasses()
                .that()
                .resideOutsideOfPackages(CLIENT, CLI)
                .should()
                .dependOnClassesThat()
                .resideInAPackage(CLIENT_SHARED)
                .because("only the command always has the same version as its client"));
        check(slices().matching("io.holdfast.client.internal.(*)..").should().beFreeOfCycles());
    }

    @Test
    void the_api_of_the_client_shows_no_internal_type() {
        ArchCondition<JavaCodeUnit> showNoInternalType = new ArchCondition<>("show no internal type") {
            @Override
            public void check(JavaCodeUnit unit, ConditionEvents events) {
                Stream.concat(Stream.of(unit.getRawReturnType()), unit.getRawParameterTypes().stream())
                        .filter(type -> type.getPackageName().startsWith("io.holdfast.client.internal"))
                        .forEach(type -> events.add(
                                SimpleConditionEvent.violated(unit, unit.getFullName() + " shows " + type.getName())));
            }
        };
        codeUnits()
                .that()
                .areDeclaredInClassesThat()
                .resideInAPackage(CLIENT)
                .and()
                .areDeclaredInClassesThat()
                .resideOutsideOfPackage(CLIENT_INTERNAL)
                .and()
                .areDeclaredInClassesThat()
                .arePublic()
                .and()
                .arePublic()
                .should(showNoInternalType)
                .check(PRODUCT);
    }

    @Test
    void a_storage_guard_depends_only_on_tokens() {
        check(noClasses()
                .that()
                .resideInAPackage(GUARD)
                .should()
                .dependOnClassesThat()
                .resideOutsideOfPackages(
                        GUARD,
                        "java..",
                        "javax.sql..",
                        "com.sun.net.httpserver..",
                        "org.jspecify..",
                        "com.google.errorprone.annotations..") // for compilers: not needed at run time
                .because("a resource may be guarded that has nothing to do with clients, and needs the JDK alone"));
    }

    /** A reader who meets a name must not ask which of two classes it means. */
    @Test
    void no_two_classes_have_the_same_simple_name() {
        Map<String, List<String>> byName = handWrittenClasses()
                .collect(Collectors.groupingBy(
                        JavaClass::getSimpleName, Collectors.mapping(JavaClass::getName, Collectors.toList())));

        assertThat(byName).isNotEmpty();
        assertThat(byName.values()).allSatisfy(classes -> assertThat(classes).hasSize(1));
    }

    /** The public client is one package, because programs import its classes from there. */
    @Test
    void a_package_has_at_most_25_classes() {
        Map<String, Long> sizes = handWrittenClasses()
                .filter(type -> !type.getPackageName().equals("io.holdfast.client"))
                .collect(Collectors.groupingBy(JavaClass::getPackageName, Collectors.counting()));

        assertThat(sizes).isNotEmpty();
        assertThat(sizes).allSatisfy((name, size) -> assertThat(size).as(name).isLessThanOrEqualTo(25));
    }

    @Test
    void packages_have_no_cyclic_dependencies() {
        SliceAssignment packages = new SliceAssignment() {
            @Override
            public SliceIdentifier getIdentifierOf(JavaClass type) {
                // The public client and its internal packages are one part.
                return type.getPackageName().startsWith("io.holdfast.client")
                        ? SliceIdentifier.of("io.holdfast.client")
                        : SliceIdentifier.of(type.getPackageName());
            }

            @Override
            public String getDescription() {
                return "packages";
            }
        };
        slices().assignedFrom(packages).should().beFreeOfCycles().check(ALL);
    }

    private static Stream<JavaClass> handWrittenClasses() {
        return ALL.stream()
                .filter(JavaClass::isTopLevelClass)
                .filter(type -> !type.getSimpleName().equals("package-info"))
                .filter(type -> !type.getPackageName().matches(".*\\.(v1|jmh_generated)"));
    }

    /** Fails also if no class is subject to the rule. */
    private static void check(ArchRule rule) {
        rule.check(PRODUCT);
    }
}
