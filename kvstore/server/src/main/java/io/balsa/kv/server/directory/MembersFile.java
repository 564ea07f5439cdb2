package io.balsa.kv.server.directory;

import io.balsa.kv.members.MemberList;
import io.balsa.raft.RaftNode;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.lifecycle.DirectoryRepair;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Membership;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.zip.CRC32C;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file {@code members}: a recent membership, which tells a member where to find the others while it can't read its
 * log. It may be outdated or missing. Thread-safe.
 */
public final class MembersFile implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(MembersFile.class);
  static final String FILE = "members";

  private final Disk disk;
  private final Path dir;
  private final MemberIdentity self;

  /** The membership in the file or, without one, the members that the directory's identity file lists. */
  private Membership known;

  private long recordedCluster;
  private boolean isClosed;

  public MembersFile(Disk disk, Path dir, MemberIdentity self) {
    this.disk = disk;
    this.dir = dir;
    this.self = self;
    this.known =
        read()
            .filter(this::containsSelf)
            .orElseGet(() -> MemberList.initial(self.origin().members()));
  }

  public synchronized MemberList list() {
    return new MemberList(known);
  }

  /** Returns whether the member has been ready with this directory. False also if the file was lost or couldn't be written. */
  public boolean hasBeenReady() {
    return list().member(self.member()).filter(MemberList::isStarted).isPresent();
  }

  /**
   * Keeps the file up to date from now on. Call it only when the node has caught up, because a member that is being refilled
   * replays outdated memberships.
   *
   * @return completes when the present membership is stored. It also completes if that has failed, so that a member with a full
   *     disk can serve reads. If the node stops first, it ends as the node does
   */
  public CompletableFuture<Void> follow(RaftNode<?> node) {
    CompletableFuture<Void> updated = new CompletableFuture<>();
    node.addListener(status -> {
      try {
        update(status.committedMembership());
      } finally {
        updated.complete(null);
      }
    });
    return updated.runAfterEither(node.stopped(), () -> {});
  }

  /** Stores the membership if it contains this member. Blocks; logs a failure. */
  private synchronized void update(Membership committed) {
    if (isClosed || committed.equals(known) || !containsSelf(committed)) {
      return;
    }
    Bytes content = committed.encode();
    ByteBuffer file = ByteBuffer.allocate(Long.BYTES + content.size()).putLong(checksum(content));
    content.writeTo(file);
    try {
      disk.replace(dir, FILE, file.array());
      known = committed;
    } catch (IOException e) {
      log.warn(
          "can't write {}; the next start may not know new members: {}",
          dir.resolve(FILE),
          e.toString());
    }
  }

  /** Stores the id of the Raft cluster once it isn't 0. Blocks; logs a failure. */
  public synchronized void recordCluster(long id) {
    if (isClosed || id == recordedCluster) {
      return;
    }
    try {
      new DirectoryRepair(disk, dir).recordCluster(id);
      recordedCluster = id;
    } catch (IOException e) {
      log.warn(
          "can't record the cluster's id in {}; a repair may not detect another cluster: {}",
          dir,
          e.toString());
    }
  }

  /** Waits for a write in progress, and prevents further ones. Call it before the directory is unlocked. */
  @Override
  public synchronized void close() {
    isClosed = true;
  }

  private Optional<Membership> read() {
    try {
      Bytes file = Bytes.wrap(disk.read(dir.resolve(FILE)));
      boolean isIntact =
          file.size() > Long.BYTES && file.getLong(0) == checksum(file.slice(Long.BYTES));
      return isIntact ? Optional.of(Membership.decode(file.slice(Long.BYTES))) : Optional.empty();
    } catch (IOException missing) {
      return Optional.empty();
    }
  }

  private boolean containsSelf(Membership membership) {
    return membership.contains(self.member().toNodeId());
  }

  private static long checksum(Bytes content) {
    CRC32C crc = new CRC32C();
    content.update(crc);
    return crc.getValue();
  }
}
