package io.balsa.kv.ctl.output;

import com.google.gson.FieldNamingPolicy;
import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import io.balsa.kv.model.UserText;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import picocli.CommandLine.Option;

/** The output format of a command: a table or JSON. */
public final class Output {
  private static final Gson JSON =
      new GsonBuilder()
          .setFieldNamingPolicy(FieldNamingPolicy.IDENTITY)
          .serializeNulls()
          .disableHtmlEscaping()
          .create();
  private static final String GAP = "  ";
  private static final String[] UNITS = {"B", "kB", "MB", "GB", "TB", "PB", "EB"};

  enum Format {
    table,
    json
  }

  @Option(
      names = {"-w", "--write-out"},
      paramLabel = "table|json",
      description = "Output format: ${COMPLETION-CANDIDATES} (${DEFAULT-VALUE}).")
  private Format format = Format.table;

  public boolean isJson() {
    return format == Format.json;
  }

  /** Prints rows as a table or a JSON array. The names are in camel case; a null cell is unknown. */
  public void print(PrintWriter out, List<String> names, List<List<?>> rows) {
    JsonArray objects = new JsonArray();
    List<List<String>> lines = new ArrayList<>();
    lines.add(
        names.stream()
            .map(name -> name.replaceAll("[A-Z]", " $0").toUpperCase(Locale.ROOT))
            .toList());
    for (List<?> row : rows) {
      JsonObject object = new JsonObject();
      for (int i = 0; i < names.size(); i++) {
        object.add(names.get(i), JSON.toJsonTree(row.get(i)));
      }
      objects.add(object);
      lines.add(row.stream().map(cell -> Objects.toString(cell, "-")).toList());
    }
    if (isJson()) {
      out.println(json(objects));
    } else {
      columns(out, lines);
    }
  }

  public static String json(Object value) {
    return UserText.json(JSON.toJson(value));
  }

  /** Returns aligned columns, without a final line break. */
  public static String columns(List<List<String>> lines) {
    StringWriter text = new StringWriter();
    columns(new PrintWriter(text), lines);
    return text.toString().stripTrailing();
  }

  public static void columns(PrintWriter out, List<List<String>> cells) {
    List<List<String>> lines = escaped(cells);
    int columns = lines.stream().mapToInt(List::size).max().orElse(0);
    int[] widths = new int[columns];
    for (List<String> line : lines) {
      for (int i = 0; i < line.size(); i++) {
        widths[i] = Math.max(widths[i], line.get(i).length());
      }
    }
    for (List<String> line : lines) {
      StringBuilder text = new StringBuilder();
      for (int i = 0; i < line.size(); i++) {
        text.append(line.get(i)).append(" ".repeat(widths[i] - line.get(i).length())).append(GAP);
      }
      out.println(text.toString().stripTrailing());
    }
  }

  static List<List<String>> escaped(List<List<String>> rows) {
    return rows.stream().map(row -> row.stream().map(UserText::line).toList()).toList();
  }

  /** Formats a size as etcdctl does. */
  public static String bytes(long bytes) {
    double value = bytes;
    int unit = 0;
    while (value >= 1000 && unit < UNITS.length - 1) {
      value /= 1000;
      unit++;
    }
    value = Math.floor(value * 10 + 0.5) / 10;
    return unit > 0 && value < 10
        ? String.format(Locale.ROOT, "%.1f %s", value, UNITS[unit])
        : (long) Math.rint(value) + " " + UNITS[unit];
  }
}
