package io.balsa.raft.protocol.bootstrap;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.HostIdentity;
import io.balsa.raft.model.NodeId;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Collections;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The result of a cluster's bootstrap.
 *
 * @param id the {@link io.balsa.raft.model.Founding} and random bits; never 0
 * @param secret random, and known only to the hosts. Unlike the id, it appears in no log and no response to a client
 * @param founders the directory ids of the hosts that took part in the bootstrap
 */
public record Cluster(long id, Bytes secret, SortedMap<NodeId, Long> founders) {
  public static final int SECRET_BYTES = 32;

  public Cluster {
    founders = Collections.unmodifiableSortedMap(new TreeMap<>(founders));
  }

  /**
   * Returns the identity of a fork: a separate cluster on copies of this cluster's directories. All hosts of the fork derive the
   * same new secret without communicating, and it doesn't reveal the original secret. Repeating the call after a crash changes
   * nothing.
   */
  Cluster forkedAs(long forkId) {
    if (forkId == id) {
      return this;
    }
    try {
      MessageDigest hash = MessageDigest.getInstance("SHA-256");
      hash.update(Bytes.utf8(HostIdentity.format(forkId)).toByteArray());
      return new Cluster(forkId, Bytes.wrap(hash.digest(secret.toByteArray())), founders);
    } catch (NoSuchAlgorithmException e) {
      throw new AssertionError("every JVM has SHA-256", e);
    }
  }

  @Override
  public String toString() {
    return "cluster " + HostIdentity.format(id);
  }
}
