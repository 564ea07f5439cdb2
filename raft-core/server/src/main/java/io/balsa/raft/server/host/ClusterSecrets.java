package io.balsa.raft.server.host;

import com.google.protobuf.ByteString;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.server.settings.ServerSettings;
import io.balsa.raft.server.wire.ClusterWire.SecretChanges;
import java.io.IOException;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The secrets that have replaced that of the bootstrap, as this host last learned them from the metadata. They have a file of their
 * own, because a host needs them for its first connections, before it can know what the metadata group has committed. Thread-safe.
 */
final class ClusterSecrets {
  private static final Logger log = LoggerFactory.getLogger(ClusterSecrets.class);
  private static final String FILE = "secrets";

  private final ServerSettings settings;
  private volatile List<ByteString> salts = List.of();
  private boolean isStored = true;

  /** Reads the file. Blocks. An unreadable one doesn't prevent the start, because the metadata has the same content. */
  ClusterSecrets(ServerSettings settings) {
    this.settings = settings;
    Path file = settings.directory().resolve(FILE);
    try {
      if (settings.disk().exists(file)) {
        salts = SecretChanges.parseFrom(settings.disk().read(file)).getSaltsList();
      }
    } catch (IOException e) {
      log.warn("{}: can't read {}; the cluster will restore it", settings.self(), file, e);
    }
  }

  /** Derives the secrets from that of the bootstrap. A fork therefore has others, and the metadata alone reveals none. */
  List<Bytes> after(Bytes first) {
    return first.isEmpty() ? List.of() : salts.stream().map(salt -> derive(first, salt)).toList();
  }

  private static Bytes derive(Bytes first, ByteString salt) {
    try {
      MessageDigest hash = MessageDigest.getInstance("SHA-256");
      hash.update(first.toByteArray());
      return Bytes.wrap(hash.digest(salt.toByteArray()));
    } catch (NoSuchAlgorithmException e) {
      throw new AssertionError("every JVM has SHA-256", e);
    }
  }

  /** Returns whether this host uses these secrets, and will after a restart. */
  synchronized boolean has(SecretChanges changes) {
    return isStored && salts.equals(changes.getSaltsList());
  }

  /** Uses the secrets at once, even if the disk is full, and stores them. Blocks. */
  synchronized void adopt(SecretChanges changes) {
    boolean isRetry = !isStored;
    salts = changes.getSaltsList();
    try {
      settings.disk().replace(settings.directory(), FILE, changes.toByteArray());
      isStored = true;
    } catch (IOException e) {
      isStored = false;
      if (!isRetry) {
        log.warn("{}: can't store the new cluster secret; retrying", settings.self(), e);
      }
    }
  }
}
