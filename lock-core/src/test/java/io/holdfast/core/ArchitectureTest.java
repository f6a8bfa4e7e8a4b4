package io.holdfast.core;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.belongToAnyOf;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

/** The lock table uses no clock, I/O, threads, random numbers, or collections with an unpredictable order. */
class ArchitectureTest {
    /** Classes in the allowed packages that would make results differ between nodes or runs. */
    private static final Class<?>[] REFUSED = {
        System.class,
        Thread.class,
        ThreadLocal.class,
        ThreadGroup.class,
        Runtime.class,
        Process.class,
        ProcessBuilder.class,
        ProcessHandle.class,
        java.util.Calendar.class,
        java.util.Date.class,
        java.util.HashMap.class,
        java.util.HashSet.class,
        java.util.Hashtable.class,
        java.util.IdentityHashMap.class,
        java.util.Random.class,
        java.util.Scanner.class,
        java.util.ServiceLoader.class,
        java.util.SplittableRandom.class,
        java.util.TimeZone.class,
        java.util.Timer.class,
        java.util.TimerTask.class,
        java.util.UUID.class,
        java.util.WeakHashMap.class
    };

    @Test
    void the_lock_table_depends_only_on_allowed_packages() {
        // An allow-list, so that each new JDK package is refused until somebody has checked it.
        DescribedPredicate<JavaClass> allowed = resideInAnyPackage(
                        "io.holdfast.core..",
                        "java.lang",
                        "java.lang.annotation",
                        "java.lang.invoke",
                        "java.lang.runtime",
                        "java.util",
                        "java.util.function",
                        "java.util.stream",
                        "org.jspecify..")
                .or(arraysOfPrimitives())
                .or(belongToAnyOf(StandardCharsets.class))
                .and(DescribedPredicate.not(belongToAnyOf(REFUSED)));
        classes()
                .that()
                .resideInAPackage("io.holdfast.core..")
                .should()
                .onlyDependOnClassesThat(allowed)
                .allowEmptyShould(true)
                .check(new ClassFileImporter()
                        .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
                        .importPackages("io.holdfast.core"));
    }

    private static DescribedPredicate<JavaClass> arraysOfPrimitives() {
        return DescribedPredicate.describe(
                "arrays of primitives",
                type -> type.isArray() && type.getBaseComponentType().isPrimitive());
    }
}
