package io.balsa.kv.ctl.undo;

import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import com.google.gson.JsonPrimitive;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnknownFieldSet;
import io.balsa.kv.ctl.output.ByteText;
import java.util.List;

/** The keys of a namespace and of its objects, below the API server's {@code --etcd-prefix}. */
record KubernetesNamespace(String prefix, String name) {
  static final String DEFAULT_PREFIX = "/registry/";

  /** The start of a value in Kubernetes' protobuf format. A {@code runtime.Unknown} follows. */
  private static final ByteString PROTOBUF = ByteString.copyFromUtf8("k8s\0");

  // The numbers of the fields Unknown.raw, Namespace.metadata and ObjectMeta.deletionTimestamp.
  private static final int RAW = 2;
  private static final int METADATA = 1;
  private static final int DELETION_TIMESTAMP = 9;

  /** Kubernetes marks a namespace as terminating, then deletes its objects, and deletes the namespace's own key last. */
  enum Phase {
    ACTIVE,
    TERMINATING,
    /** The value is encrypted, or has an unknown format. */
    UNREADABLE
  }

  /** Reads the phase from the value of a namespace's key, in JSON or protobuf. */
  static Phase phaseOf(ByteString value) {
    try {
      boolean isMarked;
      if (value.startsWith(PROTOBUF)) {
        ByteString metadata = field(field(value.substring(PROTOBUF.size()), RAW), METADATA);
        isMarked = UnknownFieldSet.parseFrom(metadata).hasField(DELETION_TIMESTAMP);
      } else if (JsonParser.parseString(value.toStringUtf8()) instanceof JsonObject object
          && object.get("metadata") instanceof JsonObject metadata) {
        isMarked = metadata.get("deletionTimestamp") instanceof JsonPrimitive;
      } else {
        return Phase.UNREADABLE;
      }
      return isMarked ? Phase.TERMINATING : Phase.ACTIVE;
    } catch (InvalidProtocolBufferException | JsonParseException e) {
      return Phase.UNREADABLE;
    }
  }

  private static ByteString field(ByteString message, int number)
      throws InvalidProtocolBufferException {
    List<ByteString> values =
        UnknownFieldSet.parseFrom(message).getField(number).getLengthDelimitedList();
    if (values.isEmpty()) {
      throw new InvalidProtocolBufferException("field " + number + " is missing");
    }
    return values.getLast();
  }

  /** Returns the key of the namespace itself. */
  ByteString key() {
    return ByteText.encode(prefix + "namespaces/" + name);
  }

  boolean contains(ByteString key) {
    String[] path = ByteText.decode(key).substring(prefix.length()).split("/", -1);
    if (path[0].equals("namespaces")) {
      return path.length == 2 && path[1].equals(name);
    }
    // Find the namespace in the path. Most keys are RESOURCE/NAMESPACE/NAME, but custom resources
    // (GROUP/RESOURCE/…) and services (services/specs/…) have one more segment before it.
    int position = path[0].contains(".") || path[0].equals("services") ? 2 : 1;
    return path.length == position + 2 && path[position].equals(name);
  }
}
