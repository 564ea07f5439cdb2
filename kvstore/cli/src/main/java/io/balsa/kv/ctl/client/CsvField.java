package io.balsa.kv.ctl.client;

import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/**
 * Removes the double quotes around an element of a list option. etcdctl reads lists as CSV, and scripts rely on it: they
 * pass on the quoted URLs of {@code member list -w fields}. Picocli splits the list only at commas outside quotes.
 */
public final class CsvField implements ITypeConverter<String> {
  @Override
  public String convert(String element) {
    String field = element.strip();
    if (!field.contains("\"")) {
      return field;
    }
    boolean isQuoted = field.length() > 1 && field.startsWith("\"") && field.endsWith("\"");
    String inner = isQuoted ? field.substring(1, field.length() - 1) : "";
    if (!isQuoted || inner.replace("\"\"", "").contains("\"")) {
      throw new TypeConversionException(
          "misplaced quote in " + field + "; quote each element as a whole, or not at all");
    }
    return inner.replace("\"\"", "\"");
  }
}
