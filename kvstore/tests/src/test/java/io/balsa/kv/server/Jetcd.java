package io.balsa.kv.server;

import io.balsa.kv.testkit.cluster.Cluster;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/** Helpers for tests with jetcd. */
final class Jetcd {
  private Jetcd() {}

  /** Returns a client with the endpoints of all members. */
  static Client connect(Cluster cluster) {
    String[] urls = new String[cluster.allMembers().size()];
    for (int i = 0; i < urls.length; i++) {
      urls[i] = cluster.member(i).clientUrl();
    }
    return Client.builder().endpoints(urls).build();
  }

  static <T> T join(Future<T> future) throws Exception {
    return future.get(30, TimeUnit.SECONDS);
  }

  static ByteSequence bytes(String text) {
    return ByteSequence.from(text, StandardCharsets.UTF_8);
  }
}
