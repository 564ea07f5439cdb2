package io.balsa.kv.ctl.keys;

import com.google.protobuf.ByteString;
import io.balsa.kv.ctl.client.Ids;
import io.balsa.kv.ctl.output.ByteText;
import io.balsa.kv.ctl.output.CtlException;
import io.balsa.kv.proto.PutRequest;
import java.io.IOException;
import java.io.InputStream;
import java.util.Optional;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The arguments of {@code put}, also within a transaction. */
final class PutArguments {
  @Parameters(index = "0", paramLabel = "KEY", description = "Key to write.")
  private String key = "";

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "VALUE",
      description = "New value; read from the standard input if it is missing.")
  private Optional<String> value = Optional.empty();

  @Option(
      names = "--lease",
      paramLabel = "ID",
      description = "Delete the key when this lease ends (a hexadecimal number).")
  private String lease = "0";

  @Option(names = "--prev-kv", description = "Also show the previous key and value.")
  private boolean hasPrevious;

  @Option(names = "--ignore-value", description = "Keep the current value.")
  private boolean ignoresValue;

  @Option(names = "--ignore-lease", description = "Keep the current lease.")
  private boolean ignoresLease;

  /** @param input read if the value is missing */
  PutRequest request(InputStream input) throws IOException {
    if (ignoresValue && value.isPresent()) {
      throw new CtlException(
          CtlException.INVALID_ARGUMENTS,
          "--ignore-value keeps the current value: omit the new one");
    }
    PutRequest.Builder request =
        PutRequest.newBuilder()
            .setKey(ByteText.encode(key))
            .setLease(Ids.lease(lease))
            .setPrevKv(hasPrevious)
            .setIgnoreValue(ignoresValue)
            .setIgnoreLease(ignoresLease);
    if (!ignoresValue) {
      request.setValue(value.isPresent() ? ByteText.encode(value.get()) : read(input));
    }
    return request.build();
  }

  private static ByteString read(InputStream input) throws IOException {
    ByteString value = ByteString.readFrom(input);
    if (value.isEmpty()) {
      throw new CtlException(
          CtlException.INVALID_ARGUMENTS, "the value is missing: add it, or write it to the input");
    }
    return value;
  }
}
