package io.balsa.examples.bench.publish;

import io.balsa.examples.bench.publish.Pair.Figure;
import java.util.List;

/** Draws ratios as bars in SVG. The scale is logarithmic, so a loss is as long as a gain by the same factor. */
final class Chart {
  private static final int AXIS_X = 530;
  private static final int BAR_WIDTH_MAX = 180;
  private static final int ROW_HEIGHT = 26;

  private static final String FRAME =
      """
      <svg xmlns="http://www.w3.org/2000/svg" width="780" height="%1$s" font-family="sans-serif" font-size="13">
      <rect width="780" height="%1$s" fill="white"/>
      <text x="8" y="18" fill="#666">Balsa divided by etcd, logarithmic scale</text>
      <text x="%2$s" y="18" dx="-10" text-anchor="end" fill="#b4500a">worse than etcd</text>
      <text x="%2$s" y="18" dx="10" fill="#1f6fb2">better than etcd</text>
      %3$s<path d="M%2$s 4V%1$s" stroke="#444"/>
      </svg>
      """;

  private static final String BAR =
      """
      <g transform="translate(0 %s)"><path d="M0 0H780" stroke="#e4e4e4"/><text x="8" y="18">%s</text>
      <path d="M%s 13H%s" stroke="%s" stroke-width="16"/><text x="%s" y="18" text-anchor="%s">%s</text></g>
      """;

  private Chart() {}

  static String of(Figure figure, List<Pair> pairs) {
    double longest = pairs.stream().mapToDouble(pair -> length(pair, figure)).reduce(1, Math::max);
    StringBuilder bars = new StringBuilder();
    int y = ROW_HEIGHT;
    for (Pair pair : pairs) {
      int direction = pair.isLoss(figure) ? -1 : 1;
      long end = AXIS_X + direction * Math.round(BAR_WIDTH_MAX * length(pair, figure) / longest);
      String color = pair.isLoss(figure) ? "#b4500a" : "#1f6fb2";
      bars.append(
          BAR.formatted(
              y,
              pair.label(),
              AXIS_X,
              end,
              color,
              end + direction * 6L,
              direction < 0 ? "end" : "start",
              pair.ratioText(figure)));
      y += ROW_HEIGHT;
    }
    return FRAME.formatted(y, AXIS_X, bars);
  }

  private static double length(Pair pair, Figure figure) {
    return Math.abs(StrictMath.log(pair.ratio(figure)));
  }
}
