package io.balsa.kv.ctl.keys;

import io.balsa.kv.ctl.client.Ids;
import io.balsa.kv.ctl.output.ByteText;
import io.balsa.kv.ctl.output.CtlException;
import io.balsa.kv.ctl.output.QuotedText;
import io.balsa.kv.proto.Compare;
import io.balsa.kv.proto.RequestOp;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine;

/** Parses the lines of a transaction. Stateless. */
final class TxnText {
  private static final Pattern COMPARISON =
      Pattern.compile(
          "(\\w+)\\((" + QuotedText.PATTERN + ")\\)\\s*(!=|=|<|>)\\s*(" + QuotedText.PATTERN + ")");

  private TxnText() {}

  /** Parses a comparison such as {@code mod("key") > "0"}. */
  static Compare comparison(String line) {
    Matcher parts = COMPARISON.matcher(line);
    if (!parts.matches()) {
      throw invalid(line, "a comparison has the form mod(\"key\") > \"0\"");
    }
    Compare.Builder compare =
        Compare.newBuilder()
            .setKey(ByteText.encode(QuotedText.unquote(parts.group(2))))
            .setResult(
                switch (parts.group(3)) {
                  case "=" -> Compare.CompareResult.EQUAL;
                  case "!=" -> Compare.CompareResult.NOT_EQUAL;
                  case "<" -> Compare.CompareResult.LESS;
                  default -> Compare.CompareResult.GREATER;
                });
    String value = QuotedText.unquote(parts.group(4));
    try {
      Compare.Builder complete =
          switch (parts.group(1)) {
            case "ver", "version" ->
                compare.setTarget(Compare.CompareTarget.VERSION).setVersion(Long.parseLong(value));
            case "c", "create" ->
                compare
                    .setTarget(Compare.CompareTarget.CREATE)
                    .setCreateRevision(Long.parseLong(value));
            case "m", "mod" ->
                compare.setTarget(Compare.CompareTarget.MOD).setModRevision(Long.parseLong(value));
            case "val", "value" ->
                compare.setTarget(Compare.CompareTarget.VALUE).setValue(ByteText.encode(value));
            case "lease" ->
                compare.setTarget(Compare.CompareTarget.LEASE).setLease(Ids.lease(value));
            default ->
                throw invalid(line, "only version, create, mod, value and lease can be compared");
          };
      return complete.build();
    } catch (NumberFormatException e) {
      throw invalid(line, value + " isn't a number");
    }
  }

  /** Parses an operation such as {@code put key "new value"}, with the options of the command. */
  static RequestOp operation(String line) throws IOException {
    List<String> words = QuotedText.words(line);
    String[] arguments = words.subList(1, words.size()).toArray(String[]::new);
    RequestOp.Builder operation = RequestOp.newBuilder();
    try {
      return switch (words.get(0)) {
        case "get" ->
            operation.setRequestRange(parse(new GetArguments(), arguments).request()).build();
        case "put" ->
            operation
                .setRequestPut(
                    parse(new PutArguments(), arguments).request(InputStream.nullInputStream()))
                .build();
        case "del" ->
            operation.setRequestDeleteRange(parse(new DelArguments(), arguments).request()).build();
        default -> throw invalid(line, "an operation starts with get, put or del");
      };
    } catch (CommandLine.ParameterException e) {
      throw invalid(line, String.valueOf(e.getMessage()));
    }
  }

  private static <T> T parse(T target, String[] arguments) {
    var _ =
        new CommandLine(target)
            .setExpandAtFiles(false)
            .setCaseInsensitiveEnumValuesAllowed(true)
            .parseArgs(arguments);
    return target;
  }

  private static CtlException invalid(String line, String reason) {
    return new CtlException(
        CtlException.INVALID_INPUT, "invalid line '%s': %s".formatted(line, reason));
  }
}
