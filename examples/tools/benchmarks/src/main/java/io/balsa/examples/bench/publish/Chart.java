package io.balsa.examples.bench.publish;

import java.util.List;

/** Draws ratios as bars in SVG. The scale is logarithmic, so a loss is as long as a gain by the same factor. */
final class Chart {
  private static final int AXIS_X = 560;
  private static final int BAR_WIDTH_MAX = 130;
  private static final int ROW_HEIGHT = 26;
  private static final int DETAIL_HEIGHT = 18;

  /**
   * One comparison.
   *
   * @param detail a second line below the label; empty for none
   * @param text the text at the end of the bar
   */
  record Bar(String label, String detail, double ratio, boolean isLoss, String text) {
    private double length() {
      return Math.abs(StrictMath.log(ratio));
    }
  }

  private static final String FRAME =
      """
      <svg xmlns="http://www.w3.org/2000/svg" width="780" height="%1$s" viewBox="0 0 780 %1$s" font-family="sans-serif" font-size="13">
      <rect width="780" height="%1$s" fill="white"/>
      <text x="8" y="18" fill="#666">%4$s, logarithmic scale</text>
      <text x="%2$s" y="18" dx="-10" text-anchor="end" fill="#b4500a">Balsa is worse</text>
      <text x="%2$s" y="18" dx="10" fill="#1f6fb2">Balsa is better</text>
      %3$s<path d="M%2$s 4V%1$s" stroke="#444"/>
      </svg>
      """;

  private static final String BAR =
      """
      <g transform="translate(0 %s)"><path d="M0 0H780" stroke="#e4e4e4"/><text x="8" y="18">%s</text>%s
      <path d="M%s 13H%s" stroke="%s" stroke-width="16"/><text x="%s" y="18" text-anchor="%s">%s</text></g>
      """;

  private static final String DETAIL = "<text x=\"8\" y=\"35\" fill=\"#666\">%s</text>";

  private Chart() {}

  static String of(String title, List<Bar> bars) {
    double longest = bars.stream().mapToDouble(Bar::length).reduce(1, Math::max);
    StringBuilder rows = new StringBuilder();
    int y = ROW_HEIGHT;
    for (Bar bar : bars) {
      int direction = bar.isLoss ? -1 : 1;
      long end = AXIS_X + direction * Math.round(BAR_WIDTH_MAX * bar.length() / longest);
      rows.append(
          BAR.formatted(
              y,
              bar.label,
              bar.detail.isEmpty() ? "" : DETAIL.formatted(bar.detail),
              AXIS_X,
              end,
              bar.isLoss ? "#b4500a" : "#1f6fb2",
              end + direction * 6L,
              bar.isLoss ? "end" : "start",
              bar.text));
      y += ROW_HEIGHT + (bar.detail.isEmpty() ? 0 : DETAIL_HEIGHT);
    }
    return FRAME.formatted(y, AXIS_X, rows, title);
  }
}
