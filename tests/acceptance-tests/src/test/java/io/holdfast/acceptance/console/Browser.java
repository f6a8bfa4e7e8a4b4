package io.holdfast.acceptance.console;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.holdfast.cli.process.Executables;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.openqa.selenium.chrome.ChromeDriver;
import org.openqa.selenium.chrome.ChromeDriverService;
import org.openqa.selenium.chrome.ChromeOptions;

/** Starts the installed Chromium without a window. */
final class Browser {
    private Browser() {}

    /** {@return the browser, which the caller quits} Skips the test if there is none. */
    static ChromeDriver start(Path profile) {
        return start(profile, Map.of());
    }

    /**
     * Starts a browser with certificates of its own, which it reads from {@code .pki/nssdb} in the folder of its
     * profile.
     *
     * @param preferences as in the file {@code Preferences} of a profile
     */
    static ChromeDriver start(Path profile, Map<String, ?> preferences) {
        Optional<Path> chromium = Stream.of("chromium", "chromium-browser", "google-chrome")
                .flatMap(name -> Executables.find(name).stream())
                .findFirst();
        Optional<Path> driver = Executables.find("chromedriver");
        assumeTrue(chromium.isPresent() && driver.isPresent(), "Chromium or chromedriver is not installed");

        ChromeOptions options = new ChromeOptions();
        options.setBinary(chromium.get().toFile());
        options.addArguments(
                "--headless=new",
                "--disable-gpu",
                "--disable-quic",
                "--no-first-run",
                "--disable-background-networking",
                "--disable-component-update",
                "--disable-sync",
                "--user-data-dir=" + profile);
        options.setExperimentalOption("prefs", preferences);
        if (System.getProperty("user.name").equals("root")) {
            options.addArguments("--no-sandbox"); // Chromium does not start as root without it
        }
        ChromeDriverService service = new ChromeDriverService.Builder()
                .usingDriverExecutable(driver.get().toFile())
                .usingAnyFreePort()
                .withEnvironment(Map.of("HOME", profile.toString()))
                .build();
        return new ChromeDriver(service, options);
    }
}
