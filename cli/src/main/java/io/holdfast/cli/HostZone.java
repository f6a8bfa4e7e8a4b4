package io.holdfast.cli;

import java.time.Instant;
import java.time.ZoneId;
import java.util.Optional;

/** Makes Java read the variable TZ as {@code date} and cron do. */
final class HostZone {
    private static final String PROPERTY = "user.timezone";

    private HostZone() {}

    /** Must run before the first use of the default time zone. */
    static void use() {
        String variable = System.getenv("TZ");
        if (variable != null && System.getProperty(PROPERTY) == null) {
            corrected(variable).ifPresent(zone -> System.setProperty(PROPERTY, zone));
        }
    }

    /** {@return the name that Java has for a value of TZ, if Java would misread that value or warn of it} */
    static Optional<String> corrected(String variable) {
        String zone = variable.startsWith(":") ? variable.substring(1) : variable;
        if (zone.matches("GMT[+-]\\d\\d?(:\\d\\d){0,2}")) {
            // POSIX counts hours to the west, and Java to the east.
            return Optional.of((zone.charAt(3) == '+' ? "GMT-" : "GMT+") + zone.substring(4));
        }
        return zone.matches("EST|MST|HST")
                ? Optional.of(
                        "GMT" + ZoneId.of(zone, ZoneId.SHORT_IDS).getRules().getOffset(Instant.EPOCH))
                : Optional.empty();
    }
}
