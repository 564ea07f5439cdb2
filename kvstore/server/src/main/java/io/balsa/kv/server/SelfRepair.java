package io.balsa.kv.server;

import io.balsa.kv.call.Fitness;
import io.balsa.kv.members.BootstrapInfo;
import io.balsa.kv.model.StartupException;
import io.balsa.kv.model.UserText;
import io.balsa.kv.server.config.ServerConfig;
import io.balsa.kv.server.directory.DataDirectory;
import io.balsa.kv.server.directory.EtcdFiles;
import io.balsa.kv.server.directory.MemberIdentity;
import io.balsa.kv.server.directory.MembersFile;
import io.balsa.kv.server.directory.RemovedException;
import io.balsa.kv.server.peer.PeerPort;
import io.balsa.kv.server.peer.PeerPortClient;
import io.balsa.raft.lifecycle.DirectoryRepair;
import io.balsa.raft.lifecycle.DirectoryRepair.State;
import io.balsa.raft.lifecycle.QuorumProbe;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.spi.RaftRuntime;
import io.balsa.raft.spi.Transport;
import io.balsa.raft.transport.netty.UnknownPeerHandler;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Repairs a member's closed, damaged data directory with the library's {@link DirectoryRepair}. Blocks until a quorum of the
 * cluster confirms the repair, or until the timeout.
 */
final class SelfRepair {
  private static final Logger log = LoggerFactory.getLogger(SelfRepair.class);

  /** How long a repair waits for a quorum. It allows for other members that are still starting, for example after a power failure. */
  static final Duration TIMEOUT = Duration.ofSeconds(20);

  private final ServerConfig config;
  private final MemberEnvironment environment;
  private final RaftRuntime runtime;
  private final Duration timeout;
  private final DirectoryRepair repair;

  SelfRepair(
      ServerConfig config, MemberEnvironment environment, RaftRuntime runtime, Duration timeout) {
    this.config = config;
    this.environment = environment;
    this.runtime = runtime;
    this.timeout = timeout;
    this.repair = new DirectoryRepair(environment.disk(), DataDirectory.filesIn(config.dataDir()));
  }

  /**
   * Completes an interrupted repair, or repairs the damage that has stopped the member.
   *
   * @throws StartupException if the repair fails
   * @throws RemovedException if the member has been removed from the cluster
   */
  void resume() {
    try {
      Optional<MemberIdentity> owner = owner();
      State state = owner.isPresent() ? repair.state() : State.USABLE;
      if (state == State.CLEARING && config.forceNewCluster()) {
        throw new StartupException(
            "an interrupted repair has begun to delete this member's data. Use --force-new-cluster on another member");
      }
      if (state == State.CLEARING || (state == State.DAMAGED && isAllowed())) {
        run(owner.orElseThrow(), new DataCorruptionException(repair.damage()));
      } else if (state == State.DAMAGED) {
        log.warn(
            "this member's data is damaged; starting without a repair, as the flags demand: {}",
            repair.damage());
      }
    } catch (IOException e) {
      throw new StartupException(
          "can't read the state of repairs in " + config.dataDir() + ": " + e.getMessage(), e);
    }
  }

  /**
   * Repairs a member whose start has failed because of damaged data.
   *
   * @throws StartupException if the start has failed for another reason, or the repair is forbidden or fails
   * @throws RemovedException if the member has been removed from the cluster
   */
  void repairAfter(StartupException failure) {
    DataCorruptionException damage =
        DataCorruptionException.findIn(failure).orElseThrow(() -> failure);
    MemberIdentity self = owner().orElseThrow(() -> failure);
    if (!isAllowed()) {
      throw new StartupException(
          "%s. To repair this member from the others, start it without --balsa-self-repair=false or --force-new-cluster. %s"
              .formatted(failure.getMessage(), lastResort(self)),
          failure);
    }
    run(self, damage);
  }

  /** Advises a restore only to the only member. Other members may serve, or have later writes, even if they are silent. */
  private String lastResort(MemberIdentity self) {
    Path files = DataDirectory.filesIn(config.dataDir());
    return new MembersFile(environment.disk(), files, self).list().members().size() > 1
        ? "Keep this directory. " + Fitness.WITHOUT_MAJORITY
        : "No other member has the data, so make a new cluster from what is readable: 'balsactl restore %1$s --data-dir %1$s' (docs/store/restore.md)"
            .formatted(UserText.shellWord(config.dataDir()));
  }

  private boolean isAllowed() {
    return config.selfRepair() && !config.forceNewCluster();
  }

  private Optional<MemberIdentity> owner() {
    // Skip the repair if etcd's files are newer, because the start then converts them again.
    EtcdFiles etcd = new EtcdFiles(environment.disk(), config.dataDir(), config.storage().walDir());
    return DataDirectory.findIdentity(environment.disk(), config.dataDir())
        .filter(identity -> !etcd.areNewer());
  }

  private void run(MemberIdentity self, DataCorruptionException cause) {
    String damage = String.valueOf(cause.getMessage());
    try (DataDirectory directory =
        DataDirectory.open(environment.disk(), config.dataDir(), self, config.storage().walDir())) {
      Steps steps = new Steps(directory);
      log.error("the data of member {} is damaged; starting a repair: {}", config.name(), damage);
      directory.keepDataIfOutvoted(cause);
      repair.run(damage, runtime.currentTimeMillis(), steps);
      log.warn(
          "member {} has set its log aside, and copies the data of the other members",
          config.name());
    } catch (IOException | InvalidConfigException e) {
      throw new StartupException(
          ("the data of this member is damaged (%s), and it can't be repaired automatically: %s. For details, run"
                  + " 'balsactl log verify %s'. If the files were only moved and are back, start once with --balsa-self-repair=false. %s")
              .formatted(
                  damage, e.getMessage(), UserText.shellWord(config.dataDir()), lastResort(self)),
          e);
    }
  }

  private final class Steps implements DirectoryRepair.Steps {
    private final DataDirectory directory;
    private final MemberIdentity self;
    private final PeerPort port = environment.peerPort(config);
    private final PeerAddresses addresses;

    Steps(DataDirectory directory) {
      this.directory = directory;
      this.self = directory.identity();
      this.addresses = new MemberLocation(config, directory, runtime, port).arrive();
    }

    @Override
    public void confirmQuorum(long cluster) throws IOException {
      Set<URI> others = others();
      if (others.isEmpty()) {
        throw new IOException("there is no other member to copy the data from");
      }
      RepairDiagnosis diagnosis = new RepairDiagnosis(self, cluster);
      try (Transport transport = listenOnly()) {
        QuorumProbe probe = new QuorumProbe(transport, runtime, cluster, List.of(GroupId.DEFAULT));
        if (addresses.overridesLog()) {
          // After a move, connect to the peers, because the leader can't learn the new URLs
          // otherwise.
          addresses.connect(transport, directory.membersFile().list());
        }
        transport.start(probe);
        long deadline = runtime.nanoTime() + timeout.toNanos();
        Duration round = config.raft().electionTimeout().multipliedBy(2);
        do {
          for (URI peer : others) {
            var _ =
                new PeerPortClient(port)
                    .requestMembers(peer, true, timeout)
                    .thenAccept(diagnosis::add);
          }
          if (runtime.awaitQuietly(probe.confirmed(), round)) {
            return;
          }
          if (diagnosis.isRemoved()) {
            directory.markRemoved();
            throw new RemovedException(config.dataDir());
          }
        } while (runtime.nanoTime() < deadline && !Thread.currentThread().isInterrupted());
      }
      throw new IOException(diagnosis.reason(others));
    }

    /**
     * Returns a transport that connects only to members that have connected to it, so that a copy of a directory can't displace
     * the connections of its original.
     */
    private Transport listenOnly() {
      UnknownPeerHandler callers =
          new UnknownPeerHandler() {
            @Override
            public boolean admits(NodeId node, boolean isOfThisCluster) {
              return true;
            }
          };
      return port.open(
              self.member(),
              self.clusterId(),
              LocalMember.namesAtStart(config, self, directory.membersFile().list()),
              callers)
          .transport();
    }

    /** Returns the peer URLs of the other members, from the latest member list and from the flags. */
    private Set<URI> others() {
      Set<URI> urls = new LinkedHashSet<>();
      directory.membersFile().list().members().stream()
          .filter(member -> member.getID() != self.member().value())
          .forEach(member -> urls.addAll(addresses.urlsOf(member)));
      urls.addAll(config.initialCluster().peerUrlsExcept(config.name()));
      config.urls().advertisePeer().forEach(urls::remove);
      return urls;
    }

    @Override
    public void clear() throws IOException {
      // Record the member as one that joins the current members. With an empty directory, an
      // initial member would bootstrap a new cluster, and any member needs to know its current
      // peers.
      BootstrapInfo joined =
          BootstrapInfo.joined(directory.membersFile().list().members()).with(self.origin().data());
      directory.changeIdentity(
          new MemberIdentity(self.clusterId(), self.member(), self.name(), joined));
      directory.clear();
    }
  }
}
