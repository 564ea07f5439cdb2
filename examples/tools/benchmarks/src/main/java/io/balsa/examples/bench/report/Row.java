package io.balsa.examples.bench.report;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.reflect.TypeToken;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalDouble;

/** One result: the measured case and its figures by name. Not thread-safe. */
public final class Row {
  private static final Gson GSON = new GsonBuilder().disableHtmlEscaping().create();

  private final Map<String, Object> fields = new LinkedHashMap<>();

  /** Reads one line of JSON. */
  public static Row parse(String json) {
    Row row = new Row();
    row.fields.putAll(GSON.fromJson(json, new TypeToken<Map<String, Object>>() {}));
    return row;
  }

  /** Returns a row with the median of each figure, the sum of the errors, and the texts of the last round. */
  public static Row medians(List<Row> rounds) {
    Row row = new Row();
    rounds.forEach(row::with);
    for (String name : List.copyOf(row.fields.keySet())) {
      double[] sorted =
          rounds.stream().flatMapToDouble(round -> round.figure(name).stream()).sorted().toArray();
      if (name.equals("errors")) {
        row.with(name, (long) Arrays.stream(sorted).sum());
      } else if (sorted.length > 0 && sorted[0] != sorted[sorted.length - 1]) {
        row.with(name, (sorted[(sorted.length - 1) / 2] + sorted[sorted.length / 2]) / 2);
      }
    }
    return row;
  }

  public Row with(String name, String value) {
    fields.put(name, value);
    return this;
  }

  /** Adds a figure. Skips infinite values and NaN. */
  public Row with(String name, double value) {
    if (Double.isFinite(value)) {
      fields.put(name, value);
    }
    return this;
  }

  public Row with(String name, long value) {
    fields.put(name, value);
    return this;
  }

  public Row with(Row more) {
    fields.putAll(more.fields);
    return this;
  }

  /** Returns the figure, or empty if it wasn't measured. */
  public OptionalDouble figure(String name) {
    return fields.get(name) instanceof Number number
        ? OptionalDouble.of(number.doubleValue())
        : OptionalDouble.empty();
  }

  /** Returns the field as text, or an empty text if it is missing. */
  public String text(String name) {
    return fields.getOrDefault(name, "").toString();
  }

  /** Returns the figure divided by that of the other row; NaN if either is missing. */
  public double ratio(Row other, String name) {
    return figure(name).orElse(Double.NaN) / other.figure(name).orElse(Double.NaN);
  }

  public String toJson() {
    return GSON.toJson(fields);
  }
}
