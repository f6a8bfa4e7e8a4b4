package io.holdfast.bench.report;

import io.holdfast.bench.load.BenchWorkload;
import io.holdfast.bench.report.RoundSummary.Spread;
import java.awt.Color;
import java.io.IOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.parsers.ParserConfigurationException;
import org.apache.batik.svggen.SVGGraphics2D;
import org.apache.batik.svggen.SVGSyntax;
import org.knowm.xchart.XYChart;
import org.knowm.xchart.XYChartBuilder;
import org.knowm.xchart.XYSeries;
import org.knowm.xchart.style.Styler;
import org.knowm.xchart.style.markers.SeriesMarkers;
import org.w3c.dom.Document;

/**
 * Plots the figures of distinct-names over the number of clients, as SVG files. Bars show the range between the rounds.
 */
public final class Plots {
    private static final int WIDTH = 800;
    private static final int HEIGHT = 500;

    private Plots() {}

    /** {@return the files that were written; empty if there are no results of distinct-names} */
    public static List<Path> write(List<RoundSummary> summaries, Path folder) throws IOException {
        List<RoundSummary> pairs = summaries.stream()
                .filter(it -> it.workload().equals(BenchWorkload.DISTINCT_NAMES.id()))
                .toList();
        if (pairs.isEmpty()) {
            return List.of();
        }
        return List.of(
                write(
                        pairs,
                        "pairsPerSecond",
                        "Locks acquired and released per second",
                        folder.resolve("w1-pairs.svg")),
                write(pairs, "p50Ms", "Median time to acquire a lock, ms", folder.resolve("w1-p50.svg")),
                write(
                        pairs,
                        "p99Ms",
                        "99th percentile of the time to acquire a lock, ms",
                        folder.resolve("w1-p99.svg")));
    }

    private static Path write(List<RoundSummary> summaries, String figure, String title, Path file) throws IOException {
        XYChart chart = new XYChartBuilder()
                .width(WIDTH)
                .height(HEIGHT)
                .title(title)
                .xAxisTitle("clients")
                .build();
        chart.getStyler().setXAxisLogarithmic(true).setYAxisLogarithmic(true);
        chart.getStyler().setLegendPosition(Styler.LegendPosition.OutsideE).setChartBackgroundColor(Color.WHITE);
        for (String system :
                summaries.stream().map(RoundSummary::system).distinct().toList()) {
            add(
                    chart,
                    system,
                    figure,
                    summaries.stream().filter(it -> it.system().equals(system)).toList());
        }
        SVGGraphics2D svg = new SVGGraphics2D(document());
        chart.paint(svg, WIDTH, HEIGHT);
        svg.setSVGCanvasSize(new java.awt.Dimension(WIDTH, HEIGHT));
        try (Writer out = Files.newBufferedWriter(file)) {
            svg.stream(out, true);
        }
        return file;
    }

    private static Document document() {
        try {
            return DocumentBuilderFactory.newInstance()
                    .newDocumentBuilder()
                    .getDOMImplementation()
                    .createDocument(SVGSyntax.SVG_NAMESPACE_URI, SVGSyntax.SVG_SVG_TAG, null);
        } catch (ParserConfigurationException e) {
            throw new IllegalStateException("this Java cannot write XML", e);
        }
    }

    private static void add(XYChart chart, String system, String figure, List<RoundSummary> summaries) {
        List<Integer> clients = new ArrayList<>();
        List<Double> medians = new ArrayList<>();
        List<Double> halves = new ArrayList<>();
        for (RoundSummary summary : summaries) {
            Spread spread = summary.figures().get(figure);
            if (spread != null && spread.median() > 0) { // a logarithmic axis has no 0
                clients.add(summary.clients());
                medians.add(spread.median());
                // The library draws bars with the same length to both sides, which must not reach 0.
                halves.add(Math.min((spread.most() - spread.least()) / 2, spread.median() * 0.9));
            }
        }
        if (!clients.isEmpty()) {
            XYSeries series = chart.addSeries(system, clients, medians, halves);
            series.setMarker(SeriesMarkers.CIRCLE);
        }
    }
}
