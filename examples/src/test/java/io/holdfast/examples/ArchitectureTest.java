package io.holdfast.examples;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideOutsideOfPackages;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks the dependencies of the example programs that users copy. */
@Tag("slow")
class ArchitectureTest {
    private static final String STAGE = "io.holdfast.examples.stage..";

    @Test
    void the_programs_use_only_the_client_and_the_guards_of_holdfast() {
        noClasses()
                .that()
                .resideOutsideOfPackages(STAGE, "io.holdfast.examples.mixed") // it uses the clients of other systems
                .should()
                .dependOnClassesThat(resideInAPackage(STAGE)
                        .or(resideOutsideOfPackages(
                                "java..",
                                "javax.sql..",
                                "com.zaxxer.hikari..",
                                "org.jspecify..",
                                "io.holdfast.client..",
                                "io.holdfast.guard..",
                                "io.holdfast.examples..")))
                .because("somebody copies them into an application that has lock-client and a database")
                .check(new ClassFileImporter()
                        .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
                        .importPackages("io.holdfast.examples"));
    }
}
