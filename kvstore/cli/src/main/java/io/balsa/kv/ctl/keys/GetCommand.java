package io.balsa.kv.ctl.keys;

import io.balsa.kv.ctl.client.Client;
import io.balsa.kv.ctl.output.CtlException;
import io.balsa.kv.ctl.output.Printer;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.RangeResponse;
import io.balsa.kv.proto.RangeStreamResponse;
import java.util.Iterator;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code balsactl get} shows a key, or a range of keys. */
@Command(name = "get", description = "Shows a key, or a range of keys.")
public final class GetCommand implements Callable<Integer> {
  @Mixin private GetArguments arguments = new GetArguments();

  @Option(names = "--print-value-only", description = "Print only the values; needs -w simple.")
  private boolean isValueOnly;

  @Option(names = "--stream", description = "Receive the response in parts.")
  private boolean isStream;

  @Mixin private Client client = new Client();

  @Override
  public Integer call() {
    RangeRequest request = arguments.request();
    Printer printer = client.printer();
    if (request.getCountOnly() && printer.format() != Printer.Format.fields) {
      throw new CtlException(CtlException.INVALID_ARGUMENTS, "--count-only needs -w fields");
    }
    if (isValueOnly && printer.format() != Printer.Format.simple) {
      throw new CtlException(CtlException.INVALID_ARGUMENTS, "--print-value-only needs -w simple");
    }
    RangeResponse response =
        isStream
            ? merge(client.store().kv().rangeStream(request))
            : client.store().kv().range(request);
    printer.print(
        isValueOnly
            ? Replies.of(response)
                .simple(text -> response.getKvsList().forEach(kv -> text.line(kv.getValue())))
            : Replies.of(response));
    return 0;
  }

  private static RangeResponse merge(Iterator<RangeStreamResponse> parts) {
    RangeResponse.Builder response = RangeResponse.newBuilder();
    parts.forEachRemaining(part -> response.mergeFrom(part.getRangeResponse()));
    return response.build();
  }
}
