package io.balsa.kv.differential;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.balsa.kv.proto.ResponseHeader;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * The result of a request: a message, or a status code and text. Cluster-specific ids are normalized. Immutable.
 *
 * @param body an empty message of the response type if the request failed
 */
record CallResult(Status.Code code, String text, Message body) {

  static CallResult of(Message response) {
    return new CallResult(Status.Code.OK, "", withoutIds(response));
  }

  static CallResult of(Status status, Message emptyBody) {
    String text = status.getDescription();
    return new CallResult(status.getCode(), text == null ? "" : text, emptyBody);
  }

  boolean isOk() {
    return code == Status.Code.OK;
  }

  CallResult withBody(Message other) {
    return new CallResult(code, text, other);
  }

  /** Reduces cluster ids, member ids and terms to whether they are set. */
  static Message withoutIds(Message message) {
    if (message instanceof ResponseHeader header) {
      return header.toBuilder()
          .setClusterId(Math.min(1, header.getClusterId() >>> 1))
          .setMemberId(Math.min(1, header.getMemberId() >>> 1))
          .setRaftTerm(Math.min(1, header.getRaftTerm()))
          .build();
    }
    Message.Builder copy = message.toBuilder();
    for (Map.Entry<FieldDescriptor, Object> field : message.getAllFields().entrySet()) {
      if (field.getValue() instanceof Message nested) {
        copy.setField(field.getKey(), withoutIds(nested));
      } else if (field.getValue() instanceof List<?> values) {
        List<Object> copies = new ArrayList<>();
        for (Object value : values) {
          copies.add(value instanceof Message nested ? withoutIds(nested) : value);
        }
        copy.setField(field.getKey(), copies);
      }
    }
    return copy.build();
  }

  @Override
  public String toString() {
    return isOk() ? "{" + Operation.text(body) + "}" : code + " \"" + text + "\"";
  }
}
