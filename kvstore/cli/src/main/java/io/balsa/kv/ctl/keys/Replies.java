package io.balsa.kv.ctl.keys;

import io.balsa.kv.ctl.output.FieldText;
import io.balsa.kv.ctl.output.MessageJson;
import io.balsa.kv.ctl.output.Reply;
import io.balsa.kv.ctl.output.SimpleText;
import io.balsa.kv.proto.DeleteRangeResponse;
import io.balsa.kv.proto.Event;
import io.balsa.kv.proto.PutResponse;
import io.balsa.kv.proto.RangeResponse;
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
        .simple(text -> simple(text, response))
        .fields(text -> fields(text, response));
  }

  static Reply of(PutResponse response) {
    return Reply.of(response, response.getHeader())
        .simple(text -> simple(text, response))
        .fields(text -> fields(text, response));
  }

  static Reply of(DeleteRangeResponse response) {
    return Reply.of(response, response.getHeader())
        .simple(text -> simple(text, response))
        .fields(text -> fields(text, response));
  }

  static Reply of(TxnResponse response) {
    return Reply.of(response, response.getHeader())
        .simple(text -> simple(text, response))
        .fields(text -> fields(text, response));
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

  private static void simple(SimpleText text, RangeResponse response) {
    response.getKvsList().forEach(text::keyValue);
  }

  private static void fields(FieldText text, RangeResponse response) {
    response.getKvsList().forEach(kv -> text.keyValue("", kv));
    text.value("More", response.getMore());
    text.value("Count", response.getCount());
  }

  private static void simple(SimpleText text, PutResponse response) {
    text.line("OK");
    if (response.hasPrevKv()) {
      text.keyValue(response.getPrevKv());
    }
  }

  private static void fields(FieldText text, PutResponse response) {
    if (response.hasPrevKv()) {
      text.keyValue("Prev", response.getPrevKv());
    }
  }

  private static void simple(SimpleText text, DeleteRangeResponse response) {
    text.line(Long.toString(response.getDeleted()));
    response.getPrevKvsList().forEach(text::keyValue);
  }

  private static void fields(FieldText text, DeleteRangeResponse response) {
    text.value("Deleted", response.getDeleted());
    response.getPrevKvsList().forEach(kv -> text.keyValue("Prev", kv));
  }

  private static void simple(SimpleText text, TxnResponse response) {
    text.line(response.getSucceeded() ? "SUCCESS" : "FAILURE");
    for (ResponseOp operation : response.getResponsesList()) {
      text.line("");
      switch (operation.getResponseCase()) {
        case RESPONSE_RANGE -> simple(text, operation.getResponseRange());
        case RESPONSE_PUT -> simple(text, operation.getResponsePut());
        case RESPONSE_DELETE_RANGE -> simple(text, operation.getResponseDeleteRange());
        case RESPONSE_TXN -> simple(text, operation.getResponseTxn());
        case RESPONSE_NOT_SET -> text.line("unknown response");
      }
    }
  }

  private static void fields(FieldText text, TxnResponse response) {
    text.value("Succeeded", response.getSucceeded());
    for (ResponseOp operation : response.getResponsesList()) {
      switch (operation.getResponseCase()) {
        case RESPONSE_RANGE -> {
          text.header(operation.getResponseRange().getHeader());
          fields(text, operation.getResponseRange());
        }
        case RESPONSE_PUT -> {
          text.header(operation.getResponsePut().getHeader());
          fields(text, operation.getResponsePut());
        }
        case RESPONSE_DELETE_RANGE -> {
          text.header(operation.getResponseDeleteRange().getHeader());
          fields(text, operation.getResponseDeleteRange());
        }
        case RESPONSE_TXN -> {
          text.header(operation.getResponseTxn().getHeader());
          fields(text, operation.getResponseTxn());
        }
        case RESPONSE_NOT_SET -> text.value("Unknown", "\"\"");
      }
    }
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
