package io.holdfast.cli.output;

import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Prints times in the local time zone with its offset, and reads times as people type them. */
public final class LocalTimes {
    private static final DateTimeFormatter FORMAT =
            DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss.SSSxxx", Locale.ROOT);

    private static final Pattern TYPED = Pattern.compile(
            "(?:(\\d{4}-\\d{2}-\\d{2})[Tt ]\\s*)?(\\d{1,2}:\\d{2}(?::\\d{2}(?:\\.\\d{1,9})?)?)\\s*([Zz]|[+-]\\d{2}(?::?\\d{2})?)?");

    private LocalTimes() {}

    /** {@return the time as {@code 2026-12-19 02:10:00.000+01:00}, which {@link #parse} reads again} */
    public static String text(Instant time) {
        return FORMAT.format(time.atZone(ZoneId.systemDefault()));
    }

    /**
     * Reads {@code 02:10}, {@code 2026-12-19 02:10}, {@code 2026-12-19T02:10:00+01:00} and the like. Without an offset,
     * this is local time. Without a date, it is the last time that clocks showed this time of day.
     *
     * @param text the text that the user typed
     * @param now the present time, in the local time zone
     * @return the time; empty if the text has another format
     * @throws DateTimeException if this time does not exist, or exists twice; the message is for people
     */
    public static Optional<Instant> parse(String text, ZonedDateTime now) {
        Matcher typed = TYPED.matcher(text.strip());
        if (!typed.matches()) {
            return Optional.empty();
        }
        LocalTime time = LocalTime.parse((typed.group(2).indexOf(':') == 1 ? "0" : "") + typed.group(2));
        Optional<ZoneOffset> offset =
                Optional.ofNullable(typed.group(3)).map(it -> ZoneOffset.of(it.toUpperCase(Locale.ROOT)));
        if (typed.group(1) != null) {
            return Optional.of(instant(LocalDate.parse(typed.group(1)).atTime(time), offset, now.getZone()));
        }
        LocalDate today = now.withZoneSameInstant(offset.map(ZoneId.class::cast).orElse(now.getZone()))
                .toLocalDate();
        Instant latest = instant(today.atTime(time), offset, now.getZone());
        return Optional.of(
                latest.isAfter(now.toInstant())
                        ? instant(today.minusDays(1).atTime(time), offset, now.getZone())
                        : latest);
    }

    /** Like {@link #parse} for a text that begins with a date. A date alone is the start of that day. */
    public static Optional<Instant> parseWithDate(String text, ZonedDateTime now) {
        return text.matches("\\d{4}-\\d{2}-\\d{2}")
                ? Optional.of(LocalDate.parse(text).atStartOfDay(now.getZone()).toInstant())
                : parse(text, now);
    }

    private static Instant instant(LocalDateTime local, Optional<ZoneOffset> offset, ZoneId zone) {
        if (offset.isPresent()) {
            return local.toInstant(offset.get());
        }
        List<ZoneOffset> offsets = zone.getRules().getValidOffsets(local);
        if (offsets.size() == 1) {
            return local.toInstant(offsets.get(0));
        }
        String shown = local.toLocalDate() + " " + local.toLocalTime();
        throw new DateTimeException(
                offsets.isEmpty()
                        ? "the clocks in " + zone + " were set forward past " + shown
                        : "the clocks in " + zone + " showed " + shown + " twice; add the offset: \"" + shown
                                + offsets.get(0) + "\" or \"" + shown + offsets.get(1) + "\"");
    }
}
