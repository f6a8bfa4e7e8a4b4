package io.holdfast.bench.report;

import io.holdfast.bench.load.BenchWorkload;
import io.holdfast.bench.report.RoundSummary.Spread;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;

/** Writes summaries as Markdown tables, one for each workload. */
public final class Tables {
    private Tables() {}

    /** {@return the tables; the first figure of each row is shown with its lowest and highest value} */
    public static String of(List<RoundSummary> summaries) {
        return summaries.stream()
                .map(RoundSummary::workload)
                .distinct()
                .sorted()
                .map(workload -> table(
                        workload,
                        summaries.stream()
                                .filter(it -> it.workload().equals(workload))
                                .toList()))
                .collect(Collectors.joining("\n\n"));
    }

    private static String table(String workload, List<RoundSummary> summaries) {
        Set<String> figures = new LinkedHashSet<>();
        summaries.forEach(summary -> figures.addAll(summary.figures().keySet()));
        List<List<String>> rows = new ArrayList<>();
        rows.add(new ArrayList<>(List.of("system", "clients")));
        rows.get(0).addAll(figures);
        for (RoundSummary summary : summaries) {
            List<String> row = new ArrayList<>(List.of(summary.system(), Integer.toString(summary.clients())));
            for (String figure : figures) {
                Spread spread = summary.figures().get(figure);
                row.add(spread == null ? "–" : row.size() == 2 ? withSpread(spread) : number(spread.median()));
            }
            rows.add(row);
        }
        BenchWorkload known = BenchWorkload.of(workload);
        return known + " (" + workload + "): " + known.title() + "\n\n" + aligned(rows);
    }

    private static String withSpread(Spread spread) {
        return spread.least() == spread.most()
                ? number(spread.median())
                : number(spread.median()) + " (" + number(spread.least()) + " – " + number(spread.most()) + ")";
    }

    /** {@return the number with three digits, or more if it is large} */
    public static String number(double value) {
        return value >= 100 || value == Math.rint(value)
                ? String.format(Locale.ROOT, "%,.0f", value)
                : String.format(Locale.ROOT, value < 10 ? "%.2f" : "%.1f", value);
    }

    /** {@return a table in Markdown, whose first row has the heads} */
    public static String aligned(List<List<String>> rows) {
        int[] widths = new int[rows.get(0).size()];
        for (List<String> row : rows) {
            for (int i = 0; i < widths.length; i++) {
                widths[i] = Math.max(widths[i], row.get(i).length());
            }
        }
        StringBuilder text = new StringBuilder();
        for (int line = 0; line < rows.size(); line++) {
            append(text, rows.get(line), widths, ' ');
            if (line == 0) {
                append(text, rows.get(0).stream().map(head -> "").toList(), widths, '-');
            }
        }
        return text.toString().stripTrailing();
    }

    private static void append(StringBuilder text, List<String> row, int[] widths, char fill) {
        for (int i = 0; i < widths.length; i++) {
            text.append("| ").append(row.get(i));
            text.append(String.valueOf(fill).repeat(widths[i] - row.get(i).length()))
                    .append(' ');
        }
        text.append("|\n");
    }
}
