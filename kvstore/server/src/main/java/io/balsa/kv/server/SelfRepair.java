package io.balsa.kv.server;

import io.balsa.kv.members.BootstrapInfo;
import io.balsa.kv.members.MemberReplacer;
import io.balsa.kv.members.MemberUrls;
import io.balsa.kv.model.MemberId;
import io.balsa.kv.model.StartupException;
import io.balsa.kv.proto.Member;
import io.balsa.kv.proto.members.MembersResponse;
import io.balsa.kv.proto.members.Replacement;
import io.balsa.kv.server.config.ServerConfig;
import io.balsa.kv.server.directory.DataDirectory;
import io.balsa.kv.server.directory.EtcdFiles;
import io.balsa.kv.server.directory.MemberIdentity;
import io.balsa.kv.server.directory.RemovedException;
import io.balsa.kv.server.directory.RepairRecord;
import io.balsa.kv.server.peer.PeerPort;
import io.balsa.kv.server.peer.PeerPortClient;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.HostIdentity;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.spi.RaftRuntime;
import io.balsa.raft.spi.Transport;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replaces a member whose data is damaged with a new member that has the same name and URLs. The new member copies the
 * data from the other members. Blocks: it sends two requests, and repeats each in rounds over all other members until 20 s
 * have passed. In a round, each silent member costs 5 s, and two election timeouts more for the second request.
 */
public final class SelfRepair {
  /*
   * Repairing the files can't restore entries that the member has acknowledged and lost. Therefore the damaged member
   * is replaced with a new member, which has acknowledged nothing. One membership change replaces the member. The
   * other members must be able to commit this change without the damaged member. The new member becomes a voter when
   * it has caught up (docs/decisions/0014).
   *
   *   1. query the member list              if this member's Raft cluster doesn't respond, the repair fails. If the
   *                                         response names this member as removed, it stops
   *   2. choose the id of the new member    and write it to the file "repair"; every restart continues this repair
   *   3. request the replacement            from the leader, which calls back at this member's peer URL (MemberReplacer);
   *                                         a restart repeats it, even if it is committed
   *   4. move the log aside and delete the other data
   *   5. write the new identity
   *   6. delete the file "repair"
   */
  private static final Logger log = LoggerFactory.getLogger(SelfRepair.class);

  /**
   * How long the other members are queried. The time is long enough for members that are still starting, for example
   * after a power failure.
   */
  static final Duration QUERY_TIMEOUT = Duration.ofSeconds(20);

  private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration RETRY_PAUSE = Duration.ofMillis(250);
  private static final int CALLERS_MAX = 16;

  /** The maximum number of repairs within {@link #REPAIRS_PERIOD}. More repairs indicate a failing disk. */
  private static final int REPAIRS_MAX = 2;

  private static final Duration REPAIRS_PERIOD = Duration.ofMinutes(10);

  private final ServerConfig config;
  private final RepairRecord repairRecord;
  private final MemberEnvironment environment;
  private final Disk disk;
  private final RaftRuntime runtime;
  private final Duration queryTimeout;

  SelfRepair(
      ServerConfig config,
      MemberEnvironment environment,
      RaftRuntime runtime,
      Duration queryTimeout) {
    this.config = config;
    this.environment = environment;
    this.disk = environment.disk();
    this.runtime = runtime;
    this.queryTimeout = queryTimeout;
    this.repairRecord = new RepairRecord(disk, config.dataDir());
  }

  /**
   * Continues an interrupted repair, or starts a repair if the member stopped because of damaged data. The data
   * directory must be closed.
   *
   * @throws StartupException if the repair fails
   * @throws RemovedException if the member has been removed from the cluster
   */
  void resume() {
    Optional<MemberIdentity> owner = owner();
    if (owner.isEmpty() || config.forceNewCluster()) {
      return;
    }
    Optional<RepairRecord.PendingRepair> pending = repairRecord.pendingRepair();
    Optional<String> damage = repairRecord.damage();
    if (pending.isPresent()) {
      repair(owner.get(), pending.get().damage(), pending);
    } else if (damage.isPresent() && (config.selfRepair() || repairRecord.isLateRestore())) {
      repair(owner.get(), damage.get(), Optional.empty());
    } else if (damage.isPresent()) {
      log.warn(
          "this member's data is damaged; starting without a repair, because --balsa-self-repair is off: {}",
          damage.get());
    }
  }

  /**
   * Repairs a member that can't start because of damaged data. Returns false without a repair if self-repair is
   * disabled, the flag {@code --force-new-cluster} is set, or the data directory has no identity.
   *
   * @throws StartupException if the repair fails; the message describes the damage
   * @throws RemovedException if the member has been removed from the cluster
   */
  boolean repair(DataCorruptionException damage) {
    Optional<MemberIdentity> owner = owner();
    if (owner.isEmpty() || config.forceNewCluster() || !config.selfRepair()) {
      return false;
    }
    repair(owner.get(), String.valueOf(damage.getMessage()), Optional.empty());
    return true;
  }

  private Optional<MemberIdentity> owner() {
    // Files that the start converts again need no repair.
    EtcdFiles etcd = new EtcdFiles(disk, config.dataDir(), config.storage().walDir());
    return DataDirectory.findIdentity(disk, config.dataDir()).filter(identity -> !etcd.areNewer());
  }

  private Instant now() {
    return Instant.ofEpochMilli(runtime.currentTimeMillis());
  }

  private void repair(
      MemberIdentity self, String damage, Optional<RepairRecord.PendingRepair> pending) {
    try (DataDirectory directory =
        DataDirectory.open(disk, config.dataDir(), self, config.storage().walDir())) {
      if (pending.isPresent() && pending.get().replacement().equals(self.member())) {
        repairRecord.complete(now()); // Only this last step of the repair was missing.
        return;
      }
      rejectRepeatedRepair(damage);
      if (repairRecord.isLateRestore()) {
        log.info("member {} was restored with --late; asking for a new id", self.member());
      } else {
        log.error("the data of member {} is damaged; starting a repair: {}", self.member(), damage);
      }
      Set<URI> others = others(self, directory.membersFile().list().members());
      if (others.isEmpty()) {
        throw repairFailed(damage, "there is no other member to copy the data from");
      }
      PeerPort port = environment.peerPort(config);
      MembersResponse members = queryMembers(self, others, port, damage);
      directory.membersFile().cluster().ifPresent(own -> requireCluster(own, members, damage));
      if (!contains(members, self.member()) && !isReplaced(members, pending)) {
        directory.markRemoved();
        throw new RemovedException(config.dataDir());
      }
      RepairRecord.PendingRepair repair = pending.orElseGet(() -> newRepair(self, damage));
      repairRecord.begin(repair);
      becomeReplacement(directory, repair, replace(self, repair, members, port));
    } catch (IOException e) {
      throw new StartupException(
          "can't repair the damaged data in " + config.dataDir() + " (" + damage + "): " + e, e);
    }
  }

  /** Queries the known peers, and the members that call meanwhile, because all known peers may have moved or left. */
  private MembersResponse queryMembers(
      MemberIdentity self, Set<URI> known, PeerPort port, String damage) {
    Set<URI> others = new CopyOnWriteArraySet<>(known);
    Consumer<URI> onCaller =
        url -> {
          if (others.size() < known.size() + CALLERS_MAX) {
            others.add(url);
          }
        };
    try (Transport unused = port.learnCallers(self.member(), self.clusterId(), onCaller)) {
      return query(
          others,
          peer -> new PeerPortClient(port).requestMembers(peer, true, RESPONSE_TIMEOUT),
          self,
          failures ->
              repairFailed(
                  damage,
                  "no response from a majority of the members ("
                      + failures
                      + "). Start the other members first"));
    } catch (InvalidConfigException e) {
      throw repairFailed(damage, String.valueOf(e.getMessage()));
    }
  }

  private void requireCluster(String own, MembersResponse members, String damage) {
    String other = HostIdentity.format(members.getRaftClusterId());
    if (!other.equals(own)) {
      throw repairFailed(
          damage,
          "it belongs to Raft cluster "
              + own
              + " (file 'cluster'), but the other members have bootstrapped cluster "
              + other
              + ". Keep this directory, which may hold the only copy of the data. To join them without it,"
              + " remove this member and add a new one");
    }
  }

  /** Asks the leader for the replacement, and confirms the request on the peer port meanwhile. */
  private MembersResponse replace(
      MemberIdentity self,
      RepairRecord.PendingRepair repair,
      MembersResponse members,
      PeerPort port) {
    Replacement request = replacement(self, repair, members.getRaftClusterId());
    Duration timeout =
        RESPONSE_TIMEOUT.plus(MemberReplacer.observationTime(config.raft().electionTimeout()));
    AtomicBoolean wasAsked = new AtomicBoolean();
    try (Transport unused = port.confirm(request, () -> wasAsked.set(true))) {
      MembersResponse replaced =
          query(
              others(self, members.getMembersList()),
              peer -> new PeerPortClient(port).replace(peer, request, timeout),
              self,
              failures ->
                  repairFailed(
                      repair.damage(),
                      "the leader hasn't confirmed the replacement (" + failures + ")"));
      // A copy that was made during the repair sends the same request as its original.
      if (!wasAsked.get()) {
        throw repairFailed(
            repair.damage(),
            "another process has this member's peer URL, so this directory is a copy");
      }
      return replaced;
    } catch (InvalidConfigException e) {
      throw repairFailed(repair.damage(), String.valueOf(e.getMessage()));
    }
  }

  private void rejectRepeatedRepair(String damage) {
    long repairs = repairRecord.repairsWithin(REPAIRS_PERIOD, now());
    if (repairs >= REPAIRS_MAX) {
      throw repairFailed(
          damage,
          "the member was repaired "
              + repairs
              + " times within ten minutes, so the disk is probably failing. Move the member to another disk,"
              + " or start it again later");
    }
  }

  private StartupException repairFailed(String damage, String reason) {
    if (repairRecord.isLateRestore()) {
      return new StartupException(
          "this member was restored with --late, but can't join: "
              + reason
              + ". A majority must be restored without --late, and all members with the options that the first restore has"
              + " printed. If they weren't, delete "
              + config.dataDir()
              + " and restore it again");
    }
    return new StartupException(
        "the data of this member is damaged ("
            + damage
            + "), and it can't be repaired automatically: "
            + reason
            + ". For details, run 'balsactl log verify "
            + config.dataDir()
            + "'; to recover manually, see 'balsactl log repair' and 'balsactl snapshot restore'");
  }

  /** Returns the peer URLs of the other members from a member list and the flags. */
  private Set<URI> others(MemberIdentity self, List<Member> members) {
    Set<String> urls = new LinkedHashSet<>();
    members.stream()
        .filter(member -> member.getID() != self.member().value())
        .forEach(member -> urls.addAll(member.getPeerURLsList()));

    config.initialCluster().peerUrls().keySet().stream()
        .filter(name -> !name.equals(config.name()))
        .forEach(name -> urls.addAll(MemberUrls.texts(config.initialCluster().peerUrlsOf(name))));
    MemberUrls.texts(config.urls().advertisePeer()).forEach(urls::remove);
    Set<URI> others = new LinkedHashSet<>();
    urls.forEach(url -> others.add(URI.create(url)));
    return others;
  }

  /** Sends the request to one peer after the other until one responds that knows this member. */
  private MembersResponse query(
      Set<URI> others,
      Function<URI, CompletableFuture<MembersResponse>> request,
      MemberIdentity self,
      Function<String, StartupException> onTimeout) {
    long deadline = runtime.nanoTime() + queryTimeout.toNanos();
    List<String> failures = new ArrayList<>();
    do {
      failures.clear();
      for (URI peer : others) {
        try {
          MembersResponse answer = runtime.join(request.apply(peer));
          // A member that bootstraps again after the loss of its disk has the same cluster id.
          boolean knowsSelf =
              contains(answer, self.member())
                  || answer.getRemovedIdsList().contains(self.member().value());
          if (answer.getClusterId() == self.clusterId() && knowsSelf) {
            return answer;
          }
          failures.add(peer + " doesn't know this member, or belongs to another cluster");
        } catch (CompletionException e) {
          failures.add(peer + ": " + Objects.requireNonNullElse(e.getCause(), e).getMessage());
        }
      }
      MemberBootstrap.pause(runtime, RETRY_PAUSE);
    } while (runtime.nanoTime() < deadline);
    throw onTimeout.apply(String.join("; ", failures));
  }

  /** The new id is random, because finding it in the member list must prove that this very request was accepted. */
  private RepairRecord.PendingRepair newRepair(MemberIdentity self, String damage) {
    MemberId replacement = new MemberId(runtime.secureRandom().nextLong());
    return new RepairRecord.PendingRepair(self.member(), replacement, damage);
  }

  private static Replacement replacement(
      MemberIdentity self, RepairRecord.PendingRepair repair, long raftCluster) {
    return Replacement.newBuilder()
        .setRaftClusterId(raftCluster)
        .setClusterId(self.clusterId())
        .setOldId(repair.old().value())
        .setNewId(repair.replacement().value())
        .build();
  }

  private static boolean contains(MembersResponse members, MemberId id) {
    return members.getMembersList().stream().anyMatch(member -> member.getID() == id.value());
  }

  private static boolean isReplaced(
      MembersResponse members, Optional<RepairRecord.PendingRepair> pending) {
    return pending.isPresent() && contains(members, pending.get().replacement());
  }

  private void becomeReplacement(
      DataDirectory directory, RepairRecord.PendingRepair repair, MembersResponse members)
      throws IOException {
    directory.moveLogAside();
    disk.deleteAll(directory.state());
    disk.deleteAll(directory.snapshots());
    disk.force(DataDirectory.filesIn(directory.path()));
    MemberIdentity old = directory.identity();
    directory.changeIdentity(
        new MemberIdentity(
            old.clusterId(),
            repair.replacement(),
            old.name(),
            BootstrapInfo.joined(members.getMembersList())));
    repairRecord.complete(now());
    log.warn(
        "member {} was replaced by new member {}, which copies its data from the other members",
        repair.old(),
        repair.replacement());
  }
}
