package io.balsa.raft.server.host;

import static io.balsa.raft.server.problem.Cause.REFILL_SETTING;

import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.lifecycle.DirectoryLocation;
import io.balsa.raft.lifecycle.DirectoryRepair;
import io.balsa.raft.lifecycle.DirectoryRepair.State;
import io.balsa.raft.lifecycle.QuorumProbe;
import io.balsa.raft.lifecycle.VersionStamp;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.HostIdentity;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.RaftException;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.server.former.FormerData.Reason;
import io.balsa.raft.server.former.FormerFolder;
import io.balsa.raft.server.former.FormerFolders;
import io.balsa.raft.server.metadata.Metadata;
import io.balsa.raft.server.problem.Cause;
import io.balsa.raft.server.problem.Problem;
import io.balsa.raft.server.settings.ServerSettings;
import io.balsa.raft.server.stored.DirectoryFormat;
import io.balsa.raft.server.stored.ReplicaRecords;
import io.balsa.raft.spi.LogStore;
import io.balsa.raft.spi.RaftRuntime;
import io.balsa.raft.spi.SnapshotStore;
import io.balsa.raft.spi.Transport;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.SortedMap;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Locks the directory of a server, and repairs it at the start if the damage concerns all replicas, as that of their common log
 * does (decision 85). {@link ReplicaRepairs} handles the damage of a single replica. Methods block.
 */
final class HostDirectory implements AutoCloseable, DirectoryRepair.Steps {
  private static final Logger log = LoggerFactory.getLogger(HostDirectory.class);

  private final ServerSettings settings;
  private final RaftRuntime runtime;
  private final Disk disk;
  private final Path root;
  private final DirectoryRepair repair;
  private final Closeable lock;

  HostDirectory(ServerSettings settings, RaftRuntime runtime) {
    this.settings = settings;
    this.runtime = runtime;
    disk = settings.disk();
    root = settings.directory();
    repair = new DirectoryRepair(disk, root);
    try {
      // Comes first: a repair, or the opening of one store, would change the data of another
      // version.
      new DirectoryFormat(disk, root).requireSupported();
      VersionStamp.requireSupported(disk, log());
      VersionStamp.requireSupported(disk, snapshots());
      disk.createDirectories(root);
      lock =
          disk.lock(root.resolve("lock"))
              .orElseThrow(
                  () -> failure(Problem.of(Cause.DIRECTORY_IN_USE).withDetail(root.toString())));
    } catch (IOException e) {
      throw unusable(e);
    }
  }

  Path log() {
    return root.resolve("log");
  }

  Path snapshots() {
    return root.resolve("snapshots");
  }

  private Path states() {
    return root.resolve(ReplicaFiles.STATE);
  }

  /** Returns the result of the opener, after a repair if one is necessary. The opener must close everything if it fails. */
  <T> T openRepaired(Supplier<T> opener) {
    try {
      new DirectoryFormat(disk, root).upgrade(settings.self().value(), settings.isWitness());
    } catch (IOException e) {
      throw unusable(e);
    } catch (InvalidConfigException otherKind) {
      // Its advice to empty the directory would be harmful for that of another host.
      try (LogStore store = settings.logStores().apply(log())) {
        requireOwnLog(store);
      } catch (StorageException e) {
        otherKind.addSuppressed(e);
      }
      throw otherKind;
    }
    repairRecordedDamage();
    adoptFormerData();
    try {
      return opener.get();
    } catch (RaftException e) {
      if (DataCorruptionException.findIn(e).isEmpty()) {
        throw e;
      }
      repair(String.valueOf(e.getMessage()));
      return opener.get();
    }
  }

  private void repairRecordedDamage() {
    if (state() != State.USABLE) {
      try {
        repair(repair.damage());
      } catch (IOException e) {
        throw unusable(e);
      }
    }
  }

  private State state() {
    try {
      return repair.state();
    } catch (IOException e) {
      throw unusable(e);
    }
  }

  private void repair(String damage) {
    log.warn(
        "{}: {} is damaged: {}. Waiting until all its groups confirm a quorum without it",
        settings.self(),
        root,
        damage);
    try {
      repair.run(damage, runtime.currentTimeMillis(), this);
      log.warn(
          "{}: has set its log aside in {}; the cluster refills the replicas",
          settings.self(),
          root);
    } catch (IOException e) {
      throw unrepaired(damage, e);
    }
  }

  @Override
  public void confirmQuorum(long cluster) throws IOException {
    if (new DirectoryLocation(disk, root).isElsewhere(settings.endpoint())) {
      throw new IOException("it has last run at another endpoint, so it may be a copy");
    }
    SortedMap<Long, String> groups = ReplicaRecords.read(disk, root).running();
    groups.put(Metadata.GROUP, Metadata.NAME);
    try (Transport transport = settings.network().transport(settings.self(), settings.endpoint())) {
      QuorumProbe probe =
          new QuorumProbe(
              transport, runtime, cluster, groups.keySet().stream().map(GroupId::of).toList());
      settings.seeds().forEach(transport::setEndpoint);
      transport.start(probe);
      if (!runtime.awaitQuietly(probe.confirmed(), settings.timeout())) {
        throw new NoQuorumException(
            "no leader of "
                + probe.unconfirmed().stream().map(id -> groups.get(id.value())).toList()
                + " has confirmed a quorum without this host");
      }
    }
  }

  @Override
  public void clear() throws IOException {
    ReplicaRecords records = ReplicaRecords.read(disk, root);
    // A quorum without this host doesn't prove that the groups have its commands. A witness has
    // none.
    boolean mayHaveOnlyCopy = !settings.isWitness() || records.isAnyOutvoted();
    repair.clear(log(), List.of(snapshots(), states()), mayHaveOnlyCopy);
    new FormerFolders(disk, root).keepUnfinished(runtime.currentTimeMillis());
    adoptFormerData(); // The records of the replicas still name the groups.
    if (records.isStored(Metadata.GROUP)
        && !records.isAnyOutvoted()
        && repair.cluster() != HostIdentity.NO_CLUSTER) {
      prepareProof();
    }
    disk.deleteAll(root.resolve(ReplicaRecords.DIRECTORY));
    disk.force(root);
  }

  /** Lets the copy of this repair free its space once the groups are seen to have its commands, if its log is readable enough. */
  private void prepareProof() {
    FormerFolders folders = new FormerFolders(disk, root);
    try {
      List<FormerFolder> copies = folders.list();
      if (copies.stream().anyMatch(copy -> copy.reason() == Reason.UNKNOWN)) {
        return; // The state of an interrupted copy is among those of this repair.
      }
      for (FormerFolder copy : copies) {
        if (copy.reason() == Reason.DAMAGED_LOG_UNPROVEN
            && copy.millis() == repair.lastRepairMillis()) {
          new LogProof(folders, copy).prepare(settings.logStores());
        }
      }
    } catch (IOException | RaftException e) {
      log.warn(
          "{}: can't tell which commands its damaged log has, so it keeps all former data: {}",
          settings.self(),
          e.toString());
    }
  }

  /** Fails if the log belongs to another host, whose votes it may contain. */
  void requireOwnLog(LogStore store) {
    NodeId owner = DirectoryLocation.ownerOf(store).orElse(settings.self());
    if (!owner.equals(settings.self())) {
      Problem problem =
          Problem.of(Cause.DIRECTORY_OF_OTHER_HOST)
              .withHost(owner.value())
              .withDetail(settings.self().value());
      throw problem.attachTo(new InvalidConfigException(problem.toString()));
    }
  }

  /** A full disk must not prevent the start, so a failure is only logged. The data is also found where it is. */
  private void adoptFormerData() {
    try {
      new FormerFolders(disk, root).adopt();
    } catch (IOException e) {
      log.warn(
          "{}: can't record the former data in {}; the next start tries again: {}",
          settings.self(),
          root,
          e.toString());
    }
  }

  /**
   * Fails if the directory has replicas, but has lost its log or the log's identity. With a new log in place of the lost one, the
   * host could join another cluster. A log with entries but no identity would look like restored data, which can't join any.
   */
  void requireLogOfReplicas(LogStore store, SnapshotStore snapshots) {
    if (store.readIdentity().isPresent()) {
      return;
    }
    if (!store.groups().isEmpty()) {
      throw new DataCorruptionException(log() + " has data, but has lost its identity");
    }
    try {
      // Each directory has a record for the metadata, so only a snapshot shows that it has data.
      if (!ReplicaRecords.read(disk, root).running().isEmpty()
          || snapshots.latest(GroupId.of(Metadata.GROUP)).isPresent()) {
        String problem = log() + " is empty, although the directory has replicas";
        throw settings.config().refillEmptyDirectory()
            ? new DataCorruptionException(problem)
            : failure(Problem.of(Cause.LOG_MISSING).withDetail(log().toString()));
      }
    } catch (IOException e) {
      throw unusable(e);
    }
  }

  /**
   * Records the id of the cluster whose quorum may authorize a repair of this directory. A full disk must not prevent the start,
   * so a failure is only logged.
   */
  void recordCluster(long cluster) {
    try {
      repair.recordCluster(cluster);
    } catch (IOException e) {
      log.warn(
          "{}: can't record its cluster in {}; the next start tries again",
          settings.self(),
          root,
          e);
    }
  }

  /** Records damage that has stopped the running host, so that the next start repairs it. */
  void recordDamage(DataCorruptionException damage) {
    try {
      repair.recordDamage(String.valueOf(damage.getMessage()));
    } catch (IOException e) {
      log.warn("{}: can't record the damage in {}", settings.self(), root, e);
    }
  }

  private DataCorruptionException unrepaired(String damage, IOException reason) {
    String withdrawal =
        state() == State.DAMAGED
            ? " If its files are back, or you accept their state, delete "
                + root.resolve("repair")
                + "."
            : "";
    String text =
        ("%s is damaged (%s), and can't be repaired: %s. Start this host again when the others run.%s To give up its data,"
                + " start it with an empty directory and "
                + REFILL_SETTING
                + "; RaftAdmin.status then tells whether a group needs a recovery")
            .formatted(root, damage, reason.getMessage(), withdrawal);
    Cause cause =
        reason instanceof NoQuorumException ? Cause.REPAIR_NEEDS_QUORUM : Cause.REPAIR_REFUSED;
    return Problem.of(cause)
        .withHost(settings.self().value())
        .withDetail(text)
        .attachTo(new DataCorruptionException(text, reason));
  }

  private static final class NoQuorumException extends IOException {
    private static final long serialVersionUID = 1L;

    NoQuorumException(String message) {
      super(message);
    }
  }

  private StorageException failure(Problem problem) {
    return problem
        .withHost(settings.self().value())
        .attachTo(new StorageException(problem.toString()));
  }

  private StorageException unusable(IOException cause) {
    return new StorageException("can't use " + root + ": " + cause, cause);
  }

  @Override
  public void close() {
    try {
      lock.close();
    } catch (IOException e) {
      log.warn("{}: can't unlock {}", settings.self(), root, e);
    }
  }
}
