package io.balsa.kv.server;

import io.balsa.kv.etcd.bbolt.BboltException;
import io.balsa.kv.etcd.wal.StoppedMember;
import io.balsa.kv.etcd.wal.WalException;
import io.balsa.kv.members.BootstrapInfo;
import io.balsa.kv.members.MemberList;
import io.balsa.kv.model.DataOrigin;
import io.balsa.kv.model.StartupException;
import io.balsa.kv.server.config.ServerConfig;
import io.balsa.kv.server.directory.DataDirectory;
import io.balsa.kv.server.directory.EtcdFiles;
import io.balsa.kv.server.directory.MemberIdentity;
import io.balsa.kv.server.directory.RemovedException;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.spi.LogStore;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Creates a member's files from those of etcd in the same data directory (docs/decisions/0053). Blocks. */
final class EtcdConversion {
  /*
   * member/converting is a data directory of its own. When its files are durable, one rename makes them member/balsa.
   * After a crash before the rename, the next start deletes them and begins again. Files of an earlier conversion are
   * discarded by the reverse rename.
   */
  private static final Logger log = LoggerFactory.getLogger(EtcdConversion.class);

  private final ServerConfig config;
  private final MemberEnvironment environment;
  private final Disk disk;
  private final EtcdFiles etcd;
  private final Path staging;
  private long reportedTenths;

  EtcdConversion(ServerConfig config, MemberEnvironment environment, EtcdFiles etcd) {
    this.config = config;
    this.environment = environment;
    this.disk = environment.disk();
    this.etcd = etcd;
    this.staging = DataDirectory.filesIn(config.dataDir()).resolveSibling("converting");
  }

  /**
   * Converts a directory without Balsa's files, or in which etcd's {@linkplain EtcdFiles#areNewer are newer}. Returns the new
   * identity; empty if the directory has no data of etcd.
   *
   * @throws StartupException if the data can't be converted; etcd can then still use it
   */
  Optional<MemberIdentity> run() {
    List<String> fingerprint = etcd.findUnconverted();
    if (fingerprint.isEmpty()) {
      return Optional.empty();
    }
    try (StoppedMember source =
        StoppedMember.open(etcd.snapDir(), etcd.walDir(), config.memberRules().learnersMax())) {
      MemberIdentity identity = identify(source);
      log.info(
          "converting etcd's data in {}: member {} of cluster {}, a database of {} MiB and {} later entries",
          config.dataDir(),
          identity.describe(),
          Long.toHexString(source.clusterId()),
          source.databaseBytes() >> 20,
          source.unappliedEntries());
      convert(source, identity, fingerprint);
      log.info(
          "converted etcd's data; the cluster continues when a majority of its members runs Balsa");
      return Optional.of(identity);
    } catch (BboltException e) {
      throw unconvertible("its database can't be used: " + e.getMessage(), e);
    } catch (FileSystemException e) {
      throw unconvertible(e.toString(), e);
    } catch (IOException e) {
      throw unconvertible(String.valueOf(e.getMessage()), e);
    }
  }

  private MemberIdentity identify(StoppedMember source) throws IOException {
    MemberList members = source.members();
    if (members.wasRemoved(source.id())) {
      throw new RemovedException(config.dataDir());
    }
    if (members.member(source.id()).isEmpty()) {
      throw new IOException("member " + config.name() + " hasn't finished joining its cluster");
    }
    return new MemberIdentity(
        source.clusterId(),
        source.id(),
        config.name(),
        BootstrapInfo.joined(members.members()).with(DataOrigin.UNDATED));
  }

  private StartupException unconvertible(String reason, Exception cause) {
    return new StartupException(
        ("can't convert etcd's data in %s: %s. etcd's files are unchanged. If a majority already runs Balsa, move the directory away, and start with"
                + " --balsa-refill-empty-directory. Otherwise, start etcd again, write a key, and stop the clients before etcd. If the error remains, move with 'etcdctl snapshot save' and"
                + " 'balsactl snapshot restore', which omit keys of API version 2 (docs/store/moving.md)")
            .formatted(config.dataDir(), reason),
        cause);
  }

  private void convert(StoppedMember source, MemberIdentity identity, List<String> fingerprint)
      throws WalException, BboltException {
    try (var _ = lockStaging()) {
      try {
        deleteUnfinished();
        discardEarlierConversion();
        write(source, identity, fingerprint);
        disk.rename(DataDirectory.filesIn(staging), DataDirectory.filesIn(config.dataDir()));
        disk.force(staging.resolveSibling(""));
      } finally {
        deleteUnfinished();
        disk.deleteAll(staging);
      }
    } catch (WalException | BboltException e) {
      throw e;
    } catch (IOException | StorageException e) {
      throw new StartupException(
          ("can't write the converted data to %s: %s. etcd's files are unchanged. Make sure that the directory is writable and has %d MiB"
                  + " of free space, and start again")
              .formatted(staging, e.getMessage(), (2 * source.databaseBytes() >> 20) + 128),
          e);
    }
  }

  private Closeable lockStaging() throws IOException {
    disk.createDirectories(staging);
    return disk.lock(staging.resolve("lock"))
        .orElseThrow(
            () -> new StartupException("another process is converting " + config.dataDir()));
  }

  private void discardEarlierConversion() throws IOException {
    Optional<MemberIdentity> owner = DataDirectory.findIdentity(disk, config.dataDir());
    if (owner.isEmpty()) {
      return;
    }
    try (DataDirectory earlier =
        DataDirectory.open(disk, config.dataDir(), owner.get(), config.storage().walDir())) {
      if (!etcd.areNewer()) {
        throw new StartupException("another process has converted " + config.dataDir());
      }
      log.info("etcd has run since the last conversion; discarding Balsa's unchanged copy");
      earlier.recordLogLocation(); // If the log has moved, the recorded one may be in use.
      Path discarded = DataDirectory.filesIn(staging);
      disk.createDirectories(discarded.resolveSibling(""));
      disk.rename(DataDirectory.filesIn(config.dataDir()), discarded);
      disk.force(discarded.resolveSibling(""));
      disk.force(staging.resolveSibling(""));
    }
    deleteUnfinished();
  }

  /** Deletes the files of an interrupted conversion. The log goes first, because the other files record its location. */
  private void deleteUnfinished() throws IOException {
    Path unfinishedLog = DataDirectory.findLog(Disk.ofSystem(), staging);
    if (disk.exists(unfinishedLog)) {
      disk.deleteAll(unfinishedLog);
      disk.force(unfinishedLog.resolveSibling(""));
    }
    disk.deleteAll(DataDirectory.filesIn(staging));
  }

  private void write(StoppedMember source, MemberIdentity identity, List<String> fingerprint)
      throws IOException {
    try (DataDirectory directory =
        DataDirectory.open(disk, staging, identity, config.storage().walDir())) {
      try (LogStore raftLog = environment.log(directory.log())) {
        source.writeLog(raftLog, config.leases().ttlSecondsMin());
      }
      directory.recordLogLocation();
      source.writeState(directory.state(), config.state(), this::report);
      etcd.recordConversion(directory, fingerprint);
    }
  }

  private void report(long bytes, long total) {
    long tenths = 10 * bytes / total;
    if (tenths > reportedTenths) {
      reportedTenths = tenths;
      log.info("converting etcd's data: {} of at most {} MiB", bytes >> 20, total >> 20);
    }
  }
}
