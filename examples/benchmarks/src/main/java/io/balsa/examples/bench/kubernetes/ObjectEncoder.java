package io.balsa.examples.bench.kubernetes;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import java.util.EnumMap;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.UUID;

/**
 * Encodes generated objects as API servers store them: the magic bytes {@code k8s\0}, and a protobuf message with the
 * type and the encoded object. The text compresses about as well as real objects: field names repeat, IDs don't.
 * Successive versions of an object differ only in a few bytes. Thread-safe.
 */
final class ObjectEncoder {
  private static final ByteString MAGIC = ByteString.copyFromUtf8("k8s\0");

  /** The number of different texts per resource. Many, so that neighbouring objects don't have the same text. */
  private static final int TEXTS = 256;

  private static final int METADATA_BYTES = 110;

  private static final String[] WORDS = {
    "f:metadata",
    "f:labels",
    "f:annotations",
    "f:ownerReferences",
    "f:spec",
    "f:containers",
    "f:image",
    "f:resources",
    "f:limits",
    "f:requests",
    "f:volumeMounts",
    "f:mountPath",
    "f:status",
    "f:conditions",
    "f:lastTransitionTime",
    "f:lastHeartbeatTime",
    "f:containerStatuses",
    "kubelet",
    "kube-controller-manager",
    "app.kubernetes.io/name",
    "pod-template-hash",
    "registry.example/app",
    "terminationMessagePolicy",
    "kubernetes.io/hostname"
  };

  private final Map<Resource, ByteString[]> texts = new EnumMap<>(Resource.class);

  ObjectEncoder() {
    SplittableRandom random = new SplittableRandom(11);
    for (Resource resource : Resource.values()) {
      ByteString[] variants = new ByteString[TEXTS];
      for (int i = 0; i < TEXTS; i++) {
        variants[i] = text(random, Math.max(0, resource.bytes - METADATA_BYTES));
      }
      texts.put(resource, variants);
    }
  }

  /** @param update changes with every write, like the time of a heartbeat */
  ByteString encode(Resource resource, int index, long update) {
    String uid =
        new UUID((long) (index * 0x9e3779b9) << 32 | 0x4000, Long.MIN_VALUE | update >>> 20)
            .toString();
    ByteString metadata =
        message(
            resource.name(index), "", resource.namespace(index), "", uid, Long.toString(update));
    ByteString[] variants = texts.getOrDefault(resource, new ByteString[0]);
    ByteString object = message(metadata, variants[Math.floorMod(index * 31, TEXTS)]);
    ByteString type = message(resource.apiVersion, resource.kind);
    return MAGIC.concat(message(type, object));
  }

  private static ByteString text(SplittableRandom random, int bytes) {
    StringBuilder text = new StringBuilder(bytes + 64);
    while (text.length() < bytes) {
      for (int i = 0; i < 3; i++) {
        text.append(WORDS[random.nextInt(WORDS.length)]).append(':');
      }
      text.append(Long.toHexString(random.nextLong())).append(',');
    }
    return ByteString.copyFromUtf8(text.substring(0, bytes));
  }

  private static ByteString message(String... fields) {
    ByteString[] encoded = new ByteString[fields.length];
    for (int i = 0; i < fields.length; i++) {
      encoded[i] = ByteString.copyFromUtf8(fields[i]);
    }
    return message(encoded);
  }

  /** Encodes a protobuf message with the fields 1, 2, and so on. Omits empty fields. */
  private static ByteString message(ByteString... fields) {
    UnknownFieldSet.Builder message = UnknownFieldSet.newBuilder();
    for (int i = 0; i < fields.length; i++) {
      if (!fields[i].isEmpty()) {
        message.addField(
            i + 1, UnknownFieldSet.Field.newBuilder().addLengthDelimited(fields[i]).build());
      }
    }
    return message.build().toByteString();
  }
}
