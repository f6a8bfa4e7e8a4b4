package io.holdfast.cli.data;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.cli.output.CommandFailure;
import io.holdfast.cli.output.ExitCode;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import org.jspecify.annotations.Nullable;

/**
 * The address of a PostgreSQL database. It is read from a JDBC URL or from a URL as psql uses it.
 *
 * @param jdbc the URL for the driver, without a password, because the driver repeats it in its errors and its log
 * @param properties user and password, if given
 */
public record PostgresUrl(String jdbc, Properties properties) {
    private static final String PREFIX = "jdbc:postgresql:";

    /**
     * Reads a URL.
     *
     * @param option the URL; if null, the variable HOLDFAST_POSTGRES_URL
     */
    public static PostgresUrl of(@Nullable String option) {
        String text = Optional.ofNullable(option)
                .or(() -> Optional.ofNullable(System.getenv("HOLDFAST_POSTGRES_URL")))
                .orElseThrow(() -> CommandFailure.usage(
                        "--url",
                        "the database is missing: use --url postgresql://USER@HOST/DB or set HOLDFAST_POSTGRES_URL"));
        Properties properties = new Properties();
        Optional.ofNullable(System.getenv("PGPASSWORD")).ifPresent(it -> properties.setProperty("password", it));
        if (text.startsWith(PREFIX)) {
            return withoutPasswords(text, properties);
        }
        try {
            URI uri = new URI(text);
            if (uri.getHost() == null || !String.valueOf(uri.getScheme()).matches("postgres(ql)?")) {
                throw unusable();
            }
            readUser(uri.getUserInfo(), properties);
            String port = uri.getPort() < 0 ? "" : ":" + uri.getPort();
            String query = uri.getRawQuery() == null ? "" : "?" + uri.getRawQuery();
            return withoutPasswords(
                    PREFIX + "//" + uri.getHost() + port
                            + Optional.ofNullable(uri.getRawPath()).orElse("/") + query,
                    properties);
        } catch (URISyntaxException e) {
            throw unusable();
        }
    }

    /** Moves the passwords from the query of a JDBC URL to the properties. */
    private static PostgresUrl withoutPasswords(String jdbc, Properties properties) {
        String[] parts = jdbc.split("\\?", 2);
        List<String> kept = new ArrayList<>();
        for (String parameter : parts.length == 1 ? new String[0] : parts[1].split("&", -1)) {
            String[] pair = parameter.split("=", 2);
            if (pair.length == 2 && pair[0].matches("(ssl)?password")) {
                properties.setProperty(pair[0], decoded(pair[1]));
            } else {
                kept.add(parameter);
            }
        }
        String rest = parts[0] + (kept.isEmpty() ? "" : "?" + String.join("&", kept));
        // The driver knows no user before the host, and no password at another place.
        if (rest.matches("(?is)[^=]*@.*|.*password=.*")) {
            throw unusable();
        }
        return new PostgresUrl(rest, properties);
    }

    private static String decoded(String text) {
        try {
            return URLDecoder.decode(text, UTF_8);
        } catch (IllegalArgumentException e) {
            throw unusable();
        }
    }

    private static void readUser(@Nullable String userInfo, Properties properties) {
        if (userInfo == null) {
            return;
        }
        int colon = userInfo.indexOf(':');
        properties.setProperty("user", colon < 0 ? userInfo : userInfo.substring(0, colon));
        if (colon >= 0) {
            properties.setProperty("password", userInfo.substring(colon + 1));
        }
    }

    private static CommandFailure unusable() {
        return CommandFailure.usage(
                "--url",
                "the URL of the database is not valid, and is not shown because it can contain a password; it must be"
                        + " postgresql://USER@HOST:PORT/DB or " + PREFIX + "//HOST:PORT/DB?user=USER, with special"
                        + " characters written as %XX");
    }

    /** {@return the URL for the driver, with user and password if given} */
    public String withProperties() {
        StringBuilder url = new StringBuilder(jdbc);
        for (String name : properties.stringPropertyNames()) {
            url.append(url.indexOf("?") < 0 ? '?' : '&')
                    .append(name)
                    .append('=')
                    .append(URLEncoder.encode(properties.getProperty(name), UTF_8));
        }
        return url.toString();
    }

    /** Connects to the database. */
    public Connection connect() {
        try {
            return DriverManager.getConnection(jdbc, properties);
        } catch (SQLException e) {
            boolean hasUser = properties.containsKey("user") || jdbc.matches(".*[?&]user=.+");
            throw failure(
                    "cannot connect to the database " + jdbc.replaceAll("\\?.*", "")
                            + (hasUser
                                    ? ""
                                    : " as " + System.getProperty("user.name") + " (the URL names no user; add one:"
                                            + " postgresql://USER@HOST/DB or"
                                            + " jdbc:postgresql://HOST/DB?user=USER)"),
                    e);
        }
    }

    /** {@return a failure with the first line of the message of the database} */
    public static CommandFailure failure(String what, SQLException e) {
        // Class 08 means that the connection failed. In all other cases the database has answered.
        boolean isUnavailable = String.valueOf(e.getSQLState()).startsWith("08");
        String why = String.valueOf(e.getMessage()).lines().findFirst().orElse("no reason was given");
        return new CommandFailure(
                isUnavailable ? ExitCode.UNAVAILABLE : ExitCode.NO,
                isUnavailable ? "UNAVAILABLE" : "REFUSED",
                "",
                what + ": " + why);
    }
}
