package io.holdfast.spring;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class ArchitectureTest {
    @Test
    void integrations_use_only_the_public_api_of_the_client() {
        noClasses()
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(
                        "io.holdfast.client.internal..",
                        "io.holdfast.server..",
                        "io.holdfast.core..",
                        "io.holdfast.v1..",
                        "io.grpc..")
                .because("an application links them with any version of the client")
                .check(new ClassFileImporter()
                        .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
                        .importPackages("io.holdfast.shedlock", "io.holdfast.spring"));
    }
}
