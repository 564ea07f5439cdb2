package io.balsa.raft.archive;

import io.balsa.raft.RaftNode;
import io.balsa.raft.model.Bytes;
import java.io.IOException;
import java.util.Optional;

/** Checks that this node can write, read, list and delete objects, before it leads and depends on that. Stateless. Blocks. */
final class StoreProbe {
  private static final int BYTES = 10_000;

  private StoreProbe() {}

  static void run(ObjectStore store, RaftNode<?> node) throws IOException {
    String prefix = "probes/%08x/".formatted(node.status().self().toString().hashCode());
    byte[] random = new byte[BYTES];
    node.runtime().secureRandom().nextBytes(random);
    Bytes content = Bytes.wrap(random);
    store.put(prefix + "probe", content);
    if (!store.get(prefix + "probe").equals(Optional.of(content))) {
      throw new IOException("the object store doesn't return what it has just stored");
    }
    if (!new Listing(store, prefix, "").next().contains(prefix + "probe")) {
      throw new IOException("the object store doesn't list what it has just stored");
    }
    store.delete(prefix + "probe");
  }
}
