package io.balsa.kv.ctl.output;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * A table with borders, whose columns are as wide as their longest cell.
 *
 * @param header the names of the columns
 */
public record TextTable(List<String> header, List<List<String>> rows) {
  public TextTable {
    rows = Output.escaped(rows);
  }

  /** Returns the rows without borders, as in the format "simple". */
  public String simple() {
    return rows.stream().map(row -> String.join(", ", row) + "\n").collect(Collectors.joining());
  }

  @Override
  public String toString() {
    List<String> titles =
        header.stream().map(name -> name.toUpperCase(Locale.ROOT).replace('_', ' ')).toList();
    List<List<String>> lines = new ArrayList<>(rows);
    lines.add(titles);
    int[] widths =
        IntStream.range(0, titles.size())
            .map(i -> lines.stream().mapToInt(line -> width(line.get(i))).max().orElse(0))
            .toArray();
    StringBuilder text = new StringBuilder();
    border(text, "┌┬┐", widths);
    text.append('│');
    for (int i = 0; i < widths.length; i++) {
      int free = widths[i] - width(titles.get(i));
      cell(text, free / 2, titles.get(i), free - free / 2);
    }
    text.append('\n');
    border(text, "├┼┤", widths);
    for (List<String> row : rows) {
      text.append('│');
      for (int i = 0; i < widths.length; i++) {
        cell(text, widths[i] - width(row.get(i)), row.get(i), 0);
      }
      text.append('\n');
    }
    border(text, "└┴┘", widths);
    return text.toString();
  }

  private static int width(String cell) {
    return cell.codePointCount(0, cell.length());
  }

  private static void cell(StringBuilder text, int left, String cell, int right) {
    text.append(" ".repeat(left + 1)).append(cell).append(" ".repeat(right + 1)).append('│');
  }

  private static void border(StringBuilder text, String corners, int[] widths) {
    text.append(corners.charAt(0))
        .append(
            IntStream.of(widths)
                .mapToObj(width -> "─".repeat(width + 2))
                .collect(Collectors.joining(corners.substring(1, 2))))
        .append(corners.charAt(2))
        .append('\n');
  }
}
