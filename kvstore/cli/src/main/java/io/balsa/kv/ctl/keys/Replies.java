package io.balsa.kv.ctl.keys;

import io.balsa.kv.ctl.output.FieldText;
import io.balsa.kv.ctl.output.MessageJson;
import io.balsa.kv.ctl.output.Reply;
import io.balsa.kv.ctl.output.SimpleText;
import io.balsa.kv.proto.DeleteRangeResponse;
import io.balsa.kv.proto.Event;
import io.balsa.kv.proto.PutResponse;
import io.balsa.kv.proto.RangeResponse;
import io.balsa.kv.proto.ResponseHeader;
import io.balsa.kv.proto.ResponseOp;
import io.balsa.kv.proto.TxnResponse;
import io.balsa.kv.proto.WatchResponse;
import java.util.LinkedHashMap;
import java.util.Map;

/** The appearance of responses about keys. A transaction shows the responses of its operations. Stateless. */
public final class Replies {
  private Replies() {}

  public static Reply of(RangeResponse response) {
    return Reply.of(response, response.getHeader())
        .simple(text -> response.getKvsList().forEach(text::keyValue))
        .fields(text -> {
          response.getKvsList().forEach(kv -> text.keyValue("", kv));
          text.value("More", response.getMore());
          text.value("Count", response.getCount());
        });
  }

  static Reply of(PutResponse response) {
    return Reply.of(response, response.getHeader())
        .simple(text -> {
          text.line("OK");
          if (response.hasPrevKv()) {
            text.keyValue(response.getPrevKv());
          }
        })
        .fields(text -> {
          if (response.hasPrevKv()) {
            text.keyValue("Prev", response.getPrevKv());
          }
        });
  }

  static Reply of(DeleteRangeResponse response) {
    return Reply.of(response, response.getHeader())
        .simple(text -> {
          text.line(Long.toString(response.getDeleted()));
          response.getPrevKvsList().forEach(text::keyValue);
        })
        .fields(text -> {
          text.value("Deleted", response.getDeleted());
          response.getPrevKvsList().forEach(kv -> text.keyValue("Prev", kv));
        });
  }

  static Reply of(TxnResponse response) {
    return Reply.of(response, response.getHeader())
        .simple(text -> {
          text.line(response.getSucceeded() ? "SUCCESS" : "FAILURE");
          for (ResponseOp operation : response.getResponsesList()) {
            text.line("");
            of(operation).appendTo(text);
          }
        })
        .fields(text -> {
          text.value("Succeeded", response.getSucceeded());
          response.getResponsesList().forEach(operation -> of(operation).appendTo(text));
        });
  }

  private static Reply of(ResponseOp operation) {
    return switch (operation.getResponseCase()) {
      case RESPONSE_RANGE -> of(operation.getResponseRange());
      case RESPONSE_PUT -> of(operation.getResponsePut());
      case RESPONSE_DELETE_RANGE -> of(operation.getResponseDeleteRange());
      case RESPONSE_TXN -> of(operation.getResponseTxn());
      case RESPONSE_NOT_SET ->
          Reply.of(operation, ResponseHeader.getDefaultInstance()).line("unknown response");
    };
  }

  static Reply of(WatchResponse response) {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("Header", MessageJson.of(response.getHeader(), false));
    json.put(
        "Events",
        response.getEventsList().stream().map(event -> MessageJson.of(event, false)).toList());
    json.put("CompactRevision", response.getCompactRevision());
    json.put("Canceled", response.getCanceled());
    json.put("Created", response.getCreated());
    json.put("CancelReason", response.getCancelReason());
    return Reply.of(
            response.toBuilder().clearWatchId().clearCancelReason().build(), response.getHeader())
        .json(json)
        .simple(text -> response.getEventsList().forEach(event -> simple(text, event)))
        .fields(text -> response.getEventsList().forEach(event -> fields(text, event)));
  }

  private static void simple(SimpleText text, Event event) {
    text.line(event.getType().name());
    if (event.hasPrevKv()) {
      text.keyValue(event.getPrevKv());
    }
    text.keyValue(event.getKv());
  }

  private static void fields(FieldText text, Event event) {
    text.value("Type", event.getType().name());
    if (event.hasPrevKv()) {
      text.keyValue("Prev", event.getPrevKv());
    }
    text.keyValue("", event.getKv());
  }
}
