import static java.util.concurrent.TimeUnit.MINUTES;

import io.holdfast.core.Mutant;
import java.io.File;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeoutException;
import javax.tools.ToolProvider;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.EngineFilter;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.junit.platform.launcher.listeners.TestExecutionSummary.Failure;

/**
 * Compiles each mutant into a folder of its own and runs its tests. The script {@code mutants} starts it in the module.
 */
@SuppressWarnings("DefaultPackage") // runs from its source file
final class MutantRun {
    private static final int TIME_LIMIT_MINUTES = 5;

    /** Takes a folder for temporary files, the list of mutants, and their selection, which may be empty. */
    public static void main(String[] arguments) {
        try {
            System.exit(killsAll(Path.of(arguments[0]), Path.of(arguments[1]), arguments[2]) ? 0 : 1);
        } catch (Exception e) {
            System.err.println("mutants: " + (e.getMessage() == null ? e : e.getMessage()));
            System.exit(2);
        }
    }

    private static boolean killsAll(Path work, Path list, String selection) throws Exception {
        List<Mutant> all = Mutant.all(Path.of("."), list);
        List<Mutant> chosen = all.stream()
                .filter(mutant -> isSelected(mutant, all.indexOf(mutant) + 1, selection))
                .toList();
        if (chosen.isEmpty()) {
            throw new IllegalStateException("none of the " + all.size() + " mutants matches " + selection);
        }
        Set<String> tests = new LinkedHashSet<>();
        for (Mutant mutant : chosen) {
            tests.addAll(mutant.testClasses());
        }
        Optional<String> broken = failedTest(Files.createDirectory(work.resolve("none")), tests);
        if (broken.isPresent()) {
            throw new IllegalStateException(broken.get() + " fails without a mutant; repair it first");
        }
        int killed = 0;
        for (Mutant mutant : chosen) {
            int place = all.indexOf(mutant) + 1;
            Optional<String> killer =
                    failedTest(compile(mutant, work.resolve("mutant-" + place)), mutant.testClasses());
            System.out.println(place + killer.map(" killed by "::concat).orElse(" SURVIVED") + ": " + mutant.rule());
            killed += killer.isPresent() ? 1 : 0;
        }
        System.out.println(killed + " of " + chosen.size() + " killed");
        return killed == chosen.size();
    }

    private static boolean isSelected(Mutant mutant, int place, String selection) {
        if (!selection.matches("\\d{1,4}-\\d{1,4}")) {
            return mutant.rule().contains(selection);
        }
        String[] range = selection.split("-", -1);
        return Integer.parseInt(range[0]) <= place && place <= Integer.parseInt(range[1]);
    }

    private static Path compile(Mutant mutant, Path folder) throws Exception {
        Path source = Files.writeString(Files.createDirectory(folder).resolve(mutant.file()), mutant.source());
        String[] arguments = {"-nowarn", "-proc:none", "-parameters", "-d", folder.toString(), source.toString()};
        if (ToolProvider.getSystemJavaCompiler().run(null, null, null, arguments) != 0) {
            throw new IllegalStateException("the mutant \"" + mutant.rule() + "\" does not compile");
        }
        return folder;
    }

    /** Runs test classes with the classes of a folder in place of the real ones, until one class has a failed test. */
    private static Optional<String> failedTest(Path folder, Iterable<String> tests) throws Exception {
        try (MutantLoader loader = new MutantLoader(folder)) {
            for (String test : tests) {
                Class<?> type = loader.loadClass(test);
                FutureTask<Optional<String>> run = new FutureTask<>(() -> failedTest(type));
                Thread thread = Thread.ofPlatform().daemon().unstarted(run);
                thread.setContextClassLoader(loader);
                thread.start();
                try {
                    Optional<String> failed = run.get(TIME_LIMIT_MINUTES, MINUTES);
                    if (failed.isPresent()) {
                        return failed;
                    }
                } catch (TimeoutException e) {
                    throw new IllegalStateException(test + " did not end within " + TIME_LIMIT_MINUTES + " minutes");
                }
            }
        }
        return Optional.empty();
    }

    private static Optional<String> failedTest(Class<?> type) {
        SummaryGeneratingListener results = new SummaryGeneratingListener();
        LauncherFactory.create()
                .execute(
                        LauncherDiscoveryRequestBuilder.request()
                                .selectors(DiscoverySelectors.selectClass(type))
                                .filters(EngineFilter.includeEngines("junit-jupiter"))
                                .build(),
                        results);
        if (results.getSummary().getTestsStartedCount() == 0) {
            throw new IllegalStateException("no test of " + type.getSimpleName() + " has run");
        }
        return results.getSummary().getFailures().stream().findFirst().map(MutantRun::name);
    }

    private static String name(Failure failure) {
        // A class that cannot be loaded says nothing about the tests.
        if (!(failure.getException() instanceof LinkageError)
                && failure.getTestIdentifier().getSource().orElse(null) instanceof MethodSource method) {
            return method.getJavaClass().getSimpleName() + "." + method.getMethodName();
        }
        throw new IllegalStateException(
                failure.getTestIdentifier().getDisplayName() + " cannot run: " + failure.getException());
    }

    /** Loads the classes of Holdfast again, those of the mutant first. Libraries are shared by all mutants. */
    private static final class MutantLoader extends URLClassLoader {
        MutantLoader(Path mutant) throws Exception {
            super(new URL[] {url(mutant)});
            for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
                addURL(url(Path.of(entry)));
            }
        }

        private static URL url(Path folder) throws Exception {
            return folder.toUri().toURL();
        }

        @Override
        protected synchronized Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
            if (!name.startsWith("io.holdfast.")) {
                return super.loadClass(name, resolve);
            }
            Class<?> loaded = findLoadedClass(name);
            return loaded == null ? findClass(name) : loaded;
        }
    }
}
