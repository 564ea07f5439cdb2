package io.balsa.examples.soak;

import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Writes series as CSV, and draws them in SVG with one plot for each quantity. */
final class Plots {
  private static final int WIDTH = 700;
  private static final int HEIGHT = 100;
  private static final int ROW_HEIGHT = 150;
  private static final double HEADROOM = 1.2;
  private static final List<String> COLORS = List.of("#1f6fb2", "#b4500a");

  private static final String FRAME =
      """
      <svg xmlns="http://www.w3.org/2000/svg" width="780" height="%1$d" font-family="sans-serif" font-size="13">
      <rect width="780" height="%1$d" fill="white"/>
      %2$s</svg>
      """;
  private static final String PLOT =
      """
      <g transform="translate(60 %d)"><text y="-8" font-weight="bold">%s</text>
      <rect width="233" height="100" fill="#f0f0f0"/><path d="M0 0V100H700" fill="none" stroke="#444"/>
      <g fill="#666" text-anchor="end"><text x="-6" y="10">%.0f</text><text x="-6" y="100">0</text>
      <text x="233" y="115">warm-up</text><text x="700" y="115">%d min</text></g>
      %s</g>
      """;
  private static final String LINE =
      """
      <polyline points="%s" fill="none" stroke="%s"/><text x="%d" y="-8" fill="%2$s">%s</text>
      """;

  private Plots() {}

  /** Returns one row for each sample, and one column for each series. */
  static String csv(List<Series> all, double secondsPerSample) {
    StringBuilder text = new StringBuilder("seconds");
    all.forEach(series -> text.append(',').append(series.name()));
    for (int row = 0; row < all.get(0).samples().size(); row++) {
      text.append(format("\n%.0f", (row + 1) * secondsPerSample));
      for (Series series : all) {
        text.append(format(",%.2f", series.samples().get(row)));
      }
    }
    return text + "\n";
  }

  static String svg(List<Series> all, int minutes, int samples) {
    StringBuilder plots = new StringBuilder();
    int y = 0;
    for (Quantity quantity : Quantity.values()) {
      List<Series> shown = all.stream().filter(series -> series.quantity() == quantity).toList();
      double top =
          Math.ceil(
              HEADROOM
                  * shown.stream()
                      .flatMap(series -> series.samples().stream())
                      .reduce(1.0, Math::max));
      StringBuilder lines = new StringBuilder();
      for (int i = 0; i < shown.size(); i++) {
        String points = points(shown.get(i).samples(), (double) WIDTH / samples, HEIGHT / top);
        lines.append(
            format(LINE, points, COLORS.get(i), WIDTH - 120 + 60 * i, shown.get(i).source()));
      }
      plots.append(format(PLOT, y + 26, quantity.label, top, minutes, lines));
      y += ROW_HEIGHT;
    }
    return format(FRAME, y, plots);
  }

  private static String points(List<Double> samples, double scaleX, double scaleY) {
    return IntStream.range(0, samples.size())
        .mapToObj(i -> format("%.0f,%.1f", (i + 1) * scaleX, HEIGHT - samples.get(i) * scaleY))
        .collect(Collectors.joining(" "));
  }

  private static String format(String format, Object... arguments) {
    return String.format(Locale.ROOT, format, arguments);
  }
}
