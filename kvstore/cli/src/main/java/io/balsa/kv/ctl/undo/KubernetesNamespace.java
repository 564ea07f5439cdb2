package io.balsa.kv.ctl.undo;

import com.google.protobuf.ByteString;
import io.balsa.kv.ctl.output.ByteText;

/** The keys of a namespace and of its objects, below the API server's {@code --etcd-prefix}. */
record KubernetesNamespace(String prefix, String name) {
  static final String DEFAULT_PREFIX = "/registry/";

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
