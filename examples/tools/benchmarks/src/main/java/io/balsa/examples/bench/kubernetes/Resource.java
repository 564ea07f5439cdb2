package io.balsa.examples.bench.kubernetes;

import com.google.protobuf.ByteString;
import java.util.Locale;

/** The resources that most objects and calls belong to, with the size of a typical object. */
enum Resource {
  NODE("minions", 6_000),
  LEASE("leases/kube-node-lease", 400),
  POD("pods", 4_000),
  EVENT("events", 800);

  private static final int NAMESPACES = 50;
  private static final int INDEX_DIGITS = 7;

  final int bytes;

  private final ByteString prefix;
  private final String namePrefix;

  Resource(String folder, int bytes) {
    this.prefix = ByteString.copyFromUtf8("/registry/" + folder + "/");
    this.namePrefix = name().toLowerCase(Locale.ROOT) + "-";
    this.bytes = bytes;
  }

  ByteString prefix() {
    return prefix;
  }

  private String namespace(int index) {
    return this == NODE || this == LEASE ? "" : "team-" + index % NAMESPACES;
  }

  private String name(int index) {
    String digits = Integer.toString(index);
    return namePrefix + "0".repeat(Math.max(0, INDEX_DIGITS - digits.length())) + digits;
  }

  ByteString key(int index) {
    String namespace = namespace(index);
    String path = namespace.isEmpty() ? name(index) : namespace + "/" + name(index);
    return prefix().concat(ByteString.copyFromUtf8(path));
  }
}
