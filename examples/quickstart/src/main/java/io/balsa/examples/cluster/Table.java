package io.balsa.examples.cluster;

import io.balsa.kv.ctl.output.Output;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Collectors;

/** A table, printed in columns or as a JSON array of objects. Not thread-safe. */
final class Table {
  private final List<String> headings;
  private final List<List<Object>> rows = new ArrayList<>();

  /** @param headings lower-case names, also the names of the JSON fields */
  Table(List<String> headings) {
    this.headings = List.copyOf(headings);
  }

  /** Adds a row with one text, number, boolean or {@link Optional} for each heading. */
  void add(List<Object> row) {
    if (row.size() != headings.size()) {
      throw new IllegalArgumentException("a row of " + row.size() + " for " + headings);
    }
    rows.add(List.copyOf(row));
  }

  void print(PrintWriter out, boolean json) {
    if (json) {
      printJson(out);
    } else {
      printColumns(out);
    }
    out.flush();
  }

  private void printColumns(PrintWriter out) {
    List<List<String>> lines = new ArrayList<>();
    lines.add(headings.stream().map(heading -> heading.toUpperCase(Locale.ROOT)).toList());
    rows.forEach(row -> lines.add(row.stream().map(Table::cell).toList()));
    Output.columns(out, lines);
  }

  private static String cell(Object value) {
    if (value instanceof Boolean flag) {
      return flag ? "yes" : "no";
    }
    if (value instanceof Optional<?> optional) {
      return optional.map(Object::toString).orElse("-");
    }
    return value.toString();
  }

  private void printJson(PrintWriter out) {
    out.println(
        rows.stream().map(this::jsonObject).collect(Collectors.joining(",\n  ", "[\n  ", "\n]")));
  }

  private String jsonObject(List<Object> row) {
    List<String> fields = new ArrayList<>();
    for (int column = 0; column < row.size(); column++) {
      fields.add(Output.json(headings.get(column)) + ": " + jsonValue(row.get(column)));
    }
    return "{" + String.join(", ", fields) + "}";
  }

  private static String jsonValue(Object value) {
    if (value instanceof Optional<?> optional) {
      return optional.map(Table::jsonValue).orElse("null");
    }
    return Output.json(value);
  }
}
