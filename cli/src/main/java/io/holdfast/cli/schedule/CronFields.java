package io.holdfast.cli.schedule;

import com.cronutils.model.Cron;
import com.cronutils.model.definition.CronDefinitionBuilder;
import com.cronutils.model.field.CronFieldName;
import com.cronutils.model.field.expression.Always;
import com.cronutils.model.field.expression.And;
import com.cronutils.model.field.expression.Between;
import com.cronutils.model.field.expression.Every;
import com.cronutils.model.field.expression.FieldExpression;
import com.cronutils.model.field.expression.On;
import com.cronutils.parser.CronParser;
import java.time.LocalDate;
import java.time.LocalTime;
import java.util.BitSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The days and times of day that a cron expression matches, as in Vixie cron.
 *
 * <p>The library cron-utils reads the expression. Its search for the next time is not used, because the rules of Vixie
 * cron depend on whether a field begins with a star, which the library does not consider.
 */
final class CronFields {
    private static final Map<String, String> SHORT_FORMS = Map.of(
            "@yearly", "0 0 1 1 *",
            "@annually", "0 0 1 1 *",
            "@monthly", "0 0 1 * *",
            "@weekly", "0 0 * * 0",
            "@daily", "0 0 * * *",
            "@midnight", "0 0 * * *",
            "@hourly", "0 * * * *");

    private static final int SUNDAY = 7;

    private final List<String> words;
    private final BitSet minutes;
    private final BitSet hours;
    private final BitSet days;
    private final BitSet months;
    private final BitSet weekdays;

    /** Reads an expression, or throws an {@link IllegalArgumentException} with a message for people. */
    CronFields(String expression) {
        String text = expression.strip().toLowerCase(Locale.ROOT);
        words = List.of(SHORT_FORMS.getOrDefault(text, text).split("\\s+"));
        if (words.size() != 5) {
            throw new IllegalArgumentException(
                    "it must have the five fields of a crontab, or be one of @hourly, @daily,"
                            + " @weekly, @monthly and @yearly");
        }
        if (text.contains("|")) { // the library would read several expressions
            throw new IllegalArgumentException("cron does not know |");
        }
        Cron cron = parser().parse(String.join(
                " ",
                withoutLongStep(words.get(0), 0, 59),
                withoutLongStep(words.get(1), 0, 23),
                withoutLongStep(words.get(2), 1, 31),
                withoutLongStep(words.get(3), 1, 12),
                withoutLongStep(words.get(4), 0, SUNDAY)));
        minutes = values(cron, CronFieldName.MINUTE, 0, 59);
        hours = values(cron, CronFieldName.HOUR, 0, 23);
        days = values(cron, CronFieldName.DAY_OF_MONTH, 1, 31);
        months = values(cron, CronFieldName.MONTH, 1, 12);
        weekdays = values(cron, CronFieldName.DAY_OF_WEEK, 0, SUNDAY);
        weekdays.set(SUNDAY, weekdays.get(0) || weekdays.get(SUNDAY));
    }

    /**
     * Replaces a step that exceeds the highest value of its field with the first value of that field. For example,
     * "every 24 hours" becomes hour 0. Cron reads such a step in this way, but the library refuses it.
     */
    private static String withoutLongStep(String field, int least, int most) {
        return field.matches("\\*/\\d{1,9}") && Integer.parseInt(field.substring(2)) > most
                ? Integer.toString(least)
                : field;
    }

    /**
     * Creates a parser for the five fields of a crontab. The library's own definition for Unix is not used, because it
     * turns weekday 7 into 0, and therefore refuses the range 5-7.
     */
    private static CronParser parser() {
        return new CronParser(CronDefinitionBuilder.defineCron()
                .withMinutes()
                .withValidRange(0, 59)
                .and()
                .withHours()
                .withValidRange(0, 23)
                .and()
                .withDayOfMonth()
                .withValidRange(1, 31)
                .and()
                .withMonth()
                .withValidRange(1, 12)
                .and()
                .withDayOfWeek()
                .withValidRange(0, SUNDAY)
                .withMondayDoWValue(1)
                .and()
                .instance());
    }

    private static BitSet values(Cron cron, CronFieldName field, int least, int most) {
        BitSet all = new BitSet();
        values(cron.retrieve(field).getExpression(), least, most, 1).forEach(all::set);
        return all;
    }

    private static IntStream values(FieldExpression field, int least, int most, int step) {
        return switch (field) {
            case And list -> list.getExpressions().stream().flatMapToInt(it -> values(it, least, most, step));
            case Every every
            when every.getExpression() instanceof On from ->
                range(from.getTime().getValue(), most, every.getPeriod().getValue());
            case Every every ->
                values(every.getExpression(), least, most, every.getPeriod().getValue());
            case Always _ -> range(least, most, step);
            case On one -> IntStream.of(one.getTime().getValue());
            case Between between
            when between.getFrom().getValue() instanceof Integer from
                    && between.getTo().getValue() instanceof Integer to ->
                // The library reads "sun" as 7, also at the beginning of a range.
                range(
                        most == SUNDAY && from == SUNDAY && to < SUNDAY ? 0 : from,
                        most == SUNDAY && to == 0 && from > 0 ? SUNDAY : to,
                        step);
            default -> throw new IllegalArgumentException("cron does not know " + field.asString());
        };
    }

    private static IntStream range(int from, int to, int step) {
        if (from > to || step < 1) {
            throw new IllegalArgumentException(
                    step < 1 ? "a step must be at least 1" : "the range " + from + "-" + to + " ends before it begins");
        }
        return IntStream.iterate(from, it -> it <= to, it -> it + step);
    }

    /** {@return the five fields, with single spaces} */
    String text() {
        return String.join(" ", words);
    }

    /**
     * Returns whether the expression matches a date. If the day of the month or the day of the week begins with a star,
     * both fields must match. Otherwise one of them is enough: {@code 0 0 13 * 5} matches each 13th and each Friday.
     */
    boolean matches(LocalDate date) {
        boolean isDay = days.get(date.getDayOfMonth());
        boolean isWeekday = weekdays.get(date.getDayOfWeek().getValue());
        boolean needsBoth = hasStar(2) || hasStar(4);
        return months.get(date.getMonthValue()) && (needsBoth ? isDay && isWeekday : isDay || isWeekday);
    }

    Stream<LocalTime> timesOfDay() {
        return hours.stream().boxed().flatMap(hour -> minutes.stream().mapToObj(minute -> LocalTime.of(hour, minute)));
    }

    /** {@return whether neither the minute nor the hour begins with a star} */
    boolean hasFixedTimes() {
        return !hasStar(0) && !hasStar(1);
    }

    private boolean hasStar(int field) {
        return words.get(field).startsWith("*");
    }
}
